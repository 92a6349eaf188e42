/* How the leader changes the voter set, by joint consensus (P36.54, P36.55). Each arrow is a new version, and waits
 * until the previous version is committed:
 *
 *     elected --> current list, in our term --> current and next list --> the next list as the current one
 *                                                       ^                              |
 *                                                       +-- the voters have changed ---+
 */
#ifndef SELKIE_NODE_LEADER_RECONFIGURE_H
#define SELKIE_NODE_LEADER_RECONFIGURE_H

#include "selkie/node.h"

struct election;

/* Of the latest version. Only valid while this node leads. */
struct reconfiguration {
    bool is_committed;
    bool has_checked_quorum;
    uint64_t began_at;
};

/* This node has been elected. */
void reconfigure_take_over(selkie_node *node, struct election *election);

/* Call it before each round of Renews: takes the next step, if there is one. */
void reconfigure_step(selkie_node *node, struct election *election);

/* Returns true while rounds should follow each other quickly, to commit a version. */
bool reconfigure_is_urgent(const selkie_node *node, const struct election *election);

#endif
