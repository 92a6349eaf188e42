/* Our own entries in the member data (entry.h). */
#ifndef SELKIE_NODE_LEADER_PUBLISH_H
#define SELKIE_NODE_LEADER_PUBLISH_H

#include "selkie/node.h"

/* The part of an entry that changes without a call of the program. */
struct published_entry {
    bool is_voter, is_candidate;
    uint64_t term;
};

struct publisher {
    bool is_incomplete; /* the latest attempt has failed */
    bool must_gossip;
    uint64_t retry_at;
};

/* Writes the entries of all elections, after their settings have changed. Returns 0, TOO_LARGE or NO_MEMORY. */
int publish_entries(selkie_node *node);

/* At the end of a call, once the host knows all leaders: writes the entries if they have changed, and gossips. */
void publish_changes(selkie_node *node);

#endif
