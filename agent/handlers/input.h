/* The input of a handler: its environment variables and its standard input. */
#ifndef SELKIE_AGENT_HANDLERS_INPUT_H
#define SELKIE_AGENT_HANDLERS_INPUT_H

#include "agent/base/context.h"
#include "agent/events/event.h"
#include "agent/programs/environment.h"

#include <stdbool.h>

struct handler_input {
    struct environment environment;
    char *input;
    size_t input_size;
};

/* `for_serf` selects Serf's format. */
struct handler_input handler_input_make(const struct agent_context *context, const struct agent_event *event,
                                        bool for_serf);

/* Adds SELKIE_SELF_NAME and SELKIE_SELF_ADDRESS. */
void handler_input_put_self(struct environment *environment, const struct agent_context *context);

/* For Serf: adds another member with the same event type. */
void handler_input_add_member(struct handler_input *input, const struct selkie_node_member *member);

void handler_input_free(struct handler_input *input);

#endif
