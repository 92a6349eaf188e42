/* What protects an election with voters of version 0.15, and one that has just been upgraded (P36.58).
 *
 * If the quorum is no majority, version 0.15 stores the highest number of voters that have run together, the *peak*. A
 * leader needs most of that number until the voter set has seats. */
#ifndef SELKIE_NODE_LEADER_PEAK_H
#define SELKIE_NODE_LEADER_PEAK_H

#include "selkie/node.h"

struct election;

struct peak {
    uint32_t voters;
    uint32_t quorum; /* the latest with which this node has voted */
};

/* Returns the peak that applies now, or 0. */
uint32_t peak_in_force(const selkie_node *node, const struct election *election);

/* Returns true if so many votes, including our own, are enough for our role. */
bool peak_is_reached(const selkie_node *node, const struct election *election, uint32_t votes);

/* Returns false if no more than half of the peak are alive. The candidate may not know the peak. */
bool peak_allows_pre_vote(const selkie_node *node, const struct election *election);

#endif
