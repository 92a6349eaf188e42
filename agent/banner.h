/* The startup banner: the address of the agent, the command with which another agent joins it, and its URLs. */
#ifndef SELKIE_AGENT_BANNER_H
#define SELKIE_AGENT_BANNER_H

#include "agent/runtime/agent_state.h"

/* Logs the address and, if the log format is text, prints the banner to standard output. */
void banner_print(const struct agent *agent);

#endif
