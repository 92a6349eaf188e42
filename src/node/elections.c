/* The calls of selkie/election.h that change the node. leader/view.c has those that read it. */
#include "selkie/node.h"

#include "node/call.h"
#include "node/leader/settings.h"

int selkie_node_join_election(selkie_node *node, const struct selkie_node_election_options *options) {
    return call_end(node, leader_join_election(call_begin(node), options));
}

int selkie_node_leave_election(selkie_node *node, const char *name) {
    return call_end(node, leader_leave_election(call_begin(node), name));
}

int selkie_node_set_candidate(selkie_node *node, const char *name, bool is_candidate) {
    return call_end(node, leader_set_candidate(call_begin(node), name, is_candidate));
}

int selkie_node_step_down(selkie_node *node, const char *name, uint64_t term) {
    return call_end(node, leader_step_down(call_begin(node), name, term));
}

void selkie_node_confirm_stop(selkie_node *node, const char *name, uint64_t term) {
    (void)call_end(node, leader_confirm_stop(call_begin(node), name, term));
}

int selkie_node_transfer_leader(selkie_node *node, const char *name, const struct selkie_inet *to) {
    return call_end(node, leader_transfer(call_begin(node), name, to));
}

int selkie_node_raise_election_term(selkie_node *node, const char *name, uint64_t term) {
    return call_end(node, leader_raise_term(call_begin(node), name, term));
}
