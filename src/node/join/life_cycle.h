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
    uint64_t return_spread_at;    /* when all members should know of our latest return after a failure */
    bool repeats_state;           /* host.state_changed is due, even if the state is the same */
    bool has_met_member;          /* another member has been active since this node's start */
    bool has_sent_to_all;         /* the host has sent an event or a message to all */
};

void life_cycle_init(selkie_node *node, const struct selkie_node_options *options);

/* See selkie_node_join. */
int life_cycle_join(selkie_node *node, const char *seeds);

/* Handles a notification of the engine. */
void life_cycle_notify(selkie_node *node, const struct selkie_notification *notification);

/* This process has not run for this long. */
void life_cycle_paused(selkie_node *node, uint64_t duration_us);

/* Handles DEADLINE_RETURN: has JOINED reported again. */
void life_cycle_report_return(selkie_node *node);

/* Updates the state, or reports it to the host. Returns false if neither is due. */
bool life_cycle_deliver(selkie_node *node);

#endif
