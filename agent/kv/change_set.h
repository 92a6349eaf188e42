/* The entries of the store that have changed and that a reader has yet to get, oldest change first.
 *
 * The set holds only keys, each once. The reader looks up the current value when it is ready for it, so a key that
 * changes often costs no more than one that changes once. */
#ifndef SELKIE_AGENT_KV_CHANGE_SET_H
#define SELKIE_AGENT_KV_CHANGE_SET_H

#include "selkie/inet.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

enum { KV_CHANGES_PER_STEP = 4096 }; /* freeing this many takes about a millisecond */

struct kv_change {
    struct kv_change *next; /* in the order of arrival */
    struct kv_change *next_in_bucket;
    uint64_t number; /* of the latest change of this entry */
    uint32_t hash;
    bool is_ephemeral;
    struct selkie_inet member; /* of an ephemeral entry */
    char key[];
};

/* All zeros is an empty set. */
struct kv_change_set {
    struct kv_change *first, *last;
    struct kv_change **buckets;
    size_t count, bucket_count;
    size_t size;     /* the bytes that the changes take */
    uint64_t number; /* of the latest change */
};

/* `member` is NULL for the shared entry. Returns false if there is no memory. */
bool kv_change_set_add(struct kv_change_set *set, const char *key, const struct selkie_inet *member);

void kv_change_set_remove_first(struct kv_change_set *set);

/* Moves the first change to the end. */
void kv_change_set_rotate(struct kv_change_set *set);

/* Empties the set at once. A large set is freed over several iterations of the loop. */
void kv_change_set_clear(struct kv_change_set *set, uv_loop_t *loop);

#endif
