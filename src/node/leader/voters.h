/* The voters of an election, and the check that the quorum is a majority of them. */
#ifndef SELKIE_NODE_LEADER_VOTERS_H
#define SELKIE_NODE_LEADER_VOTERS_H

#include "node/core/problems.h"
#include "node/leader/entry.h"

struct election;

/* Another voter that is not down. */
struct voter {
    struct selkie_member member;
    struct selkie_inet address;
    struct voter_entry entry;
    bool can_stand; /* it is a candidate, and not suspect */
};

/* As in struct selkie_node_election. */
struct voter_count {
    uint32_t voters, candidates;
    uint32_t lowest_quorum; /* that another voter has published; 0: none has */
};

/* Returns true if this node is a member that can take part in elections: it has an address and is not leaving. */
bool voters_is_member(const selkie_node *node);

/* Returns what the data of another member says about an election. A member that is down is no voter. */
struct voter_entry voters_entry_of(const selkie_node *node, const struct election *election,
                                   const struct selkie_member *member);

/* Iterates like selkie_next. */
bool voters_next(const selkie_node *node, const struct election *election, struct selkie_cursor *cursor,
                 struct voter *voter);

struct voter_count voters_count(const selkie_node *node, const struct election *election);

/* The voters or the quorum may have changed: check the quorum soon. */
void voters_changed(selkie_node *node, struct election *election);

/* This node was a voter already, and has another quorum now. */
void voters_quorum_changed(selkie_node *node, struct election *election);

/* Another voter has asked for a vote, so it has a quorum. Warns if this voter has none. */
void voters_note_quorum_of_other(selkie_node *node, struct election *election);

/* The data of a member has arrived. Warns if it can lead without votes. */
void voters_check_version(selkie_node *node, const struct selkie_member *member);

/* The timer: warns if the quorum is no majority. */
void voters_check_quorum(selkie_node *node, struct election *election);

/* Reports a problem, with the name of the election before the details. */
void voters_warn(selkie_node *node, const struct election *election, enum problem problem, const char *details);

#endif
