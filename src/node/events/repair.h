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
 * Each Known has its sender's Lamport clock, and a random *salt* for its hashes, which the Want repeats. An Ask has
 * three further uses.
 *
 * A joining member asks for its base. The base in the answer is only a *guess* if the answering member is still
 * joining, or joined after the asker.
 *
 * A member whose clock may be behind asks before it publishes an event, and waits for the clock in the answer.
 * Otherwise members might ignore the event as too old. This is the *clock check*.
 *
 * A member asks the sender of an event for its *floor*: the Lamport time up to which the events of that sender are old
 * for the asker (senders.h).
 *
 * A *strict* node has a certificate and no shared key; trust_accepts_unsigned is true for all other nodes. node->peer
 * is the sender of the payload that is being handled if it came in a pairwise session, and otherwise NULL. */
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
