/* Gated messages that wait for the budget of key operations. Their sources take turns, so a flood from one source does
 * not delay the others.
 *
 * A *gated* message is a decrypted message outside a session, such as a Hello (gate.h). Its *source* is the sender's IP
 * address, or for IPv6 its /64 network. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_QUEUE_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_QUEUE_H

#include "node/transport/pairwise/gate.h"
#include "node/transport/pairwise/state.h"

enum { FAIR_QUEUE_MAX = 1024 }; /* the source with the most messages loses */

/* Queues a copy, unless a message with this hash is waiting. If the queue is full, the source with the most messages
 * loses its oldest. */
void fair_queue_push(selkie_node *node, struct fair_queue *queue, const struct gated *gated, uint64_t hash);

/* Takes the next message that is still recent, and copies its bytes to `buffer`. Returns false if there is none. */
bool fair_queue_pop(selkie_node *node, struct fair_queue *queue, unsigned char buffer[GATED_MAX], struct gated *gated);

static inline size_t fair_queue_length(const struct fair_queue *queue) {
    return queue->by_content.count;
}

void fair_queue_free(selkie_node *node, struct fair_queue *queue);

/* A keyed hash of an address and these bytes, for tables. */
uint64_t pairwise_hash(const selkie_node *node, const struct selkie_inet *address, const void *bytes, size_t size);

#endif
