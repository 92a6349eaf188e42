/* The prologue and the epilogue of every public call that changes a node. */
#ifndef SELKIE_NODE_CALL_H
#define SELKIE_NODE_CALL_H

#include "selkie/node.h"

/* Reads the clock, and detects a pause of this process. Returns the node. */
selkie_node *call_begin(selkie_node *node);

/* In the outermost call, delivers what is queued for the host and rearms its timer. If a callback has freed the node,
 * it is gone afterwards. Returns `result`. */
int call_end(selkie_node *node, int result);

#endif
