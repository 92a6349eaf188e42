/* Lists of requests that wait for something, oldest first.
 *
 * A pending request does not count towards its server's limit, so it cannot block other requests. It leaves its list as
 * soon as its client has gone, unless it outlives the client. All zeros is an empty list, and only an empty list may be moved or freed. */
#ifndef SELKIE_AGENT_HTTP_PENDING_H
#define SELKIE_AGENT_HTTP_PENDING_H

#include "agent/http/server.h"
#include "base/list.h"

struct pending_request;

/* For requests that need more than a place in the list. */
struct pending_kind {
    size_t size;          /* of the owner's struct, which starts with a struct pending_request */
    bool outlives_client; /* its work goes on, also if nobody reads the response */
    unsigned timeout_ms, review_ms;
    void (*review)(struct pending_request *pending, bool is_overdue); /* called every review_ms; or NULL */
    void (*release)(struct pending_request *pending);                 /* frees what the owner has added; or NULL */
    void (*dropped)(struct pending_request *pending); /* it has left the list because of its client; or NULL */
};

struct pending_request {
    struct list_link link;
    const struct pending_kind *kind;
    struct http_request *request;
    /* The remaining fields are private. */
    struct list *list;
    uv_timer_t timer;
    uint64_t deadline_ms;
};

/* Returns true if the list has a slot for the request. In a full list, the oldest request whose client may have gone
 * gives way. Whichever request has no slot gets status 503 with `refusal`, a short text without quotes. */
bool pending_require_slot(struct list *list, size_t capacity, struct http_request *request, const char *refusal);

void pending_add(struct list *list, struct http_request *request);

/* The same, and returns the owner's struct, in which the owner's fields are zero. */
void *pending_add_kind(struct list *list, struct http_request *request, const struct pending_kind *kind);

/* Moves the next review to the next iteration of the loop. */
void pending_review_soon(struct pending_request *pending);

/* Removes a request from its list. The caller responds to it. The struct stays readable until the loop continues. */
struct http_request *pending_remove(struct pending_request *pending);

/* The same for the oldest request. Returns NULL if the list is empty. */
struct http_request *pending_pop(struct list *list);

/* Responds to all requests with this error. */
void pending_refuse_all(struct list *list, unsigned status, const char *message);

#endif
