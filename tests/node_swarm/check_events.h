/* The invariants of events. An event is identified by its name, which is a number that counts up across the cluster.
 *
 *   event-intact     What arrives was accepted by a sender, and is unchanged.
 *   event-once       No process gets an event twice.
 *   event-delivered  An event of a sender that stays alive reaches the sender itself, and each process that stays
 *                    connected: the two list each other as live when the event is sent, and neither is told that the
 *                    other failed, left or restarted before the event has arrived. */
#ifndef NODE_SWARM_CHECK_EVENTS_H
#define NODE_SWARM_CHECK_EVENTS_H

#include "basics.h"

struct event {
    struct process *sender;
    uint32_t size;
    bool is_refused;      /* the call returned an error */
    uint64_t outstanding; /* the set of processes that still have to get it */
    uint64_t receivers;   /* the set of processes that got it */
};

struct event_history {
    struct event *items; /* number n is at index n - 1 */
    size_t count, capacity;
    uint64_t bytes;
};

/* Surround a call that sends, because the sender gets the event during the call. Returns the number. */
uint32_t events_before_send(struct process *sender, uint32_t size);
void events_after_send(struct process *sender, uint32_t number, int error);

void events_on_event(struct process *receiver, const struct selkie_node_event *event);
void events_on_change(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member);
void events_on_end(struct process *process);

void events_check_settled(struct world *world);

#endif
