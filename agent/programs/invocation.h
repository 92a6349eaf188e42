/* How a program is started, from what the operator wrote: `./update-proxy --fast`. */
#ifndef SELKIE_AGENT_PROGRAMS_INVOCATION_H
#define SELKIE_AGENT_PROGRAMS_INVOCATION_H

#include <stdbool.h>
#include <stddef.h>

enum { ARGUMENTS_MOST = 63 };

struct invocation {
    char *name;                      /* for the log and other members: the program, without any secret */
    char *words[ARGUMENTS_MOST + 2]; /* the program and its arguments; end with NULL */
    char *text;                      /* that has the words */
    bool uses_shell;
};

/* Programs written for Serf get a shell, as Serf gives it. It sees only what the operator wrote, not what others sent. */
struct invocation invocation_make(const char *program, bool for_serf);
void invocation_free(struct invocation *invocation);

/* Copy what the program printed, with its arguments masked (base/redact.h). The caller frees the copy. */
char *invocation_redact(const struct invocation *invocation, const char *output);

/* Returns the number of arguments of a program. */
size_t invocation_argument_count(const char *program);

/* Returns why the program cannot run, a static text, or NULL. Of what a shell runs, only a path is checked. */
const char *invocation_complaint(const struct invocation *invocation);

/* Returns why it did not start, a static text. `error`: what libuv said. */
const char *invocation_error(const struct invocation *invocation, int error);

#endif
