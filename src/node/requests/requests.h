/* Request and response; selkie/requests.h is the public interface.
 *
 * Requests and cancellations are frames in the channel of messages, so they keep their order with the messages to that
 * member. The receiver confirms them on delivery, so a slow handler holds up nothing else. Responses use the channel of
 * answers, so they never wait for the requester's own backlog.
 *
 * requester.h has the requests of this node, and responder.h those of others. tenure.h decides which requests for
 * keys the program gets. */
#ifndef SELKIE_NODE_REQUESTS_REQUESTS_H
#define SELKIE_NODE_REQUESTS_REQUESTS_H

#include "selkie/node.h"

/* Handles a notification of the engine. */
void requests_notify(selkie_node *node, const struct selkie_notification *notification);

/* Makes the next requests_reroute check all requests, because their receivers may have changed. */
void requests_review_soon(selkie_node *node);

/* Sends the requests and responses that wait, and reroutes or fails the requests whose receivers are gone. Must not be
 * called inside a callback of the engine. */
void requests_reroute(selkie_node *node);

/* Delivers one request, response or cancellation. Returns false if there is none. */
bool requests_deliver(selkie_node *node);

/* Counts our own open requests, the incoming requests that await a response of our program, and our responses that are
 * not yet confirmed. */
uint64_t requests_count_pending(const selkie_node *node);

void requests_free(selkie_node *node);

#endif
