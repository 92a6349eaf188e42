/* The timers of a node: its own, and those of the engine. */
#ifndef SELKIE_NODE_DEADLINES_H
#define SELKIE_NODE_DEADLINES_H

#include "selkie/node.h"

/* Returns when the next timer is due, or NEVER. */
uint64_t deadlines_next(const selkie_node *node);

/* If a timer is long overdue, this process was paused: logs that, and notifies the engine and the modules. */
void deadlines_detect_pause(selkie_node *node);

/* Runs all timers that are due. A deadline is cleared before its handler is called. */
void deadlines_run(selkie_node *node);

#endif
