/* Tells the handlers, and the clients that listen, what happens in the cluster. */
#ifndef SELKIE_AGENT_EVENTS_NOTIFY_H
#define SELKIE_AGENT_EVENTS_NOTIFY_H

#include "agent/agent_state.h"

/* Returns how many handlers there are for it. */
unsigned tell_occurrence(struct agent *agent, const struct occurrence *occurrence);

/* Tell what this change of a member means to those who know the members by name (events/roster.h). */
void tell_change(struct agent *agent, enum selkie_node_change change, const struct selkie_node_member *member);

/* The tags or services of this member may have changed. The first call, at the start of the agent, tells nobody. */
void tell_own_data(struct agent *agent);

#endif
