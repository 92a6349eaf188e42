/* Absentees: members that left in the last day and may return with their old keys, such as a machine that reboots.
 *
 * A member that was forced to leave is no absentee, and neither is a member that returned under the same name at
 * another address. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_ABSENTEES_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_ABSENTEES_H

#include "selkie/node.h"

enum { ABSENTEES_MAX = 64 };

struct absentee {
    struct selkie_inet address;
    const char *name; /* valid until the next call of the engine */
    uint64_t left_ms; /* wall-clock time: see node_date */
};

/* Lists the absentees by time of departure, oldest first, because those lack the most keys. *count is their total
 * number, of which at most ABSENTEES_MAX are written. Returns false if out of memory. */
bool key_absentees_list(selkie_node *node, struct absentee members[ABSENTEES_MAX], size_t *count);

/* Writes the indexes of the keys that a member has if it left at `left_ms`, and returns their number. The member
 * encrypts with the first key. */
size_t key_absentees_keys(const selkie_node *node, uint64_t left_ms, uint32_t indexes[SELKIE_KEYS_MAX]);

#endif
