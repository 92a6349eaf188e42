/* Tells the new events of a sender whose clock is behind from old events (P42.22).
 *
 * A hostile member can drive clocks apart: whatever limit keeps it from exhausting them, it can move one member to where
 * another may not follow. So with credentials, our base and watermarks only say that an event may be old. Its sender
 * decides. It tells us its *floor*, the time above which its events are new to us, and our evictions raise that.
 *
 * We request a floor with an Ask. Until the answer arrives, an event that may predate our join is *held back*: it is in
 * the log with received_at 0, and is not delivered. A sender's `asked_at` is 0 before our first Ask, and NEVER once it
 * has answered. */
#ifndef SELKIE_NODE_EVENTS_SENDERS_H
#define SELKIE_NODE_EVENTS_SENDERS_H

#include "node/events/head.h"
#include "node/events/log.h"

enum { ASK_FLOOR = 2 }; /* a flag of Ask: the generation of the member that is asked, and our time, follow */

/* Is part of a member's slot. */
struct event_sender {
    uint64_t hash; /* of the identity and certified name whose floor this is */
    uint64_t floor;
    uint64_t asked_at; /* 0: we have not asked for the floor; NEVER: the sender has answered */
    uint64_t first_asked_at;
};

/* Returns true if this node asks for floors: it is strict, or its snapshot has put its base too high (P32.25). */
bool event_senders_are_asked(const selkie_node *node);

/* Returns true if an event is above the floor of its sender. Asks for a floor that we do not know. */
bool event_sender_confirms(selkie_node *node, const struct event_header *head);

/* Timer: asks the senders of the events that are held back. */
void event_senders_ask_again(selkie_node *node);

/* Handles a sender's answer to our Ask of that time, and releases its events that are held back. */
void event_sender_learn_floor(selkie_node *node, const struct selkie_inet *from, uint64_t floor, uint64_t asked_at);

/* Raises the floor of the sender of an event that leaves the log. */
void event_sender_note_eviction(selkie_node *node, const struct event *event);

/* Makes us ask again, because a stolen certificate may have raised the floor of a member with its name. */
void event_senders_forget_floors(selkie_node *node);

/* Returns our own floor for a member that has had none of our events from after `then`. */
uint64_t event_sender_own_floor(const selkie_node *node, uint64_t then);

#endif
