/* Elections as the program sees them: the functions that read them, and the notifications. */
#ifndef SELKIE_NODE_LEADER_VIEW_H
#define SELKIE_NODE_LEADER_VIEW_H

#include "selkie/node.h"

struct election;

/* Tells the host if the leader has changed. Returns false if nothing has changed. */
bool view_deliver(selkie_node *node, struct election *election);

#endif
