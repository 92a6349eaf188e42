/* Sends responses, each to the very process that asked. While that process is not a live member here, as just after its
 * restart or a false positive of the failure detector, the response waits until the request's deadline. */
#ifndef SELKIE_NODE_REQUESTS_RESPONSES_H
#define SELKIE_NODE_REQUESTS_RESPONSES_H

#include "node/messages/delivery.h"

struct requester {
    struct selkie_inet identity;
    bool is_local; /* this node, whatever its identity was */
    uint64_t id;   /* of the request */
    uint64_t waits_until;
};

/* Returns 0. BUSY, NO_MEMORY: the requester gets that error instead, if possible. */
int responses_send(selkie_node *node, const struct requester *requester, int error, const void *payload, size_t size);

/* Takes ownership of the delivery of a response that an outbox has dropped. It is sent again: requesters ignore
 * duplicates. */
void responses_take_back(selkie_node *node, struct delivery *delivery);

/* Sends or drops the responses that wait. */
void responses_review(selkie_node *node);

#endif
