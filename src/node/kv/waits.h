/* Waits until this node's writes are on all members and on enough disks: selkie_node_kv_wait (P39.25, P39.26). */
#ifndef SELKIE_NODE_KV_WAITS_H
#define SELKIE_NODE_KV_WAITS_H

#include "base/list.h"
#include "selkie/node.h"

struct kv_waits {
    struct list open, ended;
    uint32_t count; /* in both lists */
    uint64_t last_id;
};

/* See selkie_node_kv_wait_disks. */
int kv_waits_add(selkie_node *node, uint32_t disks, uint64_t timeout_us, uint64_t *id);

/* Timer. */
void kv_waits_run(selkie_node *node);

/* Delivers the outcome of one wait. Returns false if none has ended. */
bool kv_waits_deliver(selkie_node *node);

void kv_waits_free(selkie_node *node);

#endif
