/* Findings about members. The member list is read in steps, and may change between them. */
#ifndef SELKIE_AGENT_STATUS_MEMBERS_H
#define SELKIE_AGENT_STATUS_MEMBERS_H

#include "agent/catalog/catalog.h"
#include "agent/events/accusers.h"
#include "agent/settings/seed_commands.h"
#include "agent/status/departures.h"
#include "agent/status/findings.h"
#include "agent/status/phrases.h"

struct member_group {
    struct group_member {
        struct selkie_inet address;
        uint64_t since_us;
    } *items;
    size_t count, capacity;
};

/* Set the first four fields, and leave the rest zero. */
struct member_tally {
    const selkie_node *node;
    const struct catalog *catalog;
    const struct accused_list *accused;
    const struct seed_commands *seed_commands;

    struct selkie_cursor cursor;
    size_t present_count; /* the members that have not left */
    struct member_group failed, suspect, impaired, in_maintenance, trusting_key, left;
    struct names duplicates, revoked, ahead, with_problem;
    struct departure_tally departures;
    uint64_t most_ahead_ms;
};

/* Reads a few more members. Returns false after the last. */
bool member_tally_continue(struct member_tally *tally);

/* Returns true if a member has failed, or has left recently and is expected back. */
bool member_tally_lacks_members(const struct member_tally *tally);

/* `unanswered_ms` is the result of status_unanswered_ms. */
void member_tally_report(struct member_tally *tally, uint64_t unanswered_ms, struct findings *findings);

/* The voters of an election that have left, the latest first. */
struct names member_tally_name_left_voters(const struct member_tally *tally, const char *election);

/* Adds the line that says that the cluster is healthy. */
void member_tally_report_health(const struct member_tally *tally, struct findings *findings);

void member_tally_free(struct member_tally *tally);

#endif
