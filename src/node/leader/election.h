/* The role of this node in an election, and its transitions. Section 36 of docs/protocol/elections.md has the rules and
 * the safety argument, and tests/leader_model checks them exhaustively. ../README.md has a diagram of the roles.
 *
 * A *campaign* is one attempt to lead, from CANDIDATE until the node is a FOLLOWER again. It has a random number and
 * one term, and never resumes. The pre-vote, as in section 9.6 of the Raft dissertation, keeps a member that cannot win
 * from tying up votes and using up terms.
 *
 * A leader that no longer wants to lead *resigns*. If its host needs time to stop, it remains the LEADER and renews its
 * lease until the host confirms. Whatever ends the term of such a host, its voters stay bound until the host confirms
 * or the lease is over.
 *
 * There is a *vacancy* while we know no leader. A *round* sends one request to all voters, and counts their replies.
 * `election->known` is the other member with the highest term in its data. `election->is_voter` and `election->quorum`
 * are the settings in force, and `election->settings` those that the program last asked for. */
#ifndef SELKIE_NODE_LEADER_ELECTION_H
#define SELKIE_NODE_LEADER_ELECTION_H

#include "node/leader/wire.h"

struct election;

enum role { ROLE_FOLLOWER, ROLE_PRE_CANDIDATE, ROLE_CANDIDATE, ROLE_LEADER };

/* The current campaign of this node, or the latest one. */
struct campaign {
    enum role role;
    uint64_t number; /* random, and never 0 */
    uint64_t term;
    uint64_t led_term;    /* the latest term in which this node has led */
    uint64_t lease_ends;  /* LEADER */
    bool is_stopping;     /* LEADER: it has resigned, and waits for its host */
    uint64_t gives_up_at; /* CANDIDATE, and a LEADER that is stopping */
    uint64_t retry_at;    /* FOLLOWER: starts no campaign before this time */
    unsigned timeouts;    /* of the latest campaigns, in a row */
    bool must_release;    /* FOLLOWER: the campaign has ended, and its votes are still to be released */
    uint64_t release_at;  /* with `must_release`: the votes are not released before this time */
};

/* Becomes a follower, from any role. Sends nothing, so it may be called while the engine runs. */
void election_step_down(selkie_node *node, struct election *election);

/* See selkie_node_confirm_stop. */
void election_confirm_stop(selkie_node *node, struct election *election, uint64_t term);

/* Resigns or steps down if the role is no longer wanted or justified, applies new settings, and sets the timer if there
 * is a vacancy. Sends nothing. */
void election_review(selkie_node *node, struct election *election);

/* Releases the votes of a campaign that has ended, if that is due. Call it only after the host has been told that this
 * node no longer leads. */
void election_release_votes(selkie_node *node, struct election *election);

/* Call it when our voter set has changed, unless this node has changed it as the leader. */
void election_follow_voter_set(selkie_node *node, struct election *election);

/* Merges the record of another voter. Returns the number to which the caller must raise our floor. */
uint64_t election_receive_record(selkie_node *node, struct election *election, const struct voter_record *record);

void election_receive_reply(selkie_node *node, struct election *election, const struct leader_reply *reply);

/* The timer: does what the role has to do next. */
void election_run(selkie_node *node, struct election *election);

#endif
