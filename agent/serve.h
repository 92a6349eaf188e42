/* The sockets that the agent listens on: the control socket, --http, --consul-api and --dns. */
#ifndef SELKIE_AGENT_SERVE_H
#define SELKIE_AGENT_SERVE_H

#include "agent/agent_state.h"

bool serve(struct agent *agent, struct error *error);

/* Installs the tokens of a reload, and aborts the requests that the previous access rules have admitted. Call it before
 * `options` replace those of the agent. */
void serve_change_access(struct agent *agent, const struct agent_options *options, const struct http_tokens *tokens);

/* Stops accepting requests. Requests already received still get their responses. */
void serve_stop(struct agent *agent);

/* The part of serve_stop that also removes files: for an agent that exits at once. */
void serve_close_client_sockets(struct agent *agent);

#endif
