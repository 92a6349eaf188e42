/* Who leads an election at a given time: this node by its lease, or another member by its data (P36.2). */
#ifndef SELKIE_NODE_LEADER_LEADERSHIP_H
#define SELKIE_NODE_LEADER_LEADERSHIP_H

#include "selkie/node.h"

struct election;

struct leadership {
    uint64_t term; /* 0: nobody leads, and the other fields are zero */
    struct selkie_inet address;
    bool is_self, must_stop;
};

/* Returns the term in which this node leads at this time, or 0. */
uint64_t leadership_own_term(const struct election *election, uint64_t now);

/* Returns who leads at this time. */
struct leadership leadership_find(const selkie_node *node, const struct election *election, uint64_t now);

#endif
