/* `selkie register -- COMMAND`: keeps an instance registered while a command runs.
 *
 * The registration is attached to a connection, so the agent removes it at once however the wrapper ends. The command
 * does not depend on the agent: it starts and keeps running without one. */
#ifndef SELKIE_AGENT_CLIENT_REGISTERED_COMMAND_H
#define SELKIE_AGENT_CLIENT_REGISTERED_COMMAND_H

#include "agent/client/client.h"
#include "agent/registry/definition.h"

/* Runs the words after `--`, and returns the exit status. */
int registered_command_run(const struct client_options *options, const struct definition *definition,
                           uint64_t drain_delay_us, const struct arguments *arguments, struct error *error);

#endif
