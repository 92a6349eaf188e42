/* Pacing: limits how many segments all outboxes together send per interval. Otherwise messages would fill the buffers
 * of the kernel and the network, which the engine's probes need too. */
#ifndef SELKIE_NODE_MESSAGES_PACER_H
#define SELKIE_NODE_MESSAGES_PACER_H

#include "selkie/node.h"

#define PACING_US SELKIE_MS(1)

/* Returns true if a segment may be sent now. Otherwise sets the timer for the next interval. */
bool pacer_allows(selkie_node *node);

/* Like pacer_allows, and counts the segment. */
bool pacer_consume(selkie_node *node);

#endif
