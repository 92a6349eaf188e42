/* Scheduling: which handler receives which event next.
 *
 * Each handler receives one event at a time, but several queries at once; queries wait while 16 programs are running.
 * With --serf-handlers, only one program runs at a time, and all handlers receive events in their global order. */
#ifndef SELKIE_AGENT_HANDLERS_ORDER_H
#define SELKIE_AGENT_HANDLERS_ORDER_H

#include "agent/handlers/run.h"

struct agent;

struct handler {
    struct handler *next;
    char *text;            /* the value of --on */
    struct queue queue;    /* delivered one at a time */
    struct queue queries;  /* delivered concurrently */
    const struct run *run; /* the run that is handling the head of `queue` */
    unsigned runs;         /* including the runs for queries */
    bool is_active;        /* false: removed from the settings, or not yet given the members */
    bool leads;            /* its last leader event may have said that this member leads */
    uint64_t dropped;      /* since the last warning */
    uint64_t warned_ms;    /* the time of that warning */
};

/* Returns true if a leader event is running or queued for this handler. */
bool order_has_leader_event(const struct handler *handler);

/* Returns the queue with the oldest event that can be delivered now, and its handler. Returns NULL if there is none. */
struct queue *order_next(struct agent *agent, struct handler **its_handler);

/* Removes the events for the next run from a queue that order_next returned. For Serf, these are all member events of
 * the same type, up to the next event of another type. */
struct waiting *order_take(const struct agent *agent, struct queue *queue);

#endif
