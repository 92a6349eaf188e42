/* A member is *stalled* while it refuses updates because it is at twice its limit (P39.11). It keeps its older values,
 * becomes a leaf of the tree, and confirms no wait, so it harms only itself. A new session offers the refused updates
 * again. */
#ifndef SELKIE_NODE_KV_STALL_H
#define SELKIE_NODE_KV_STALL_H

#include "node/kv/link.h"

struct kv_stall {
    bool is_stalled;
    struct selkie_inet refused_from; /* the sender of the last update that we refused */

    /* Since the last retry. */
    uint64_t refused_at; /* the first update */
    uint64_t refused_bytes;
    bool may_have_room; /* a value was deleted, has expired, or has shrunk */
};

/* This link has brought an update that does not fit. */
void kv_stall_refuse(selkie_node *node, struct kv_link *link, const struct kv_update *update);

/* Timer: retries, and ends the stall. */
void kv_stall_run(selkie_node *node);

#endif
