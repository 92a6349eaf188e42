/* Finds members by name: a hash table with chaining. A link is a slot plus 1, and 0 ends a chain. */
#ifndef SELKIE_NODE_MEMBERS_NAME_INDEX_H
#define SELKIE_NODE_MEMBERS_NAME_INDEX_H

#include "selkie/node.h"

struct name_entry {
    uint32_t hash; /* of the member's name; 0: it has none */
    uint32_t next; /* in its chain */
    uint32_t head; /* of the bucket with this slot's number; unrelated to the member in the slot */
};

struct name_index {
    uint32_t bucket_count; /* follows the capacity of the slots, each of which holds the head of one chain */
};

/* Never returns 0. */
uint32_t name_index_hash(const char *name);

/* Returns the hash under which a member is indexed, or 0. */
uint32_t name_index_hash_of(const selkie_node *node, uint32_t slot);

/* Indexes a member under its current name. */
void name_index_update(selkie_node *node, const struct selkie_member *member);
void name_index_remove(selkie_node *node, uint32_t slot);

/* Returns the link after `link` whose name has this hash, or 0. Start with 0. All members may have the same name by
 * mistake, so filter by their slots before you look them up in the engine, which costs more. */
uint32_t name_index_next(const selkie_node *node, uint32_t hash, uint32_t link);

#endif
