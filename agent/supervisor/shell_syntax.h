/* Recognizes commands that were written for a shell, such as the parts of a crontab line. */
#ifndef SELKIE_AGENT_SUPERVISOR_SHELL_SYNTAX_H
#define SELKIE_AGENT_SUPERVISOR_SHELL_SYNTAX_H

#include "cli/error.h"

/* Fails if the first word of a command cannot work without a shell, on any machine: `cd` or an assignment. */
bool shell_syntax_check(const char *program, struct error *error);

/* Returns advice to append to the error for a program that cannot be executed, or "". */
const char *shell_syntax_advice(const char *program);

#endif
