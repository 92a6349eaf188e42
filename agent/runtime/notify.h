/* Delivers cluster events to handlers and monitors. */
#ifndef SELKIE_AGENT_RUNTIME_NOTIFY_H
#define SELKIE_AGENT_RUNTIME_NOTIFY_H

#include "agent/events/event.h"
#include "base/list.h"
#include "selkie/uv.h"

struct agent;

/* Returns the number of handlers that match the event. */
unsigned notify_event(struct agent *agent, const struct agent_event *event);

/* Logs a custom event or a query, with its sender. */
void notify_log_custom(const struct agent *agent, const struct agent_event *event);

/* From now on, logs and delivers the events that follow from the changes of the catalog (events/roster.h). */
void notify_start(struct agent *agent);

/* Ends that, and delivers the custom events that are held. */
void notify_stop(struct agent *agent);

/* Delivers the present members, their instances and the leaders to a new handler. `host` is the agent. */
void notify_replay(void *host, agent_event_cb *deliver, void *context);

/* The tags or services of this member may have changed. */
void notify_own_data(struct agent *agent);

/* ---- Custom events ----
 *
 * With --replay, old events arrive right after the join, often before the names and tags of their senders. Such an event
 * is held for a moment, and so are those after it, to keep their order. */

/* Starts zeroed. */
struct custom_events {
    struct list held;
    uv_timer_t *timer;       /* NULL while no event is held */
    uint64_t replay_ends_ms; /* in loop time; 0: no event of another member has arrived yet */
};

void custom_events_receive(struct agent *agent, const struct selkie_node_event *event);

#endif
