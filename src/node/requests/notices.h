/* A *notice* tells a member that this node may have served its keys, so that it renews its tenures (tenure.h). Gossip
 * does not always tell a member that it was considered failed, because its refutation can overtake that update. And a
 * member that knows cannot tell when the last of the others has stopped serving its keys.
 *
 * A notice is due to an address, whatever identity it has by then: a process that has restarted beyond a network
 * partition has state too. */
#ifndef SELKIE_NODE_REQUESTS_NOTICES_H
#define SELKIE_NODE_REQUESTS_NOTICES_H

#include "node/messages/delivery.h"

/* Each member's flag `is_notice_due` is in its struct peer. */
struct notices {
    bool are_enabled;              /* this node has been a candidate with the option owns_among */
    bool are_due_to_all;           /* the flags of all members have yet to be set */
    bool is_sending_due;           /* an active member may have the flag */
    uint64_t forgotten_generation; /* the highest of the members that were removed with the flag */
};

/* Makes a notice due to each member that is down, now and later. */
void notices_enable(selkie_node *node);

/* Handles a notification of the engine. */
void notices_notify(selkie_node *node, const struct selkie_notification *notification);

/* Makes a notice due to every member. */
void notices_add_all(selkie_node *node);

/* Takes ownership of a cancellation that its channel has given up on. Only a notice is sent again. */
void notices_take_back(selkie_node *node, struct delivery *delivery);

/* Sends the notices that are due. Part of the review of requests, so it never runs in a callback of the engine. */
void notices_send(selkie_node *node);

#endif
