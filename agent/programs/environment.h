/* The environment of a program that the agent starts. */
#ifndef SELKIE_AGENT_PROGRAMS_ENVIRONMENT_H
#define SELKIE_AGENT_PROGRAMS_ENVIRONMENT_H

#include <stddef.h>

struct environment {
    char **variables; /* ends with NULL */
    size_t count, room;
};

/* Returns the agent's environment, without its settings and its link to systemd. `socket`: the agent's, so that
 * `selkie members` asks this agent. */
struct environment environment_make(const char *socket);

/* Whatever the value has, the program gets it as it is. */
void environment_put(struct environment *environment, const char *name, const char *value);

void environment_free(struct environment *environment);

#endif
