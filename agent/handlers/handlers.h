/* Event handlers: programs that the agent runs on events (--on).
 *
 * Each handler receives one event at a time, and queries beside them. With --serf-handlers, the events that Serf has
 * take Serf's form: only one of those runs at a time, in event order. All other events are native. */
#ifndef SELKIE_AGENT_HANDLERS_HANDLERS_H
#define SELKIE_AGENT_HANDLERS_HANDLERS_H

#include "agent/base/context.h"
#include "agent/events/event.h"
#include "agent/kv/store.h"
#include "base/list.h"

#include <uv.h>

/* For metrics. */
struct handler_counts {
    uint64_t failed;  /* runs that failed, timed out or could not start */
    uint64_t dropped; /* events and queries that were dropped because a queue was full */
};

/* Set the fields up to `host`, and leave the rest zero. */
struct handlers {
    const struct agent_context *context;
    struct kv_store *store;
    struct catalog *const *catalog; /* it is created later */
    void (*replay)(void *host, agent_event_cb *deliver,
                   void *context); /* delivers the present state to a new handler */
    void *host;

    struct handler_counts counts;
    struct list list;        /* in the order of the settings */
    struct list kv_handlers; /* kv_handlers.h */
    struct list runs;
    unsigned running, running_for_serf;
    uint64_t event_count; /* the number of events so far */
    uv_timer_t starter;   /* defers starting programs until simultaneous events are queued */
    uv_signal_t reaper;
    bool has_begun, has_stopped;
    /* A run that starts or stops the leader's work has failed. */
    void (*duty_failed)(void *elections, const struct agent_event *event, const char *program);
    void *elections;
};

/* Applies the configured handlers, at startup and after each reload. New handlers receive the present members. Missing
 * programs are logged. */
void handlers_use_settings(struct handlers *handlers);

/* Returns the timeout of a handler's program, except for queries; 0: none. */
uint64_t handlers_timeout_ms(const struct handlers *handlers, bool for_serf);

/* Queues the event for the matching handlers. Returns their number. */
unsigned handlers_run(struct handlers *handlers, const struct agent_event *event);

/* Returns true while the leader's work of this election may be running: a handler has started it, and has not finished
 * stopping it. */
bool handlers_have_duty(const struct handlers *handlers, const char *election);

/* The term is ending, or has ended: aborts the runs that are still starting the leader's work. */
void handlers_abort_start(const struct handlers *handlers, const char *election);

/* The agent is stopping: starts no more programs, and stops those that are running. */
void handlers_stop(struct handlers *handlers);

#endif
