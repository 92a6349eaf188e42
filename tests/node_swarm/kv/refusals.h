/* Looks inside the nodes for the records that they refuse as possible replays (P43.6). Only that tells the operator
 * which difference between two stores P43.18 allows: the counter names no key, and the log leaves out most lines. */
#ifndef NODE_SWARM_KV_REFUSALS_H
#define NODE_SWARM_KV_REFUSALS_H

#include "selkie/node.h"

struct kv_refusal {
    uint64_t at_us; /* 0: there was none */
    uint64_t time, tag;
    bool is_tombstone;
};

/* Is called with the context of an honest node's host, for each refusal of a shared record that affects reads. */
void kv_workload_on_refusal(void *ctx, const char *key, struct kv_refusal refusal);

/* Returns true if a node has this record, and got it through writers alone (P43.17). */
bool kv_vouches_for(const selkie_node *node, const char *key, const struct kv_refusal *refusal);

#endif
