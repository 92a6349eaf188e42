/* Turns a command line that the operator wrote, such as `./update-proxy --fast`, into the arguments of a program. */
#ifndef SELKIE_AGENT_PROGRAMS_INVOCATION_H
#define SELKIE_AGENT_PROGRAMS_INVOCATION_H

#include "cli/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* What to tell the author of a command line that has_shell_syntax. */
#define SHELL_SYNTAX_ADVICE                                                                                            \
    "it runs without a shell, so |, &&, ; and > are only arguments: write sh -c '...', or put the argument in quotes"

enum { ARGUMENTS_MAX = 63 };

struct invocation {
    char *name;                     /* for the log and other members: the program, without any secret */
    char *words[ARGUMENTS_MAX + 2]; /* the program and its arguments; end with NULL */
    char *text;                     /* the storage of `words` */
    bool uses_shell;
    bool has_shell_syntax; /* an unquoted operator such as | or >, which without a shell is only another argument */
};

/* Validates the quotes and the number of arguments of a program that runs without a shell. */
bool invocation_validate(const char *program, struct error *error);

/* Programs written for Serf run in a shell, as in Serf. The shell only parses what the operator wrote, never data from
 * other members. */
struct invocation invocation_make(const char *program, bool for_serf);

/* Takes a list of 1 to ARGUMENTS_MAX + 1 strings as they are. */
struct invocation invocation_from_list(const json_t *words);

void invocation_free(struct invocation *invocation);

/* Copy what the program printed, with its arguments masked (base/redact.h). The caller frees the copy. */
char *invocation_redact(const struct invocation *invocation, const char *output);

/* Returns why the program cannot run, as a static string, or NULL. For a shell command, only a leading path is
 * checked. */
const char *invocation_check(const struct invocation *invocation);

/* Returns why the program did not start, as a static string. `error` is the libuv error. */
const char *invocation_error(const struct invocation *invocation, int error);

#endif
