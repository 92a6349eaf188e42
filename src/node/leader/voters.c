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

struct voter_entry voters_entry_of(const selkie_node *node, const struct election *election,
                                   const struct selkie_member *member) {
    size_t size = 0;
    const void *data = member->state != SELKIE_DOWN ? selkie_member_data(node->engine, member->identity, &size) : NULL;
    return entry_find(data, size, election->name);
}

bool voters_next(const selkie_node *node, const struct election *election, struct selkie_cursor *cursor,
                 struct voter *voter) {
    while (selkie_next(node->engine, cursor, &voter->member)) {
        voter->entry = voters_entry_of(node, election, &voter->member);
        if (voter->entry.is_voter) {
            voter->address = node_identity_of(&voter->member);
            voter->can_stand = voter->entry.is_candidate && voter->member.state == SELKIE_ALIVE;
            return true;
        }
    }
    return false;
}

/* ---- Counting ---- */

/* A failed member counts, because it may be running on the other side of a partition. */
static bool may_be_running(const selkie_node *node, const struct selkie_member *member) {
    bool has_left = member->state == SELKIE_DOWN && (member->flags & SELKIE_LEFT) != 0;
    return !has_left && !duplicate_names_is_replaced(node, member->slot) &&
           !selkie_inet_same_address(member->identity, node_self(node));
}

struct voter_count voters_count(const selkie_node *node, const struct election *election) {
    bool is_candidate = eligibility_of(election, node->now) == SELKIE_CANDIDACY_CANDIDATE;
    struct voter_count count = {.voters = election->is_voter && !node_is_leaving(node),
                                .candidates = is_candidate && voters_is_member(node)};
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        const struct data_summary *summary = summary_of(node, member.slot);
        if (summary != NULL && !summary->is_voter) {
            continue;
        }
        size_t size = 0;
        const void *data = may_be_running(node, &member) ? history_data(node, &member, &size) : NULL;
        const struct voter_entry entry = entry_find(data, size, election->name);
        count.voters += entry.is_voter;
        count.candidates += entry.is_candidate && member.state == SELKIE_ALIVE;
        if (entry.quorum != 0 && (count.lowest_quorum == 0 || entry.quorum < count.lowest_quorum)) {
            count.lowest_quorum = entry.quorum;
        }
    }
    return count;
}

/* ---- Warnings (P36.26) ---- */

void voters_warn(selkie_node *node, const struct election *election, enum problem problem, const char *details) {
    char text[300];
    snprintf(text, sizeof text, "in the election %s, %s", election->name, details);
    problem_report(node, problem, NULL, election->name[0] != '\0' ? text : details);
}

void voters_changed(selkie_node *node, struct election *election) {
    if (election->is_voter && election->quorum != 0 && election->timers[ELECTION_TIMER_QUORUM] == NEVER) {
        timers_lower(node, election, ELECTION_TIMER_QUORUM, node->now + SELKIE_S(1));
    }
}

/* The program has just chosen this quorum, so the warning needs no confirmation. */
void voters_quorum_changed(selkie_node *node, struct election *election) {
    election->is_quorum_too_small = true;
    election->has_warned_of_quorum = false;
    timers_lower(node, election, ELECTION_TIMER_QUORUM, node->now + SELKIE_S(1));
}

/* The elections share one rate limit, which must not hide the first warning of any of them. */
static void warn_of_quorum(selkie_node *node, struct election *election, const char *details) {
    if (!election->has_warned_of_quorum) {
        election->has_warned_of_quorum = true;
        problem_allow_next(node, PROBLEM_QUORUM);
    }
    voters_warn(node, election, PROBLEM_QUORUM, details);
}

void voters_note_quorum_of_other(selkie_node *node, struct election *election) {
    if (election->is_voter && election->quorum == 0) {
        warn_of_quorum(node, election, "other voters have a quorum, and this voter has none; set the same on all");
    }
}

void voters_check_version(selkie_node *node, const struct selkie_member *member) {
    size_t size = 0;
    const void *data = selkie_member_data(node->engine, member->identity, &size);
    if (tags_lead_without_votes(data, size)) { /* P36.38 */
        problem_report(node, PROBLEM_OLD_VOTER, member->identity,
                       "upgrade it to version 0.3, and then to this version");
    }
}

void voters_check_quorum(selkie_node *node, struct election *election) {
    uint32_t voters = voters_count(node, election).voters, majority = voters / 2 + 1;
    bool was_too_small = election->is_quorum_too_small;
    election->is_quorum_too_small = election->is_voter && election->quorum != 0 && election->quorum < majority;
    if (!election->is_quorum_too_small) {
        election->has_warned_of_quorum = election->has_warned_of_quorum && election->quorum == 0;
        return;
    }
    if (was_too_small) {
        char details[200];
        snprintf(details, sizeof details,
                 "the quorum is %" PRIu32 " and there are %" PRIu32 " voters; set it to %" PRIu32
                 " on all of them, or mark failed voters that are gone for good as left",
                 election->quorum, voters, majority);
        warn_of_quorum(node, election, details);
    }
    timers_lower(node, election, ELECTION_TIMER_QUORUM, node->now + CONFIRM_AFTER_US);
}
