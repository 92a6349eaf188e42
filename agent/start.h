/* Starts an agent from its options. */
#ifndef SELKIE_AGENT_START_H
#define SELKIE_AGENT_START_H

#include "agent/runtime/agent_state.h"

/* Creates the node, opens the control socket, and joins. `host` has the callbacks of the node. */
bool start_agent(struct agent *agent, const struct selkie_host *host, struct error *error);

/* The first part of start_agent: creates the node at `bind`, and decides whether the settings are valid. `selkie
 * validate` calls this, too, without running the loop, so it must not send, write or start anything. */
bool start_member(struct agent *agent, const struct selkie_host *host, const char *bind, struct error *error);

/* The step of start_agent that sets up the empty table of own instances, and reads their file. */
void start_services(struct agent *agent);

#endif
