/* Delivers cluster events to handlers and monitors. */
#ifndef SELKIE_AGENT_EVENTS_NOTIFY_H
#define SELKIE_AGENT_EVENTS_NOTIFY_H

#include "agent/agent_state.h"

/* Returns the number of handlers that match the event. */
unsigned notify_event(struct agent *agent, const struct agent_event *event);

/* Logs and delivers the events that follow from this membership change (events/roster.h). */
void notify_change(struct agent *agent, enum selkie_node_change change, const struct selkie_node_member *member);

/* The tags or services of this member may have changed. The first call, at startup, delivers nothing. */
void notify_own_data(struct agent *agent);

#endif
