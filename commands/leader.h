/* What other commands share with `selkie leader`. */
#ifndef SELKIE_COMMANDS_LEADER_H
#define SELKIE_COMMANDS_LEADER_H

#include "commands/client.h"

/* Returns false if this member led an election in `before`, an earlier response to GET /v1/elections, and its work may
 * have outlived that term. */
bool leader_check_all_stopped(const struct client_options *options, const json_t *before, struct error *error);

#endif
