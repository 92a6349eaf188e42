/* The voter. A vote binds this node to one campaign. It does so for longer than any lease that rests on that vote. Any
 * two majorities share a voter, so two leases never overlap. A node votes for its own campaigns by the same rules.
 *
 *     candidate   round starts |------------- lease, 3 s -------------|
 *                               \          /
 *     voter                      |--------------- vote, 3.2 s ---------------|
 *                             request    reply
 *
 * The margin covers a candidate's clock that is 3 % slow together with a voter's that is 3 % fast.
 *
 * A voter is in *quarantine*, and grants nothing, for the length of a vote after it has become a voter or has moved. */
#ifndef SELKIE_NODE_LEADER_VOTE_H
#define SELKIE_NODE_LEADER_VOTE_H

#include "selkie/node.h"

#define LEASE_US SELKIE_S(3)
#define VOTE_US SELKIE_MS(3200)

struct election;

struct vote {
    uint64_t campaign; /* that got the latest vote; 0: none did */
    uint64_t term;     /* of that campaign */
    uint64_t expires_at;
    bool is_released;          /* that campaign has ended */
    uint64_t quarantine_until; /* see vote_quarantine */
};

/* Makes this node cast no vote until every earlier vote has expired. A new voter may have voted just before a restart,
 * and have forgotten that vote. A voter with a new address could be counted at both addresses. */
void vote_quarantine(selkie_node *node, struct election *election);

bool vote_is_quarantined(const selkie_node *node, const struct election *election);

/* Returns the time from which this node could vote for a new campaign. */
uint64_t vote_free_at(const struct election *election);

/* Votes in an election. Returns false if the rules forbid it. The vote must not be counted or sent before
 * stored_terms_has is true for the term. */
bool vote_cast(selkie_node *node, struct election *election, uint64_t campaign, uint64_t term);

/* Votes for the lease of a campaign that has won. Returns false if the rules forbid it. */
bool vote_renew(selkie_node *node, struct election *election, uint64_t campaign, uint64_t term);

/* The campaign has ended, and will never lead again. */
void vote_release(selkie_node *node, struct election *election, uint64_t campaign);

#endif
