/* The requests of this node, from the call until host.response.
 *
 *                  its receiver is known,
 *                  and has capacity              a response arrives
 *     --> WAITING -----------------------> SENT --------------------> host.response
 *          |   ^                           |  |                            ^
 *          |   +---------------------------+  |                            |
 *          |    the owner is gone, or refuses |                            |
 *          +----------------------------------+---------> FAILED ----------+
 *            the deadline, a cancellation, or no receiver is left
 *
 * Like a message (messages/routes.h), a request remembers the owners that may have received it.
 *
 * A request is kept as a `struct message`, whose *frame* is its bytes in a channel. `entry.due` is its deadline, and
 * `to` its latest receiver. A request is *local* if this node is that receiver. A *certified name* is the name in a
 * member's certificate. A request stores a hash of the certified name of each receiver, or 0 if it had none. The
 * *latest receiver* is the one to which the request went last. The *earlier owners* are receivers that we have given up
 * on, but that may have got the request. */
#ifndef SELKIE_NODE_REQUESTS_REQUESTER_H
#define SELKIE_NODE_REQUESTS_REQUESTER_H

#include "node/requests/frames.h"

/* See selkie_node_request, selkie_node_request_owner and selkie_node_cancel. */
int requester_send(selkie_node *node, const struct request_target *target, const struct selkie_node_message *given,
                   uint64_t timeout_us, uint64_t *id);
void requester_cancel(selkie_node *node, uint64_t id);

/* Takes ownership of the delivery of a request that an outbox has given up on. */
void requester_take_back(selkie_node *node, struct delivery *delivery);

/* Sends the waiting requests, and checks the receivers of the others. */
void requester_review(selkie_node *node);

/* Handles one response, or ends one request. Returns false if there is nothing to do. */
bool requester_deliver(selkie_node *node);

void requester_free(selkie_node *node);

#endif
