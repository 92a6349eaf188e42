/* A node's state for requests: those that are open in either direction, and the responses that wait. */
#ifndef SELKIE_NODE_REQUESTS_PENDING_H
#define SELKIE_NODE_REQUESTS_PENDING_H

#include "node/messages/delivery.h"
#include "node/requests/notices.h"
#include "node/requests/table.h"

#define REQUESTS_RETRY_US SELKIE_MS(50) /* for requests and responses that cannot be sent at present */

struct requests {
    /* Of this node: requester.h. */
    struct request_table outgoing;
    struct list outgoing_by_age; /* the same requests, oldest first */
    size_t outgoing_bytes;
    uint64_t last_id;           /* 0: none yet */
    uint64_t filter_warning_at; /* the earliest time of the next warning that an owner has another filter */

    /* Of others: responder.h. */
    struct request_table incoming;
    size_t awaited_count;     /* incoming requests whose requesters still wait */
    unsigned char secret[16]; /* key of the hash that makes their IDs */
    bool has_secret;
    struct delivery_queue unsent; /* responses for requesters that are not live members at present */
    struct delivery_queue local;  /* responses to this node itself */

    /* Of this node's keys: tenure.h. */
    struct tenure *tenure; /* NULL: the option owns_among is not set */
    uint64_t last_tenure;
    struct notices notices;

    bool is_review_due; /* of all outgoing requests and unsent responses */
    uint64_t review_at; /* 0: no review is scheduled */
};

/* Schedules a *review*, a pass over all outgoing requests and unsent responses, because something could not be sent. */
static inline void requests_retry_later(struct requests *requests, uint64_t now) {
    if (requests->review_at == 0) {
        requests->review_at = now + REQUESTS_RETRY_US;
    }
}

#endif
