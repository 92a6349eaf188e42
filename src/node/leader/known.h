/* The leader among the other members, as their member data shows it: the one with the highest term.
 *
 * That leader is *stale* if another member has led in a higher term and has gone since, or if an operator raised the term.
 * Every member that notices this tells the stale leader, which then steps down. */
#ifndef SELKIE_NODE_LEADER_KNOWN_H
#define SELKIE_NODE_LEADER_KNOWN_H

#include "node/members/tags.h"

struct known_leader {
    struct selkie_inet member;
    struct candidacy candidacy; /* term 0: no other member leads */
};

/* Follows the engine. */
void known_notify(selkie_node *node, const struct selkie_notification *notification);

/* Returns the term of the other member that leads, or 0 if there is none or it is stale. */
uint64_t known_leader_term(const selkie_node *node);

/* Sets the deadline if the leader is stale. */
void known_check_stale(selkie_node *node);

/* The deadline: tells a stale leader the highest term. */
void known_depose_stale(selkie_node *node);

#endif
