/* The end of a node: its beginning is selkie_node_new. */
#ifndef SELKIE_NODE_CREATE_H
#define SELKIE_NODE_CREATE_H

#include "selkie/node.h"

void node_destroy(selkie_node *node);

#endif
