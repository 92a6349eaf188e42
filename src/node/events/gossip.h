/* Gossip of events: they travel as broadcasts of the engine, and each node forwards new events immediately.
 *
 * The engine keeps the broadcasts that it still has to send in its *backlog*, each under a key that we supply. A
 * *round* sends the backlog in packets of its own. A *marker* is a special event that measures how fast gossip spreads
 * (propagation.h). */
#ifndef SELKIE_NODE_EVENTS_GOSSIP_H
#define SELKIE_NODE_EVENTS_GOSSIP_H

#include "selkie/node.h"

/* The engine's handler for broadcasts. */
const struct selkie_broadcasts *event_gossip_handler(struct selkie_broadcasts *handler, selkie_node *node);

/* Timer: runs one gossip round. */
void event_gossip_run(selkie_node *node);

/* Stops gossiping an event. */
void event_gossip_withdraw(selkie_node *node, uint64_t id, size_t size);

#endif
