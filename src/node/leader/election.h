/* The role of this node in the election, and its transitions. Section 36 of docs/protocol.md has the rules and the safety
 * argument, and tests/leader_model checks them exhaustively.
 *
 *                   its turn has come                 a quorum would vote                a quorum has voted
 *     FOLLOWER --------------------> PRE_CANDIDATE --------------------> CANDIDATE --------------------> LEADER
 *        ^                             |       |                           |                              ^  |
 *        |     another member leads,   |       |  no quorum is set, and nobody has named a leader         |  |
 *        |     or got our vote         |       +---------------------------|------------------------------+  |
 *        +-----------------------------+                                   |                                 |
 *        +------------------------- the campaign was refused or timed out -+                                 |
 *        +---------------------------------------------- the lease has expired, or there is a higher term ---+
 *
 * A *campaign* is one attempt to lead, from CANDIDATE until the node is a FOLLOWER again. It has a random number and one
 * term, and never resumes. The pre-vote, as in section 9.6 of the Raft dissertation, keeps a member that cannot win from
 * tying up votes and using up terms. */
#ifndef SELKIE_NODE_LEADER_ELECTION_H
#define SELKIE_NODE_LEADER_ELECTION_H

#include "node/leader/wire.h"

enum role { ROLE_FOLLOWER, ROLE_PRE_CANDIDATE, ROLE_CANDIDATE, ROLE_LEADER };

struct election {
    enum role role;
    uint64_t campaign;    /* CANDIDATE, LEADER */
    uint64_t term;        /* of the campaign, or of the latest one */
    uint64_t lease_ends;  /* LEADER; NEVER without a quorum */
    uint64_t gives_up_at; /* CANDIDATE */
    uint64_t retry_at;    /* FOLLOWER: does not stand before */
    unsigned timeouts;    /* of the latest campaigns, in a row */
    uint64_t unreleased;  /* a campaign that has ended, and whose votes are still to be released; 0: none */
};

/* Returns the term in which this node leads at this time, or 0. */
uint64_t election_own_term(const selkie_node *node, uint64_t now);

/* Becomes a follower, from any role. Sends nothing, so it may be called while the engine runs. */
void election_step_down(selkie_node *node);

/* Steps down if the role is no longer justified, and sets the deadline if there is a vacancy. Sends nothing. */
void election_review(selkie_node *node);

/* Releases the votes of a campaign that has ended. The host must know by then that this node does not lead. */
void election_release_votes(selkie_node *node);

void election_receive_reply(selkie_node *node, struct leader_reply reply, bool is_legacy);

/* The deadline: does what the role has to do next. */
void election_run(selkie_node *node);

#endif
