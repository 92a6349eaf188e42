/* Completes the arguments of a command, also with names from the local agent. cli/completion.h has the interface to the
 * shells. */
#ifndef SELKIE_COMMANDS_COMPLETE_H
#define SELKIE_COMMANDS_COMPLETE_H

#include "cli/command.h"

/* Takes arguments for which completion_is_requested is true. Returns the exit status. */
int complete_command(const struct command *command, const struct setting_groups *settings, int argc, char **argv);

#endif
