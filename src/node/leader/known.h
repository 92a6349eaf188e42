/* The elections and their leaders among the other members, as their member data shows them. The leader is the member
 * with the highest term.
 *
 * That leader is *stale* if another member has led in a higher term and has gone since, or if an operator raised the
 * term. Every member that notices this tells the stale leader, which then steps down. */
#ifndef SELKIE_NODE_LEADER_KNOWN_H
#define SELKIE_NODE_LEADER_KNOWN_H

#include "selkie/node.h"

struct election;

struct known_leader {
    struct selkie_inet member;
    uint64_t term; /* 0: no other member leads */
};

/* Like table_add_election, and looks for the leader. */
struct election *known_add_election(selkie_node *node, const char *name);

/* Adds the elections in which this member votes. Those that cannot be added are logged, and tried again later. */
void known_add_elections_of(selkie_node *node, const struct selkie_member *member);

/* Tries again if that is due, and sets the deadline otherwise. */
void known_add_missing_elections(selkie_node *node);

/* Follows the engine. */
void known_notify(selkie_node *node, struct election *election, const struct selkie_notification *notification);

/* Returns the term of the other member that leads, or 0 if there is none or it is stale. */
uint64_t known_leader_term(const struct election *election);

/* Sets the timer if the leader is stale. */
void known_check_stale(selkie_node *node, struct election *election);

/* The timer: tells a stale leader the highest term. */
void known_depose_stale(selkie_node *node, struct election *election);

#endif
