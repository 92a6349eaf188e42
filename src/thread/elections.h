/* A program learns from its queue that its term has ended, so the node must keep the votes until then. In an election
 * with a stop timeout the program confirms the stop itself. In the others, freeing the notification does. */
#ifndef SELKIE_THREAD_ELECTIONS_H
#define SELKIE_THREAD_ELECTIONS_H

#include "selkie/thread.h"

/* An election without a stop timeout. One that has no entry releases its votes when its lease ends. */
struct untimed_election {
    char name[SELKIE_NODE_ELECTION_NAME_MAX + 1]; /* "": the entry is free */
    uint64_t own_term;                            /* as last notified; 0: this node does not lead */
};

/* Call it for each notification of an election. Returns the term that freeing the notification confirms, or 0. */
uint64_t elections_take_ended_term(selkie_thread *thread, const struct selkie_node_election *election);

#endif
