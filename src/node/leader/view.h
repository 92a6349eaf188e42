/* Elections as the program sees them: the functions that read them, and the notifications. */
#ifndef SELKIE_NODE_LEADER_VIEW_H
#define SELKIE_NODE_LEADER_VIEW_H

#include "selkie/node.h"

struct election;

struct leadership {
    uint64_t term; /* 0: nobody leads, and the other fields are zero */
    struct selkie_inet address;
    bool is_self, must_stop;
};

/* Returns the term in which this node leads at this time, or 0. */
uint64_t view_own_term(const struct election *election, uint64_t now);

/* Returns who leads at this time. */
struct leadership view_leadership(const selkie_node *node, const struct election *election, uint64_t now);

/* Tells the host if the leader has changed. Returns false if nothing has changed. */
bool view_deliver(selkie_node *node, struct election *election);

#endif
