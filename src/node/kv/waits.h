/* Waits until this node's writes are in its file and on all members: selkie_node_kv_wait.
 *
 * While a wait is open, the node asks the members for their times for its writers, with a backoff, until these cover
 * the writes. The members keep no state, and all open waits share the answers. */
#ifndef SELKIE_NODE_KV_WAITS_H
#define SELKIE_NODE_KV_WAITS_H

#include "node/kv/own_writers.h"

struct kv_wait_list {
    struct kv_wait *first, *last;
};

struct kv_waits {
    struct kv_wait_list open, ended;
    uint32_t count; /* in both lists */
    uint64_t last_id;

    struct kv_answer *answers; /* by the member's slot; freed with the last wait */
    uint32_t capacity;
    uint64_t writers[KV_ROLES]; /* that the answers are about */
    uint64_t reached[KV_ROLES]; /* the lowest time of all members, as of the last review */
    uint64_t reviewed_id;       /* the last wait that was open then */
    uint64_t review_at;

    struct selkie_cursor cursor; /* the next member to ask in this round */
    uint64_t ask_at, backoff_us;
};

/* See selkie_node_kv_wait. */
int kv_waits_add(selkie_node *node, uint64_t timeout_us, uint64_t *id);

/* A handler of payloads: see transport/payloads.h. */
void kv_waits_receive_times(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size);

/* Timer. */
void kv_waits_run(selkie_node *node);

/* Delivers the outcome of one wait. Returns false if none has ended. */
bool kv_waits_deliver(selkie_node *node);

void kv_waits_free(selkie_node *node);

#endif
