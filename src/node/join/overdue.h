/* The review of what changes with time alone. It forgets disposable members (members/forgetting.h), removes
 * replaced members (members/duplicate_names.h), and lets the entries of the snapshot expire (P33.14). */
#ifndef SELKIE_NODE_JOIN_OVERDUE_H
#define SELKIE_NODE_JOIN_OVERDUE_H

#include "selkie/node.h"

/* Runs the first review, if the snapshot has members. */
void overdue_init(selkie_node *node);

/* Handles DEADLINE_OVERDUE. */
void overdue_run(selkie_node *node);

#endif
