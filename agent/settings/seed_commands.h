/* Programs that print hosts to join: `--join 'exec:./list-hosts --region eu'`. The node knows such a seed by a one-word
 * name, such as find:exec-1a2b3c4d, which is derived from the command. */
#ifndef SELKIE_AGENT_SETTINGS_SEED_COMMANDS_H
#define SELKIE_AGENT_SETTINGS_SEED_COMMANDS_H

#include "cli/error.h"

enum { SEED_COMMANDS_SIZE = 4096, SEED_COMMAND_NAME_SIZE = sizeof "find:exec-1a2b3c4d" };

struct seed_commands {
    char texts[SEED_COMMANDS_SIZE]; /* see base/text_list.h */
};

/* Returns the command of `exec:COMMAND`, or NULL for other seeds. */
const char *seed_command_of(const char *text);

/* Adds a command, and writes its name for the node. */
bool seed_commands_add(struct seed_commands *commands, const char *command, char name[SEED_COMMAND_NAME_SIZE],
                       struct error *error);

/* Returns the command with this name, or NULL. */
const char *seed_commands_find(const struct seed_commands *commands, const char *name);

/* Rejects seeds that would run a command. Only the agent's own settings may do that: otherwise anyone with access to
 * its socket could run programs as the agent's user. */
bool seed_commands_refuse(const char *hosts, struct error *error);

/* Returns true if a seed or a line of the log has the node's name for a command. */
bool seed_commands_are_named_in(const char *text);

/* The following return a copy, which the caller frees. `seed` is the text that the node has for a seed of any kind. */

/* A seed or a line of the log, with `exec:PROGRAM` in place of the node's name for the command. The program's arguments
 * are left out. */
char *seed_commands_explain(const struct seed_commands *commands, const char *text);

/* The node's error for a seed, without any of the program's arguments. It can quote the program's output, so it is
 * only for the control socket. */
char *seed_commands_redact_error(const struct seed_commands *commands, const char *seed, const char *error);

/* A seed with all arguments of its program: only for the control socket. */
char *seed_commands_as_given(const struct seed_commands *commands, const char *seed);

#endif
