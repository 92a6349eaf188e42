/* Handing the lead to a chosen candidate. A handover is a voluntary end of a term, followed by an ordinary election in
 * which the others let the successor go first. So safety does not depend on anything here.
 *
 *     any member            leader                                     voters
 *         |--- Transfer ----->|  tells the host to stop, and renews       |
 *         |                   |  the host confirms: steps down            |
 *         |                   |------ Release, with the successor ------->|  the successor stands at once
 *
 * Payloads name the successor by its score (turn.h). */
#ifndef SELKIE_NODE_LEADER_HANDOVER_H
#define SELKIE_NODE_LEADER_HANDOVER_H

#include "node/leader/wire.h"

struct election;

/* A request that is sent again until its term is over, or until this time. */
struct repeated_request {
    struct leader_request request;
    uint64_t until;
};

struct handover {
    uint64_t successor;               /* to whom this node hands its term; 0: to nobody */
    struct repeated_request transfer; /* to the leader */
    struct repeated_request release;  /* to the voters */
};

/* See selkie_node_transfer_leader. */
int handover_request(selkie_node *node, struct election *election, const struct selkie_inet *to);

void handover_receive_transfer(selkie_node *node, struct election *election, const struct leader_request *transfer);

/* Tells the voters that our campaign has ended, and the successor if there is one. A leader without a quorum has the
 * campaign 0. */
void handover_release(selkie_node *node, struct election *election, uint64_t campaign);

/* The timer. */
void handover_repeat(selkie_node *node, struct election *election);

#endif
