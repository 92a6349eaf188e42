/* Handlers: programs that the agent runs when something happens (--on).
 *
 * Each handler has a queue of its own, and is told one occurrence after the other. Queries do not wait for that. With
 * --serf-handlers one program runs at a time, in the order of what happened, as in Serf. */
#ifndef SELKIE_AGENT_HANDLERS_HANDLERS_H
#define SELKIE_AGENT_HANDLERS_HANDLERS_H

#include "agent/events/event.h"
#include "agent/events/roster.h"

#include <uv.h>

struct agent;
struct handler;
struct run;

/* For metrics. */
struct handler_counts {
    uint64_t failed;  /* runs: programs that failed, took too long or could not start */
    uint64_t dropped; /* events and queries that a handler was not told, because too much waited */
};

struct handlers {
    struct handler_counts counts;
    struct roster roster;  /* the members as they were told */
    struct handler *first; /* in the order of the settings */
    struct run *runs;
    unsigned running;
    uint64_t occurrences; /* how many there were */
    uv_timer_t starter;   /* starts programs when all that happens at this moment is known */
    uv_timer_t reaper;
    bool has_begun, has_stopped;
};

/* Use the handlers of the settings: when the agent starts, and after each change. New ones are told of the members that
 * are there. The log names programs that are missing. */
void handlers_use_settings(struct agent *agent);

/* Run the handlers for this. Returns how many there are. */
unsigned handlers_run(struct agent *agent, const struct occurrence *occurrence);

/* Returns true while a handler is being told which member leads, or waits for that. */
bool handlers_hear_of_leader(const struct handlers *handlers);

/* The agent ends: start no more, and end those that run. */
void handlers_stop(struct agent *agent);

#endif
