/* Horizons for key prefixes (P43.15). When we evict a signed tombstone early, we keep its key's prefix and its time,
 * and refuse older relayed records under that prefix. An author can only delete keys within its rights, so a flood of
 * its deletes affects only the prefixes within those rights. */
#ifndef SELKIE_NODE_KV_PREFIX_HORIZONS_H
#define SELKIE_NODE_KV_PREFIX_HORIZONS_H

#include "selkie/node.h"

#include "node/kv/records.h"

/* A full table refuses nothing: the two closest prefixes merge. The other keys under the merged prefix lose, because
 * their older records are then refused when relayed. */
enum { KV_PREFIX_HORIZONS_MAX = 64 };

struct kv_prefix_horizons {
    struct kv_horizon_record all[KV_PREFIX_HORIZONS_MAX + 1]; /* sorted by prefix; the last is for an insertion */
    unsigned count;
};

bool kv_horizon_has_key(const struct kv_horizon_record *horizon, const char *key, size_t key_size);

/* Adds to any set of prefixes. Beyond count_max, the two with the longest common prefix become one. */
void kv_prefix_horizons_add(struct kv_prefix_horizons *horizons, const struct kv_horizon_record *horizon,
                            unsigned count_max);

/* Drops those that are not later than the horizon of all keys. */
void kv_prefix_horizons_prune(selkie_node *node, uint64_t horizon_of_all_keys);

/* Raises the horizon of a prefix, but not into our future. */
void kv_prefix_horizons_raise(selkie_node *node, const struct kv_horizon_record *raised);

/* Writes all of them. Returns false, and writes none, if `out` is full. */
bool kv_prefix_horizons_write(const selkie_node *node, struct selkie_writer *out);

#endif
