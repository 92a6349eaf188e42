/* The safety net under a quorum that is too small (P36.42 to P36.46).
 *
 * A quorum of N is a majority of up to 2N-1 voters. If more have run at the same time, their highest number is the
 * *peak*. A new leader then needs the votes of more than half of the peak, and a sitting leader half, so that the two
 * always share a voter. Without a peak, only the quorum counts.
 *
 * The member list cannot show who runs: a voter that has crashed is listed beside its replacement for some seconds. So
 * only the replies to a round of PreVotes raise the peak. */
#ifndef SELKIE_NODE_LEADER_PEAK_H
#define SELKIE_NODE_LEADER_PEAK_H

#include "node/leader/round.h"

struct election;

struct peak {
    uint32_t recorded;   /* the number that the snapshot keeps; 0: there is no peak */
    uint32_t quorum;     /* the latest with which this node has voted */
    uint32_t voters;     /* the number in force: at most the known voters, and 0 if the quorum is their majority */
    uint64_t shrinks_at; /* `recorded` does not fall before this time */
    struct round round;  /* counts the voters that run */
};

/* Takes the peak from the snapshot. */
void peak_restore(selkie_node *node, struct election *election, uint32_t quorum, uint32_t voters);

/* This node is a voter, and its quorum may be new. Schedule a review afterwards. */
void peak_apply_quorum(struct election *election);

/* The voters may have changed: review the peak soon. */
void peak_schedule_review(selkie_node *node, struct election *election);

/* The timer: raises or lowers the peak, and counts the voters if that could raise it. */
void peak_review(selkie_node *node, struct election *election);

/* The votes that a candidate needs to win, and that a leader needs to renew its lease, including its own. */
uint32_t peak_votes_to_elect(const struct election *election);
uint32_t peak_votes_to_renew(const struct election *election);

/* Returns false if this voter has a peak, and sees no more than half of it alive. */
bool peak_allows_pre_vote(const selkie_node *node, const struct election *election);

#endif
