/* Changing the address, as if this node had left and another one with its name and tags had joined. */
#ifndef SELKIE_NODE_JOIN_MOVE_H
#define SELKIE_NODE_JOIN_MOVE_H

#include "selkie/node.h"

struct move {
    uint64_t notifies_until; /* see move_notify_suspects */
};

/* Changes the engine's identity, unless the address is the current one. Errors are those of selkie_node_move. */
int move_to(selkie_node *node, struct selkie_inet identity);

/* For a while after a move, tells each suspect member that we suspect it, so that it can refute that. Returns false if
 * nothing was sent.
 *
 * A node that was cut off suspects the other members. If it returns at its old address, they suspect it too, and both
 * sides exchange and refute their suspicions. At a new address nobody suspects the node, so the node has to start that
 * exchange itself. */
bool move_notify_suspects(selkie_node *node);

#endif
