/* The voters without which the others cannot elect a leader, and how an operator drops them (P36.56). missing.c also
 * lists all voters for selkie/private/voters.h. */
#ifndef SELKIE_NODE_LEADER_MISSING_H
#define SELKIE_NODE_LEADER_MISSING_H

#include "selkie/node.h"

struct election;

/* As in struct selkie_node_election. A node that does not vote returns what the voters publish. */
uint32_t missing_count_known(const selkie_node *node, const struct election *election);

/* Keeps the timer running while this node votes and knows no leader. */
void missing_review(selkie_node *node, struct election *election);

/* The timer: updates `election->missing_count`, which our member data publishes. */
void missing_recount(selkie_node *node, struct election *election);

/* Call it when the data of a member has arrived. If this node has been a voter and that member misses voters, our stop
 * may not have reached it, so we announce the stop again. */
void missing_repeat_stop(selkie_node *node, struct election *election, const struct selkie_member *member);

/* See selkie_node_drop_missing_voters. */
void missing_drop_all(selkie_node *node, struct election *election);

/* Our program has forced this member to leave. */
void missing_drop_member(selkie_node *node, struct election *election, const struct selkie_inet *address);

#endif
