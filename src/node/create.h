/* Creates a node from its options, connects it to its engine, and destroys it. */
#ifndef SELKIE_NODE_CREATE_H
#define SELKIE_NODE_CREATE_H

#include "selkie/node.h"

/* selkie_node_free calls this once no call of the node is on the stack. */
void node_destroy(selkie_node *node);

#endif
