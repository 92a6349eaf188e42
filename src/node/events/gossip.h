/* How events travel: as broadcasts of the engine, which a node passes on at once. */
#ifndef SELKIE_NODE_EVENTS_GOSSIP_H
#define SELKIE_NODE_EVENTS_GOSSIP_H

#include "selkie/node.h"

/* The engine's handler for broadcasts. */
const struct selkie_broadcasts *event_gossip_handler(struct selkie_broadcasts *handler, selkie_node *node);

/* The deadline: pass events on. */
void event_gossip_run(selkie_node *node);

#endif
