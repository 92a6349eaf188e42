/* Leader election. selkie/node.h includes this file.
 *
 * The members that can lead are the *voters*. They elect one of them, which stays the leader until it fails, leaves or loses
 * its quorum:
 *
 *     selkie_node_set_can_lead(node, true, 2);
 *     ...
 *     static void on_leader(void *ctx, const struct selkie_node_leader *leader) {
 *         if (leader != NULL && leader->is_self)
 *             start_work(leader->term);
 *         else
 *             stop_work();
 *     }
 *
 * With a quorum that is a majority of the voters, the leader holds a lease of 3 s, and leases never overlap. A program that
 * is paused can still act after its lease has expired. So pass the term as a fencing token to whatever the leader writes to.
 * Without a quorum, each side of a network partition has a leader, and terms are no fencing tokens. docs/leader.md has the
 * assumptions and an example. This is the *unnamed* election; selkie/election.h has named ones. */
#ifndef SELKIE_LEADER_H
#define SELKIE_LEADER_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* The highest term: JavaScript and JSON have no larger exact integers. */
#define SELKIE_NODE_TERM_MAX ((UINT64_C(1) << 53) - 1)

/* The highest argument of selkie_node_raise_term, which leaves terms for all later elections. */
#define SELKIE_NODE_RAISED_TERM_MAX UINT64_C(9000000000000000)

struct selkie_node_leader {
    size_t struct_size;
    struct selkie_inet address; /* and the generation */
    bool is_self;               /* this node leads */
    uint64_t term;              /* with a quorum, higher than that of every earlier leader */

    /* Reserved for future fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* Lets this node lead and vote, or no longer. With a quorum, it leads only while that many voters vote for it, itself
 * included. Pass more than half of the voters, and the same number everywhere. 0: it leads without votes.
 *
 * A new voter casts its first vote after 3.2 s. A leader steps down if its quorum changes from or to 0. TOO_LARGE: name, tags
 * and services leave no room for the term, 10 bytes. LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_can_lead(selkie_node *node, bool can_lead, uint32_t quorum) SELKIE_CHECK;

/* Returns the leader, also on nodes that cannot lead. Returns false and leaves *leader unchanged if there is none, or if this
 * node does not know it yet. is_self is checked against the lease at the time of this call; another member may have stopped
 * leading some seconds ago. */
#define selkie_node_leader(node, leader) selkie_node_leader_((node), (leader), sizeof *(leader))
SELKIE_API bool selkie_node_leader_(const selkie_node *node, struct selkie_node_leader *leader, size_t struct_size);

/* Returns how many members that are alive can lead, including this one. */
SELKIE_API uint32_t selkie_node_leader_candidates(const selkie_node *node);

/* Returns how many voters this node knows, including itself and those that are suspect or have failed. The quorum has to be
 * more than half of this number, and the node logs a warning while it is not. */
SELKIE_API uint32_t selkie_node_leader_voters(const selkie_node *node);

/* Makes all future terms higher than `term`. A leader whose term is not higher steps down, and a new election follows within
 * seconds. Call it on any member if the voters have lost their snapshots while their wall clocks were wrong, with the highest
 * term that your database has seen. It cannot be undone. INVALID: `term` is above SELKIE_NODE_RAISED_TERM_MAX. LEAVING. */
SELKIE_API int selkie_node_raise_term(selkie_node *node, uint64_t term) SELKIE_CHECK;

#ifdef __cplusplus
}
#endif
#endif
