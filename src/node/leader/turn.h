/* When a follower may stand for a vacancy. Candidates take turns in an order that all of them compute alike, so that
 * votes are rarely split: the successor of a handover first, then by priority, then by a hash of the address, the
 * *score*. Safety does not depend on anything here. */
#ifndef SELKIE_NODE_LEADER_TURN_H
#define SELKIE_NODE_LEADER_TURN_H

#include "node/leader/voters.h"
#include "node/leader/wire.h"

#define YIELD_US SELKIE_S(3) /* how long the other candidates defer to a successor */

struct turn {
    unsigned char key[16];   /* of the scores */
    uint64_t eligible_since; /* NEVER: this node is no voter */
    uint64_t vacant_since;   /* NEVER: there is no vacancy, or this node is not ready for it */
    struct {
        uint64_t score;
        uint64_t after_term;
        uint64_t until;
    } successor;
};

struct rank {
    uint8_t priority;
    uint64_t score;
};

void turn_init(struct election *election);

/* Follows the engine. */
void turn_notify(selkie_node *node, const struct selkie_notification *notification);

/* This node has become a voter, or has got an address. */
void turn_restart(selkie_node *node, struct election *election);

/* There is no vacancy for this node. The next one starts the order from its beginning. */
void turn_cancel(struct election *election);

struct rank turn_own_rank(const selkie_node *node, const struct election *election);
struct rank turn_rank_of(const struct election *election, const struct voter *voter);
bool turn_outranks(struct rank one, struct rank other);

/* Returns true if another member has this score and can stand. */
bool turn_is_candidate(const selkie_node *node, const struct election *election, uint64_t score);

/* Lets the successor that this Release names, if any, go first. */
void turn_note_successor(selkie_node *node, struct election *election, const struct leader_request *release);

/* Returns true while this node lets another member go first, as the successor. */
bool turn_is_yielding(const selkie_node *node, const struct election *election);

/* Notes that there is a vacancy, and returns whether this node has waited long enough to stand. */
bool turn_has_come(selkie_node *node, struct election *election);

#endif
