/* Wall-clock times for key rotation: when each key was added, and until when the node encrypted with it.
 *
 * A member that left before a key was added lacks that key, and returns encrypting with the key that was primary when
 * it left. The snapshot stores these times by fingerprint. */
#ifndef SELKIE_NODE_KEYS_DATES_H
#define SELKIE_NODE_KEYS_DATES_H

#include "selkie/codec.h"
#include "selkie/node.h"

enum { KEY_HASH_SIZE = 8, KEY_DATES_SIZE_MAX = SELKIE_KEYS_MAX * (KEY_HASH_SIZE + 8 + 8) };

struct key_dates {
    unsigned char hash[KEY_HASH_SIZE]; /* the key's fingerprint */
    uint64_t added_ms;                 /* wall-clock times: see node_date */
    uint64_t used_until_ms;            /* 0: never */
};

/* Sets the times of the initial keys: from the snapshot, or to now for new keys. */
void key_dates_init(selkie_node *node);

/* Record that a key has been added, or is no longer the primary key. */
void key_dates_add(selkie_node *node, struct key_dates *dates);
void key_dates_stop_use(selkie_node *node, struct key_dates *dates);

/* Read and write the section of the snapshot. */
void key_dates_read(selkie_node *node, struct selkie_reader reader);
void key_dates_put(const selkie_node *node, struct selkie_writer *writer);

#endif
