/* Distinguishes new events from old ones when their sender's clock is behind ours (P42.22).
 *
 * Our base can be above a sender's clock: our snapshot was ahead, or we joined on the other side of a partition. On a
 * *strict* node, which has a certificate and no shared key, a hostile member can also push our clock so far ahead that
 * other members refuse to adopt it. So a low time only means that an event may be old. We ask the event's sender for
 * its *floor*: the Lamport time up to which its events are old for us. The sender thereby *confirms* that its events
 * above the floor are new. Whenever we evict one of its signed events, we raise the floor to that event.
 *
 * We request a floor with an Ask. Until the answer arrives, an event that may predate our join is *held back*: it is in
 * the log with received_at 0, and is not delivered. Names that end in `_at` or `_us` are microseconds of the host's
 * clock, not Lamport times. */
#ifndef SELKIE_NODE_EVENTS_SENDERS_H
#define SELKIE_NODE_EVENTS_SENDERS_H

#include "node/events/head.h"
#include "node/events/log.h"

enum { ASK_FLOOR = 2 }; /* a flag of Ask: the receiver's generation and a token follow */

/* Values of event_sender.asked_at that are not times. */
#define FLOOR_NOT_ASKED 0
#define FLOOR_ANSWERED NEVER

/* What we know about the floor of one member. It is stored in the member's slot. */
struct event_sender {
    uint64_t hash; /* of the identity and certified name whose floor this is */
    uint64_t floor;
    uint64_t asked_at; /* when we last asked for the floor, or FLOOR_NOT_ASKED or FLOOR_ANSWERED */
    uint64_t first_asked_at;
};

/* Returns true if the event's sender has told us its floor, and the event is above it. If the floor is still missing,
 * asks for it. */
bool event_sender_confirms(selkie_node *node, const struct event_header *head);

/* Timer: asks the senders of the events that are held back. */
void event_senders_ask_again(selkie_node *node);

/* Stores the floor with which a sender has answered our Ask, and releases its held-back events above that floor. */
void event_sender_learn_floor(selkie_node *node, const struct selkie_inet *from, uint64_t floor, uint64_t echoed_at);

/* Raises the floor of the sender of an event that leaves the log. */
void event_sender_note_eviction(selkie_node *node, const struct event *event);

/* Forgets all floors, so that we ask for them again. A thief of a certificate may have raised the floor of the member
 * with that name. */
void event_senders_forget_floors(selkie_node *node);

/* Returns the floor that we tell an asker for which events count as new after `then`: the Lamport time of the last
 * event that we had published by then, or of our last evicted event if that is higher. */
uint64_t event_sender_own_floor(const selkie_node *node, uint64_t then);

#endif
