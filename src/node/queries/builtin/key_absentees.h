/* Members that left in the last day and may come back with the keys that they had: a machine that reboots.
 *
 * A member that was forced to leave is not away, nor one that came back at another address, with the same name. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_ABSENTEES_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_ABSENTEES_H

#include "selkie/node.h"

enum { KEY_AWAY_MAX = 64 };

struct key_away {
    struct selkie_inet address;
    const char *name; /* valid until the next call of the engine */
    uint64_t left_ms; /* a date: see node_date */
};

/* Finds the members that are away. Those that left first come first, because they lack most. *count: how many there
 * are; of more than KEY_AWAY_MAX only the first are written. Returns false if there is no memory. */
bool key_absentees_list(selkie_node *node, struct key_away members[KEY_AWAY_MAX], size_t *count);

/* Writes the numbers of the keys that a member has that left then. The first is the one that it encrypts with. */
size_t key_absentees_keys(const selkie_node *node, uint64_t left_ms, uint32_t numbers[SELKIE_KEYS_MAX]);

#endif
