/* The send queue: events that this node has accepted but not yet published. An event gets its Lamport time only when it
 * is published, so it can wait here for any length of time without looking old to the other members.
 *
 * The queue also paces publishing. Members learn of each other's events only after a propagation delay, so all of them
 * may start a burst at once. Each member therefore begins with its share of a budget, and speeds up interval by
 * interval. What they publish before they notice each other then fits into the reserve of the event log. */
#ifndef SELKIE_NODE_EVENTS_QUEUE_H
#define SELKIE_NODE_EVENTS_QUEUE_H

#include "base/list.h"
#include "selkie/node.h"

#define EVENT_PACING_INTERVAL SELKIE_MS(100)

/* An event before it has a head. */
struct event_draft {
    uint8_t kind;
    uint64_t ends_at; /* as in struct event */
    const void *text; /* name, zero, payload */
    size_t text_size;
    size_t size; /* with the head */
};

struct event_queue {
    struct list list;
    uint32_t count;
    size_t bytes; /* that these events will take in the log */

    uint64_t interval_start;
    size_t spent, spent_before; /* of the budget, in this interval and in the previous one */
};

/* Appends a copy. Returns false if there is no memory. */
bool event_queue_push(selkie_node *node, const struct event_draft *draft);

/* Returns the oldest event, which is valid until it is popped, or NULL. */
const struct event_draft *event_queue_peek(const struct event_queue *queue);

void event_queue_pop(selkie_node *node);

/* Charges an event of this size to the budget. Returns false if it has to wait for the next interval. */
bool event_queue_spend_budget(selkie_node *node, size_t size);

void event_queue_free(selkie_node *node);

#endif
