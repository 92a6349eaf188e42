/* What the fuzzers of the key-value store share: a way to inject frames, and the properties of a store. */
#ifndef SELKIE_FUZZ_STORE_H
#define SELKIE_FUZZ_STORE_H

#include "node/kv/store.h"

enum { STORE_RECORDS_MAX = 512 }; /* bytes in an injected frame */

/* The entries of a store at one time, as updates that own their keys and values. */
struct store_copy {
    struct kv_update *updates;
    size_t count;
};

struct store_copy store_copy(const selkie_node *node);
void store_copy_free(struct store_copy *copy);

/* Requires that the node has each of these entries, or a higher version of it. The tombstone of the same version does
 * not replace a value. No time may have passed since the copy. */
void store_must_cover(const selkie_node *node, const struct store_copy *copy);

/* Requires that the counts, sizes and sums of the store are those of its entries. */
void store_must_add_up(const selkie_node *node);

/* How an injected frame differs from the next frame of its link. */
enum { FRAME_OF_NEW_SESSION = 64, FRAME_IS_FIRST = 128 };

/* Gives the node a frame with these records, as if the channel from `sender` had delivered it. */
void store_inject_frame(selkie_node *node, const struct selkie_inet *sender, unsigned flags, const void *records,
                        size_t size);

#endif
