/* Graceful leave. */
#ifndef SELKIE_AGENT_RUNTIME_LEAVE_H
#define SELKIE_AGENT_RUNTIME_LEAVE_H

#include <stdbool.h>

struct agent;

/* Leaves the cluster, and then stops the agent. */
void agent_leave(struct agent *agent);

/* Announces the leave now, if the agent is only waiting for that. Returns false if it is not. */
bool agent_skip_leave_delay(struct agent *agent);

#endif
