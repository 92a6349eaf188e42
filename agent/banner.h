/* The startup banner: the address of the agent, and the command with which another agent joins it. */
#ifndef SELKIE_AGENT_BANNER_H
#define SELKIE_AGENT_BANNER_H

#include "agent/runtime/agent_state.h"

/* Logs the address and, if the log format is text, prints the banner to standard output. */
void banner_print(const struct agent *agent);

/* Writes the value of --bind that has the same IP address as these settings, and a free port. Returns `bind`. */
const char *banner_free_port(const struct agent_options *options, char bind[ADDRESS_SIZE]);

#endif
