/* Asks for seeds that are gone, on behalf of the store (P39.29), which decides when. These requests come on top of the
 * retries of the join, and so cause no lookups and no log lines. */
#ifndef SELKIE_NODE_JOIN_LOST_SEEDS_H
#define SELKIE_NODE_JOIN_LOST_SEEDS_H

#include "selkie/node.h"

/* Handles DEADLINE_LOST_SEEDS: asks the next few missing targets. */
void lost_seeds_run(selkie_node *node);

#endif
