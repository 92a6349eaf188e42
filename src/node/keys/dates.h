/* Since when the node has each of its keys, and until when it encrypted with it.
 *
 * A member that left before a key was added does not have it, and comes back encrypting with the one that was used when
 * it left. The snapshot keeps these dates by fingerprint. */
#ifndef SELKIE_NODE_KEYS_DATES_H
#define SELKIE_NODE_KEYS_DATES_H

#include "selkie/codec.h"
#include "selkie/node.h"

enum { KEY_HASH_SIZE = 8, KEY_DATES_SIZE_MAX = SELKIE_KEYS_MAX * (KEY_HASH_SIZE + 8 + 8) };

struct key_dates {
    unsigned char hash[KEY_HASH_SIZE]; /* what its fingerprint shows */
    uint64_t added_ms;                 /* dates: see node_date */
    uint64_t used_until_ms;            /* 0: never */
};

/* Date the keys with which the node starts: from the snapshot, or from now on if they are new. */
void key_dates_init(selkie_node *node);

/* A key is new, or the node stops encrypting with it. */
void key_dates_add(selkie_node *node, struct key_dates *dates);
void key_dates_stop_use(selkie_node *node, struct key_dates *dates);

/* Read and write the section of the snapshot. */
void key_dates_read(selkie_node *node, struct selkie_reader reader);
void key_dates_put(const selkie_node *node, struct selkie_writer *writer);

#endif
