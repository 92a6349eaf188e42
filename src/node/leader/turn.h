/* When a follower may stand for a vacancy. Candidates take turns in an order that all of them compute alike, so that votes
 * are rarely split. Safety does not depend on anything here. */
#ifndef SELKIE_NODE_LEADER_TURN_H
#define SELKIE_NODE_LEADER_TURN_H

#include "selkie/node.h"

struct turn {
    uint64_t joined_at;      /* when this node first met another member; NEVER: it has not */
    uint64_t eligible_since; /* NEVER: it cannot lead */
    uint64_t vacant_since;   /* NEVER: there is no vacancy, or this node is not ready for it */
};

void turn_init(selkie_node *node);

/* Follows the engine. */
void turn_notify(selkie_node *node, const struct selkie_notification *notification);

/* This node has become able to lead, or has got an address. */
void turn_restart(selkie_node *node);

/* There is no vacancy for this node. The next one starts the order from its beginning. */
void turn_cancel(selkie_node *node);

/* Notes that there is a vacancy, and returns whether this node has waited long enough to stand. */
bool turn_has_come(selkie_node *node);

#endif
