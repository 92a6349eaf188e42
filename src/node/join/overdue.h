/* The review that forgets disposable members once their time has passed: see members/forgetting.h. It is not in that
 * module, because it also considers the snapshot and the wait for absent members. */
#ifndef SELKIE_NODE_JOIN_OVERDUE_H
#define SELKIE_NODE_JOIN_OVERDUE_H

#include "selkie/node.h"

/* Starts the reviews if the snapshot has a disposable member. Gossip may name it as down, and bring no data. */
void overdue_init(selkie_node *node);

/* Handles DEADLINE_DISPOSABLE. */
void overdue_run(selkie_node *node);

#endif
