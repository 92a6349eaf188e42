/* How this node answers the requests of others. vote.h decides what it grants. */
#ifndef SELKIE_NODE_LEADER_REPLIES_H
#define SELKIE_NODE_LEADER_REPLIES_H

#include "node/leader/wire.h"

struct election;

/* A vote that was cast, and whose reply waits until the snapshot is stored. */
struct deferred_reply {
    uint64_t campaign; /* 0: there is none */
    uint64_t token;
    struct selkie_inet to;
};

void replies_answer(selkie_node *node, struct election *election, const struct selkie_inet *from,
                    const struct leader_request *request);

/* At the end of a call: sends the deferred reply if its vote is stored. */
void replies_send_deferred(selkie_node *node, struct election *election);

#endif
