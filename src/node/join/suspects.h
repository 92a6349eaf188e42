/* Suspects after a move.
 *
 * A host that was cut off suspects the others. If it returns at its old address, they suspect it as well, and each side
 * tells the other one, which refutes that. At a new address nobody suspects it. So it tells the suspects by itself. */
#ifndef SELKIE_NODE_JOIN_SUSPECTS_H
#define SELKIE_NODE_JOIN_SUSPECTS_H

#include "selkie/node.h"

/* This node moved: tell them for a while. */
void suspects_begin(selkie_node *node);

/* Tells all suspects that they are. Returns false if there are none, or the while is over. */
bool suspects_tell(selkie_node *node);

#endif
