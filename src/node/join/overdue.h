/* The review that forgets disposable members once their time has passed: see members/forgetting.h. It is not in that
 * module, because it also considers the snapshot and the wait for absent members. */
#ifndef SELKIE_NODE_JOIN_OVERDUE_H
#define SELKIE_NODE_JOIN_OVERDUE_H

#include "selkie/node.h"

/* Handles DEADLINE_DISPOSABLE. */
void overdue_run(selkie_node *node);

#endif
