/* Responses that take long to produce, such as a list of all members.
 *
 * Such a response is produced in time slices, and the loop runs between them, so that probes are still answered. The
 * server runs one slice per iteration of the loop, and its responses take turns. A response that needs only one slice
 * is complete before its handler returns.
 *
 * The body is sent when it is complete. So it has a Content-Length, an error can still change the status, and a slow
 * client does not prolong the time during which the data may change. */
#ifndef SELKIE_AGENT_HTTP_SLICES_H
#define SELKIE_AGENT_HTTP_SLICES_H

#include "agent/http/body.h"
#include "agent/http/server.h"

struct http_producer {
    /* Appends the next part of the body, with little work. Returns false when the body is complete. Anything may change
     * between two calls. */
    bool (*step)(void *context, struct http_body *body);
    void (*release)(void *context); /* called exactly once, also if the client leaves or the server stops */
    void *context;

    /* If not NULL, this is called at the end instead of `release`, and responds itself: for the start of a stream. */
    void (*respond)(void *context);

    bool outlives_client; /* the steps make a change, so they go on if the client leaves */
};

/* Responds with status 200, or with 503 if memory runs out or the server stops first. `type` is a static string. */
void http_respond_in_slices(struct http_request *request, const char *type, struct http_producer producer);

#endif
