/* The one-shot timers of an election. All of them share DEADLINE_LEADER, and leader.c has their handlers. */
#ifndef SELKIE_NODE_LEADER_TIMERS_H
#define SELKIE_NODE_LEADER_TIMERS_H

#include "selkie/node.h"

struct election;

enum election_timer {
    ELECTION_TIMER_ROLE,     /* stand for election, or renew the lease */
    ELECTION_TIMER_STALE,    /* tell a stale leader that there is a higher term */
    ELECTION_TIMER_QUORUM,   /* check that the quorum is a majority */
    ELECTION_TIMER_HANDOVER, /* repeat a Transfer, or the Release that names the successor */
    ELECTION_TIMER_COUNT
};

/* Moves a timer forward to this time, unless it is already earlier. */
void timers_lower(selkie_node *node, struct election *election, enum election_timer timer, uint64_t time);

#endif
