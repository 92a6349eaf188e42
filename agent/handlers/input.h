/* The input of a handler: its environment variables and its standard input. */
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

/* `for_serf` selects Serf's format. */
struct details details_make(const struct agent *agent, const struct occurrence *occurrence, bool for_serf);

/* For Serf: adds another member with the same event type. */
void details_add_member(struct details *details, const struct selkie_node_member *member);

void details_free(struct details *details);

#endif
