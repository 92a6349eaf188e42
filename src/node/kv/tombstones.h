/* The end of an entry: a value expires and becomes a tombstone, and a tombstone is collected. Each member does both by
 * itself, with its own timers (P39.5 to P39.7).
 *
 *     value --a delete, or its TTL--> tombstone --its lifetime, or lack of space--> gone
 *
 * The *end* of an entry is when its TTL or lifetime runs out, or when it has been hidden for too long. To *evict* a
 * tombstone is to drop it before its end. *Lasting* tombstones are kept for 30 days, and *brief* ones for an hour. The
 * two kinds are evicted separately, so that a flood of one does not displace the other. */
#ifndef SELKIE_NODE_KV_TOMBSTONES_H
#define SELKIE_NODE_KV_TOMBSTONES_H

#include "selkie/node.h"

struct kv_entry;
struct kv_update;

#define KV_LASTING_US (30 * SELKIE_S(86400)) /* the lifetime of a lasting tombstone */
#define KV_BRIEF_US SELKIE_S(3600)           /* and of any other */
#define KV_RESERVE_MIN (UINT64_C(1) << 20)   /* the bytes that each kind may use, however small the store is */

struct kv_tombstones {
    uint64_t lasting_us, brief_us; /* as above, except in tests */
    uint64_t reserve_min;          /* likewise */
    uint64_t horizon;              /* the latest time of a lasting tombstone that was collected */
    uint64_t claimed_horizon;      /* the highest of a neighbour without `store:*`. It only serves against replays */
};

/* Raises the horizon, but not into our future. */
void kv_tombstones_raise_horizon(selkie_node *node, uint64_t time);

/* Returns `horizon`, but at most our wall clock minus the lifetime of a lasting tombstone. */
uint64_t kv_tombstones_cap_horizon(const selkie_node *node, uint64_t horizon);

/* P43.4: raises claimed_horizon to this time, capped in that way. */
void kv_tombstones_note_claimed_horizon(selkie_node *node, uint64_t time);

/* Returns our horizon, capped in that way. Neighbours drop values of an old file because of this horizon (P39.16). An
 * eviction can raise our horizon to a recent time, which must not make their file count as old. */
uint64_t kv_tombstones_proven_horizon(const selkie_node *node);

/* P39.7: corrects the time left of a lasting tombstone that has arrived. */
void kv_tombstones_subtract_transit(const selkie_node *node, struct kv_update *tombstone);

/* For a new tombstone that has replaced no entry. Evicts it if it would be the next to go, without waiting until the
 * neighbours and the file have it. */
void kv_tombstones_evict_if_next(selkie_node *node, struct kv_entry *entry);

/* Timer. */
void kv_tombstones_run(selkie_node *node);

#endif
