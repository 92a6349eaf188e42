/* Repair (anti-entropy): members fetch the events that gossip did not bring them.
 *
 *     A                       B
 *     |<-------- Ask ---------|   only if B needs the clock, or has a sign that it missed an event
 *     |-------- Known ------->|   otherwise once a second, while there are recent events: a short hash of each
 *     |<-------- Want --------|   the hashes that B lacks
 *     |------- Events ------->|
 *
 * Section 32 of docs/protocol/node.md has the payloads.
 *
 * Known also has its sender's clock. As the answer to an Ask it has a base for a joining member; that base is a *guess*
 * if the sender does not know the clock, or joined after the asker. An Ask may instead request a *floor*: the time up
 * to which the events of the asked member itself are old for the asker (senders.h). Each Known has a random *salt* for
 * its hashes, which the Want repeats. node->peer is the session's peer whose payload is being handled, or NULL.
 * trust_accepts_unsigned is false only for a strict node. */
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
