/* What a handler is told: variables of its environment, and text on its standard input. */
#ifndef SELKIE_AGENT_HANDLERS_INPUT_H
#define SELKIE_AGENT_HANDLERS_INPUT_H

#include "agent/events/event.h"
#include "agent/programs/environment.h"

#include <stdbool.h>

struct agent;

struct details {
    struct environment environment;
    char *input;
    size_t input_size;
};

/* `for_serf`: as Serf tells it. */
struct details details_make(const struct agent *agent, const struct occurrence *occurrence, bool for_serf);

/* For Serf: the same happened to another member. */
void details_add_member(struct details *details, const struct selkie_node_member *member);

void details_free(struct details *details);

#endif
