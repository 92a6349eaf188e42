/* Starts an agent from its options. */
#ifndef SELKIE_AGENT_START_H
#define SELKIE_AGENT_START_H

#include "agent/agent_state.h"

/* Creates the node, opens the control socket, and joins. `host` has the callbacks of the node. */
bool start_agent(struct agent *agent, const struct selkie_host *host, struct error *error);

#endif
