/* Waits until this node's writes are on all members and on enough disks: selkie_node_kv_wait (P39.25, P39.26).
 *
 * A wait raises our *mark*, a number that is flooded behind our writes, so a member that has the number also has the
 * writes. The *origin* is the random ID of our mark. We ask each member for a *confirmation*: the number that it has,
 * and the number whose writes it has flushed to its file (`stored`). The *tally* sums up the confirmations. The *echo*
 * is the mark coming back on all our links, which shows that we have all that the others had. An *early write*, made
 * before we were synced, needs the echo, because it may be *superseded* by a version that we had not received. */
#ifndef SELKIE_NODE_KV_WAITS_H
#define SELKIE_NODE_KV_WAITS_H

#include "selkie/node.h"

#include "base/list.h"
#include "node/kv/confirmations.h"
#include "selkie/private/kv.h"

struct kv_waits {
    struct list open, ended;
    uint32_t count; /* in both lists */
    uint64_t last_id;
};

/* See selkie_node_kv_wait_for. */
int kv_waits_add(selkie_node *node, enum selkie_kv_wait_scope scope, uint32_t disks, uint64_t timeout_us, uint64_t *id);

/* Starts the wait of a handover (handover.h), if one is needed. It needs no disks, and the host does not learn of
 * it. */
void kv_waits_add_for_leave(selkie_node *node);

/* Timer. */
void kv_waits_run(selkie_node *node);

/* Delivers the outcome of one wait. Returns false if none has ended. */
bool kv_waits_deliver(selkie_node *node);

void kv_waits_free(selkie_node *node);

#endif
