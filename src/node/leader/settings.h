/* The calls with which a program takes part in elections. selkie/leader.h and selkie/election.h describe them. */
#ifndef SELKIE_NODE_LEADER_SETTINGS_H
#define SELKIE_NODE_LEADER_SETTINGS_H

#include "selkie/node.h"

int leader_set(selkie_node *node, bool can_lead, uint32_t quorum);
int leader_join_election(selkie_node *node, const struct selkie_node_election_options *given);
int leader_leave_election(selkie_node *node, const char *name);
int leader_set_candidate(selkie_node *node, const char *name, bool is_candidate);
int leader_step_down(selkie_node *node, const char *name, uint64_t term);
int leader_confirm_stop(selkie_node *node, const char *name, uint64_t term);
int leader_transfer(selkie_node *node, const char *name, const struct selkie_inet *to);
int leader_raise_term(selkie_node *node, const char *name, uint64_t term);

#endif
