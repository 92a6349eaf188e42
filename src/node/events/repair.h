/* Repair (anti-entropy): members fetch the events that gossip did not bring them.
 *
 *     A                       B
 *     |<-------- Ask ---------|   only if B needs the clock, or has a sign that it missed an event
 *     |-------- Known ------->|   otherwise once a second, while there are recent events: a short hash of each
 *     |<-------- Want --------|   the hashes that B lacks
 *     |------- Events ------->|
 *
 * Section 32 of docs/protocol/node.md has the payloads. */
#ifndef SELKIE_NODE_EVENTS_REPAIR_H
#define SELKIE_NODE_EVENTS_REPAIR_H

#include "selkie/node.h"

/* Timer: joining, clock checks, pulls and periodic rounds. */
void event_repair_run(selkie_node *node);

/* Handlers of payloads: see transport/payloads.h. */
void event_repair_receive_known(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                                size_t size);
void event_repair_receive_want(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                               size_t size);
void event_repair_receive_events(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                                 size_t size);
void event_repair_receive_ask(selkie_node *node, const struct selkie_inet *from, const unsigned char *bytes,
                              size_t size);

#endif
