/* The environment of a program that the agent starts. */
#ifndef SELKIE_AGENT_PROGRAMS_ENVIRONMENT_H
#define SELKIE_AGENT_PROGRAMS_ENVIRONMENT_H

#include "selkie/node.h"

#include <stddef.h>

struct environment {
    char **variables; /* ends with NULL */
    size_t count, capacity;
};

/* Returns the agent's environment, without its settings and systemd's variables. `socket` is the agent's socket, so
 * that `selkie members` in the program reaches this agent. */
struct environment environment_make(const char *socket);

/* The value is passed verbatim. */
void environment_put(struct environment *environment, const char *name, const char *value);

/* Adds the variables SELKIE_SERVICE_*, which health checks and service handlers get. `identity` has the ID or the host
 * name, which member data lacks, or is NULL. */
struct instance_id;
void environment_put_instance_as(struct environment *environment, const struct selkie_node_instance *instance,
                                 const struct instance_id *identity);

void environment_free(struct environment *environment);

#endif
