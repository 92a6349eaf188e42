/* `selkie run --leader`: runs a command only while this member holds the lease of an election.
 *
 *                      the agent grants a lease              the term ends, the lease runs low, or a signal
 *     --> WAITING -----------------------------> RUNNING ---------------------------------------------> STOPPING
 *            ^                                      | the command exits by itself                        |     |
 *            |                                      +----------------------------> exit <-- after a signal     |
 *            +------------------------------------------ the command and its descendants are gone -------------+
 *
 * The supervisor needs nothing from the agent to stop the command: it has its own deadline, which only an answer of the
 * agent extends. agent/elections/elections.h describes the requests. */
#ifndef SELKIE_COMMANDS_LEADER_COMMAND_H
#define SELKIE_COMMANDS_LEADER_COMMAND_H

#include "commands/client.h"

/* The words of the arguments are the command. Returns the exit status. */
int leader_command_run(const struct client_options *options, const char *election, const struct arguments *arguments,
                       struct error *error);

#endif
