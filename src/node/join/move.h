/* Going on at another address, as if this node had left and another one with its name and tags had joined. */
#ifndef SELKIE_NODE_JOIN_MOVE_H
#define SELKIE_NODE_JOIN_MOVE_H

#include "selkie/node.h"

/* See selkie_node_move. */
int move_to(selkie_node *node, struct selkie_inet identity);

#endif
