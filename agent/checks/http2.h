/* The request of a health check over HTTP/2. This module does no I/O. */
#ifndef SELKIE_AGENT_CHECKS_HTTP2_H
#define SELKIE_AGENT_CHECKS_HTTP2_H

#include "agent/checks/target.h"

enum { HTTP2_RESPONSE_MAX = 65536 /* for all headers together, and for the start of the body */ };

struct http2_response {
    int status;      /* 0 until the head is complete. An interim response, such as 103, does not count */
    int call_status; /* grpc-status, from the head or the trailers; -1: there is none */
    bool is_grpc;    /* the head says so */
    char *location;  /* NULL: there is none, or it is too long */
    bool has_long_location;
    unsigned char *body;
    size_t body_size;
};

enum http2_progress {
    HTTP2_INCOMPLETE,
    HTTP2_ENDED,       /* the response is complete, or the server has cancelled it */
    HTTP2_REFUSED,     /* the server has not processed the request, for example because it is reloading */
    HTTP2_NEEDS_HTTP1, /* the server asks for the same request over HTTP/1.1 */
    HTTP2_MALFORMED,
    HTTP2_TOO_LARGE,
    HTTP2_NO_MEMORY
};

typedef void http2_send(void *context, const void *bytes, size_t size);

/* Sends the request of a resolved HTTP or gRPC target. Returns NULL if out of memory. */
struct http2 *http2_start(const struct target *target, http2_send *send, void *context);
void http2_free(struct http2 *http2); /* NULL is fine */

/* Takes bytes from the server, as long as it returns HTTP2_INCOMPLETE. */
enum http2_progress http2_read(struct http2 *http2, const char *bytes, size_t size);

/* Returns the response so far, which is valid until the next read. */
const struct http2_response *http2_response(const struct http2 *http2);

#endif
