/* Findings about elections. */
#ifndef SELKIE_AGENT_STATUS_ELECTIONS_H
#define SELKIE_AGENT_STATUS_ELECTIONS_H

#include "agent/elections/elections.h"
#include "agent/status/findings.h"
#include "agent/status/phrases.h"

/* Start with all fields zero. */
struct election_tally {
    struct names vacant, without_failover, single_voter, small_quorum, unsupervised;
    struct phrase vacancy, last_candidate; /* the voters of one such election */
    bool lacks_voters;                     /* a vacant election has fewer voters than its quorum */
};

/* A suspect member does not count as a candidate, but is no problem yet. */
void election_tally_add(struct election_tally *tally, const struct elections *elections,
                        const struct selkie_node_election *state, size_t suspect_count);

/* `left` says which members have left, or is "". */
void election_tally_report(const struct election_tally *tally, size_t member_count, const char *left,
                           struct findings *findings);

#endif
