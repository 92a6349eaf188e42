/* Incoming requests, from host.request until selkie_node_respond. Their frames stay charged to the intake meanwhile, so
 * a program that falls behind slows its requesters down.
 *
 * The *intake* is the queue of received messages, which has a memory limit. An incoming request is *awaited* until its
 * timeout passes or it is cancelled. Its `entry.due` is that time, and NEVER once the host has been told. A *bare
 * error* is a response without a payload that reports a failure. */
#ifndef SELKIE_NODE_REQUESTS_RESPONDER_H
#define SELKIE_NODE_REQUESTS_RESPONDER_H

#include "selkie/node.h"

#include "node/messages/delivery.h"

struct requester {
    struct selkie_inet identity;
    bool is_local; /* this node, whatever its identity was */
    uint64_t id;   /* of the request */
    uint64_t waits_until;
};

/* Takes ownership of the delivery of a response that an outbox has given up on. The response is sent again even if it
 * may have arrived, because requesters ignore duplicates. */
void responses_take_back(selkie_node *node, struct delivery *delivery);

/* Sends or drops the responses that wait. */
void responses_review(selkie_node *node);

/* See selkie_node_respond. */
int responder_respond(selkie_node *node, uint64_t id, int error, const void *payload, size_t size);

/* Handles one request or cancellation. Returns false if there is none. */
bool responder_deliver(selkie_node *node);

void responder_free(selkie_node *node);

#endif
