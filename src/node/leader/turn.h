/* When a follower may start a campaign for a vacancy. Candidates take turns in an order that all of them compute alike,
 * so that votes are rarely split: the successor of a handover first, then by priority, then by a hash of the address,
 * the *score*. Safety does not depend on anything here.
 *
 * A *vacancy* is a time in which we know no leader. The score also identifies a candidate in payloads, where 0 means
 * none. A member is *impaired* if it has published that it loses packets or keeps pausing. */
#ifndef SELKIE_NODE_LEADER_TURN_H
#define SELKIE_NODE_LEADER_TURN_H

#include "node/leader/voters.h"
#include "node/leader/wire.h"

struct election;

#define YIELD_US SELKIE_S(3) /* how long the other candidates defer to a successor */

struct turn {
    unsigned char key[16];    /* of the scores */
    uint64_t seed_wait_began; /* NEVER: not yet */
    uint64_t vacant_since;    /* NEVER: there is no vacancy, or this node is not ready for it */
    uint64_t doubtful_until;  /* after our lease has run out */
    struct {
        uint64_t score;
        uint64_t after_term;
        uint64_t until;
    } successor;
};

/* Handles a notification of the engine: records when this node first meets another member. */
void turn_notify(selkie_node *node, const struct selkie_notification *notification);

/* This node has become a voter, or has got another address. If it has met no member yet, it waits for its seeds
 * anew. */
void turn_begin_seed_wait(selkie_node *node, struct election *election);

/* There is no vacancy that this node could fill. At the next one, it waits for the higher candidates from the start. */
void turn_clear_vacancy(struct election *election);

/* Our lease has run out, so other candidates go first for a while. */
void turn_note_expired_lease(selkie_node *node, struct election *election);

/* Lets the successor that this Release names, if any, go first. */
void turn_note_successor(selkie_node *node, struct election *election, const struct leader_request *release);

/* Returns true while this node lets another member go first, as the successor. */
bool turn_is_yielding(const selkie_node *node, const struct election *election);

/* Returns false while the data of a new or restarted member is awaited. That member may be a voter, or the leader. */
bool turn_has_all_member_data(const selkie_node *node);

/* Returns true once this voter has had the time to find the other members, and has their data. */
bool turn_knows_cluster(const selkie_node *node, const struct election *election);

/* Notes that there is a vacancy, and returns whether this node has waited long enough to start a campaign. */
bool turn_has_come(selkie_node *node, struct election *election);

/* ---- Handovers ---- */

/* Handing the lead to a chosen candidate. A handover is a voluntary end of a term, followed by an ordinary election in
 * which the others let the successor go first. So safety does not depend on anything here.
 *
 *     any member            leader                                     voters
 *         |--- Transfer ----->|  tells the host to stop, and renews       |
 *         |                   |  the host confirms: steps down            |
 *         |                   |------ Release, with the successor ------->|  the successor campaigns immediately
 *
 * Payloads name the successor by its score. */

/* A request that is sent again until its term is over, or until this time. */
struct repeated_request {
    struct leader_request request;
    uint64_t until;
};

struct handover {
    uint64_t successor;               /* to whom this node hands its term; 0: to nobody */
    struct repeated_request transfer; /* to the leader */
    struct repeated_request release;  /* to the voters */
};

/* See selkie_node_transfer_leader. */
int handover_request(selkie_node *node, struct election *election, const struct selkie_inet *to);

void handover_receive_transfer(selkie_node *node, struct election *election, const struct leader_request *transfer,
                               bool is_own);

/* Tells the voters that our campaign has ended, and the successor if there is one. */
void handover_release(selkie_node *node, struct election *election, uint64_t campaign);

/* The timer. */
void handover_repeat(selkie_node *node, struct election *election);

#endif
