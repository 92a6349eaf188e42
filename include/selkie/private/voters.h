/* The voters of an election by name, for the agent's API, metrics and status. */
#ifndef SELKIE_PRIVATE_VOTERS_H
#define SELKIE_PRIVATE_VOTERS_H

#include "selkie/node.h"

enum selkie_voter_state {
    SELKIE_VOTER_LEADER,
    SELKIE_VOTER_CANDIDATE,
    SELKIE_VOTER_INELIGIBLE, /* it votes, but may not lead at present */
    SELKIE_VOTER_SUSPECT,
    SELKIE_VOTER_FAILED,
    SELKIE_VOTER_MISSING /* it does not vote now, and the others cannot elect a leader without it */
};

/* Returns "leader", "candidate", "ineligible", "suspect", "failed" or "missing". */
SELKIE_API const char *selkie_voter_state_name(enum selkie_voter_state state);

/* Its pointers are valid during the callback. */
struct selkie_voter {
    const char *name;                  /* "": it has none, or it is unknown */
    const struct selkie_inet *address; /* NULL: a missing voter that this node does not know as a member */
    enum selkie_voter_state state;
    uint32_t missing_count; /* of the voters that it misses, and can drop */
};

typedef void selkie_voter_cb(void *ctx, const struct selkie_voter *voter);

/* Visits this node if it votes, the other voters, and then the missing ones. Only a voter knows which are missing, so
 * other nodes report them as failed. The callback must not change the node. */
SELKIE_API void selkie_node_visit_voters(const selkie_node *node, const char *name, selkie_voter_cb *visit, void *ctx);

/* Returns the quorum, or a majority of the voter set if that is more. Returns 0 if this node does not vote. */
SELKIE_API uint32_t selkie_node_votes_needed(const selkie_node *node, const char *name);

#endif
