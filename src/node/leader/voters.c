#include "node/leader/voters.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/core/state.h"

/* A container that restarts at another address counts twice until its former process has failed. */
#define CONFIRM_AFTER_US SELKIE_S(15)

bool voters_is_member(const selkie_node *node) {
    return !node_is_leaving(node) && selkie_connection(node->engine) != SELKIE_UNDEAD &&
           !selkie_inet_is_placeholder(node_self(node));
}

struct candidacy voters_candidacy_of(const selkie_node *node, const struct selkie_member *member) {
    size_t size = 0;
    const void *data = member->state != SELKIE_DOWN ? selkie_member_data(node->engine, member->identity, &size) : NULL;
    return tags_read_candidacy(data, data != NULL ? size : 0);
}

bool voters_next(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_member *member) {
    while (selkie_next(node->engine, cursor, member)) {
        if (voters_candidacy_of(node, member).can_lead) {
            return true;
        }
    }
    return false;
}

uint32_t selkie_node_leader_candidates(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    uint32_t count = node->leader.can_lead && voters_is_member(node);
    while (voters_next(node, &cursor, &member)) {
        count += member.state == SELKIE_ALIVE;
    }
    return count;
}

/* A failed member counts, because it may be running on the other side of a partition. */
static bool is_known_voter(const selkie_node *node, const struct selkie_member *member) {
    bool has_left = member->state == SELKIE_DOWN && (member->flags & SELKIE_LEFT) != 0;
    if (has_left || duplicate_names_is_replaced(node, member->slot) ||
        selkie_inet_same_address(member->identity, node_self(node))) {
        return false;
    }
    size_t size = 0;
    const void *data = history_data(node, member, &size);
    return tags_read_candidacy(data, data != NULL ? size : 0).can_lead;
}

uint32_t selkie_node_leader_voters(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    uint32_t count = node->leader.can_lead && !node_is_leaving(node);
    while (selkie_next(node->engine, &cursor, &member)) {
        count += is_known_voter(node, &member);
    }
    return count;
}

void voters_changed(selkie_node *node) {
    if (node->leader.can_lead && node->leader.quorum != 0 && node->deadlines[DEADLINE_QUORUM] == NEVER) {
        node_set_deadline(node, DEADLINE_QUORUM, SELKIE_S(1));
    }
}

void voters_note_quorum_of_other(selkie_node *node) {
    if (node->leader.can_lead && node->leader.quorum == 0) {
        problem_report(node, PROBLEM_QUORUM, NULL,
                       "other voters have a quorum, and this voter has none; set the same on all");
    }
}

void voters_check_quorum(selkie_node *node) {
    struct leader *leader = &node->leader;
    uint32_t voters = selkie_node_leader_voters(node), majority = voters / 2 + 1;
    bool was_too_small = leader->is_quorum_too_small;
    leader->is_quorum_too_small = leader->can_lead && leader->quorum != 0 && leader->quorum < majority;
    if (!leader->is_quorum_too_small) {
        return;
    }
    if (was_too_small) {
        char details[200];
        snprintf(details, sizeof details,
                 "the quorum is %" PRIu32 " and there are %" PRIu32 " voters; set it to %" PRIu32
                 " on all of them, or mark failed voters that are gone for good as left",
                 leader->quorum, voters, majority);
        problem_report(node, PROBLEM_QUORUM, NULL, details);
    }
    node_set_deadline(node, DEADLINE_QUORUM, CONFIRM_AFTER_US);
}
