/* Delivers custom events to handlers and monitors.
 *
 * With --replay, old events arrive right after the join, often before the names and tags of their senders. Such an event
 * is held for a moment, and so are those after it, to keep their order. */
#ifndef SELKIE_AGENT_EVENTS_CUSTOM_EVENTS_H
#define SELKIE_AGENT_EVENTS_CUSTOM_EVENTS_H

#include "selkie/uv.h"

struct agent;
struct held_event;

/* Starts zeroed. */
struct custom_events {
    struct held_event *first, *last;
    uv_timer_t *timer;       /* NULL while no event is held */
    uint64_t replay_ends_ms; /* in loop time; 0: no event of another member has arrived yet */
};

void custom_events_receive(struct agent *agent, const struct selkie_node_event *event);

/* Delivers all held events, because the agent is about to stop. */
void custom_events_flush(struct agent *agent);

#endif
