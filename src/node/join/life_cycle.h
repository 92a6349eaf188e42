/* The state that programs see: selkie/life_cycle.h. Section 37 of docs/protocol/node.md has the rules. */
#ifndef SELKIE_NODE_JOIN_LIFE_CYCLE_H
#define SELKIE_NODE_JOIN_LIFE_CYCLE_H

#include "selkie/node.h"

struct joining {
    enum selkie_node_state state;    /* ALONE, JOINING or JOINED, also while the node leaves */
    enum selkie_node_state reported; /* to host.state_changed */
    uint64_t timeout_us, ends_at;
    bool awaits_seeds;            /* from selkie_node_join until the node knows the cluster, even after the timeout */
    uint64_t data_due_at;         /* ends that wait if the data of a member is missing. 0: no member is known yet */
    struct selkie_cursor lacking; /* before the member whose data was last found missing */
};

void life_cycle_init(selkie_node *node, const struct selkie_node_options *options);

/* See selkie_node_join. */
int life_cycle_join(selkie_node *node, const char *seeds);

/* Updates the state, or reports it to the host. Returns false if neither is due. */
bool life_cycle_deliver(selkie_node *node);

#endif
