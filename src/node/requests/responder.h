/* Incoming requests, from host.request until selkie_node_respond. Their frames stay charged to the intake meanwhile, so
 * a program that falls behind slows its requesters down. */
#ifndef SELKIE_NODE_REQUESTS_RESPONDER_H
#define SELKIE_NODE_REQUESTS_RESPONDER_H

#include "selkie/node.h"

/* See selkie_node_respond. */
int responder_respond(selkie_node *node, uint64_t id, int error, const void *payload, size_t size);

/* Handles one request or cancellation. Returns false if there is none. */
bool responder_deliver(selkie_node *node);

void responder_free(selkie_node *node);

#endif
