/* Changing the address, as if this node had left and another one with its name and tags had joined. */
#ifndef SELKIE_NODE_JOIN_MOVE_H
#define SELKIE_NODE_JOIN_MOVE_H

#include "selkie/node.h"

struct move {
    uint64_t notifies_until; /* see move_notify_suspects */
};

/* Changes the engine's identity, unless the address is the current one. Errors are those of selkie_node_move. */
int move_to(selkie_node *node, struct selkie_inet identity);

/* For a while after a move, sends each suspect the suspicion, so that it can refute it. Returns false if nothing was
 * sent.
 *
 * A node that was cut off suspects the other members. If it returns at its old address they suspect it too, so both
 * sides exchange and refute their suspicions. At a new address nobody suspects it, so it has to start that exchange. */
bool move_notify_suspects(selkie_node *node);

#endif
