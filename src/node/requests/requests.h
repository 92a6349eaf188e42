/* Request and response; selkie/requests.h is the public interface.
 *
 * Requests and cancellations are frames in the channel of messages, so they keep their order with the messages to that
 * member. The receiver confirms them on delivery, so a slow handler holds up nothing else. Responses use the channel of
 * answers, so they never wait for the requester's own backlog.
 *
 * requester.h has the requests of this node, and responder.h those of others. */
#ifndef SELKIE_NODE_REQUESTS_REQUESTS_H
#define SELKIE_NODE_REQUESTS_REQUESTS_H

#include "selkie/node.h"

/* Handles a notification of the engine. */
void requests_notify(selkie_node *node, const struct selkie_notification *notification);

/* Has requests_reroute check all requests, because their receivers may have changed. */
void requests_review_soon(selkie_node *node);

/* Sends what can be sent now, and moves requests on whose receivers are gone. Not inside a callback of the engine. */
void requests_reroute(selkie_node *node);

/* Delivers one request, response or cancellation. Returns false if there is none. */
bool requests_deliver(selkie_node *node);

/* Counts the open requests of this node, those that wait for its program, and its unconfirmed responses. */
uint64_t requests_count_pending(const selkie_node *node);

void requests_free(selkie_node *node);

#endif
