/* Tells why a program cannot be executed, without executing it. */
#ifndef SELKIE_AGENT_SUPERVISOR_EXECUTABLE_H
#define SELKIE_AGENT_SUPERVISOR_EXECUTABLE_H

#include "cli/error.h"

/* Returns 0 if the program is an executable file, or else an errno. Searches PATH as execvp does. */
int executable_find(const char *program);

/* Returns why the #! line of an executable file cannot work, as a static string, or NULL. */
const char *executable_check_interpreter(const char *program);

/* ---- Commands that were written for a shell ---- */

/* Fails if the first word of a command cannot work without a shell, on any machine: `cd` or an assignment. */
bool shell_syntax_check(const char *program, struct error *error);

/* Returns advice to append to the error for a program that cannot be executed, or "". */
const char *shell_syntax_advice(const char *program);

#endif
