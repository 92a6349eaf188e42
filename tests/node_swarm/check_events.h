/* The invariants of events. An event is identified by its name, which is a number that counts up across the cluster.
 *
 *   event-intact     What arrives was accepted by a sender, and is unchanged.
 *   event-once       No process gets an event twice.
 *   event-delivered  An event of a sender that stays alive reaches the sender itself, and each process that stays
 *                    connected: the two list each other as live when the event is sent, and neither is told that the
 *                    other failed, left or restarted before the event has arrived. As section 32 of
 *                    docs/protocol/node.md requires, neither is paused or cut off for more than 10 of the next 20 s.
 *                    Its signer stays valid. */
#ifndef NODE_SWARM_CHECK_EVENTS_H
#define NODE_SWARM_CHECK_EVENTS_H

#include "node_swarm/credentials/operator.h"

struct event {
    struct process *sender;
    struct signer signer;
    uint32_t size;
    uint64_t sent_us;
    uint32_t isolated_us[MACHINES_MAX]; /* for how long each machine was paused or cut off since then */
    bool is_refused;                    /* the call returned an error */
    uint64_t outstanding;               /* the set of processes that still have to get it */
    uint64_t receivers;                 /* the set of processes that got it */
};

struct event_history {
    struct event *items; /* number n is at index n - 1 */
    size_t count, capacity;
    uint64_t bytes;
    size_t of_intruders; /* their events and queries are small, and have no items */
};

/* Surround a call that sends, because the sender gets the event during the call. Returns the number. */
uint32_t events_before_send(struct process *sender, uint32_t size);
void events_after_send(struct process *sender, uint32_t number, int error);

void events_on_event(struct process *receiver, const struct selkie_node_event *event);
void events_on_change(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member);
void events_on_end(struct process *process);

/* Credentials are about to end (operator_retires). */
void events_on_retirement(struct world *world);

/* Notes which processes were paused or cut off, by a sample that stands for `duration_us`. */
void events_sample_isolation(struct world *world, uint64_t duration_us);

void events_check_settled(struct world *world);

#endif
