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

#include "agent/elections/elections.h"
#include "commands/client.h"

struct stop_options {
    int signal;          /* 0: SIGTERM */
    uint64_t timeout_us; /* from that signal until SIGKILL. 0: only the lease limits it */
};

/* Accepts "SIGINT" and "INT", in any case. */
bool leader_command_parse_signal(const char *text, int *number, struct error *error);

/* The words of the arguments are the command. Returns the exit status. */
int leader_command_run(const struct client_options *options, const char *election, struct stop_options stop,
                       const struct arguments *arguments, struct error *error);

#endif
