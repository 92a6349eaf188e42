/* Replay protection for signed records (P43.5, P43.6, P43.15). A signature stays valid after we have dropped the
 * tombstone that ended its record, and the remaining TTL is not signed. So a *relay*, a neighbour that may not write
 * the key, could revive a deleted value or change its lifetime. This file limits that.
 *
 * A *horizon* is the latest time of a delete whose tombstone we have dropped (*collected*), so an older record may be a
 * replay. The *signed end* of a record is when it was deleted or expires, according to its signed fields. An expiry is
 * an *estimate* if it rests on a wall clock; another member may then restore the value. */
#ifndef SELKIE_NODE_KV_REPLAYS_H
#define SELKIE_NODE_KV_REPLAYS_H

#include "node/kv/entry.h"

/* Raises the horizon that covers the key of a tombstone, which is about to be removed. */
void kv_replays_note_collected(selkie_node *node, const struct kv_entry *tombstone);

/* Call this before dropping a hidden value. Lowers its member's horizon to just below the value's time, so that we do
 * not refuse the value as a replay if the member returns. */
void kv_replays_allow_return(selkie_node *node, const struct kv_entry *value);

/* Returns true if only this tombstone keeps its expired value from being replayed. */
bool kv_replays_need_tombstone(const selkie_node *node, const struct kv_entry *tombstone);

/* Returns true if we must refuse this update when it is relayed (P43.17). `ours` may be NULL. */
bool kv_may_be_replay(const selkie_node *node, const struct kv_entry *ours, const struct kv_update *update);

/* These two bring the remaining TTL, which is not signed, close to what the signature and our clock say. */
void kv_correct_tombstone(const selkie_node *node, struct kv_update *update);
void kv_correct_value(const selkie_node *node, const struct kv_entry *ours, struct kv_update *update);

#endif
