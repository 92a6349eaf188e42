/* Scheduling: which handler receives which event next.
 *
 * Each handler receives one event at a time, but several queries at once; queries wait while 16 programs are running.
 * The event that ends a duty (duties.h) waits only for the run that began the duty, so it can run beside another event.
 * With --serf-handlers, only one program runs at a time, and all handlers receive events in their global order. */
#ifndef SELKIE_AGENT_HANDLERS_ORDER_H
#define SELKIE_AGENT_HANDLERS_ORDER_H

#include "agent/handlers/duties.h"
#include "agent/handlers/run.h"

struct agent;

struct handler {
    struct handler *next;
    char *text;            /* the value of --on */
    struct queue queue;    /* delivered one at a time */
    struct queue queries;  /* delivered concurrently */
    const struct run *run; /* the run that is handling the head of `queue` */
    unsigned runs;         /* including the runs for queries */
    unsigned stops;        /* the runs that end a duty */
    bool is_active;        /* false: removed from the settings, or not yet given the members */
    struct duty *duties;
    uint64_t dropped;   /* since the last warning */
    uint64_t warned_ms; /* the time of that warning */
};

/* Removes an event that ends a duty of this handler and can be delivered now. Returns NULL if there is none. */
struct waiting *order_take_stop(const struct agent *agent, struct handler *handler);

/* Returns the queue with the oldest event that can be delivered now, and its handler. Returns NULL if there is none. */
struct queue *order_next(struct agent *agent, struct handler **its_handler);

/* Removes the events for the next run from a queue that order_next returned. For Serf, these are all member events of
 * the same type, up to the next event of another type. */
struct waiting *order_take(const struct agent *agent, struct queue *queue);

#endif
