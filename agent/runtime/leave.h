/* Graceful leave. */
#ifndef SELKIE_AGENT_RUNTIME_LEAVE_H
#define SELKIE_AGENT_RUNTIME_LEAVE_H

struct agent;

/* Leaves the cluster, and then stops the agent. */
void agent_leave(struct agent *agent);

#endif
