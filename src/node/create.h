/* Destroys a node. selkie_node_free calls this once no call of the node is on the stack. */
#ifndef SELKIE_NODE_CREATE_H
#define SELKIE_NODE_CREATE_H

#include "selkie/node.h"

void node_destroy(selkie_node *node);

#endif
