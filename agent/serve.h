/* The sockets that the agent listens on: the control socket, --http, --consul-api and --dns. */
#ifndef SELKIE_AGENT_SERVE_H
#define SELKIE_AGENT_SERVE_H

#include "agent/runtime/agent_state.h"

bool serve(struct agent *agent, struct error *error);

/* Stops accepting requests. Requests already received still get their responses. */
void serve_stop(struct agent *agent);

/* The part of serve_stop that removes the files of sockets: for an agent that exits at once. */
void serve_remove_sockets(struct agent *agent);

/* The parts of `serve` that connect the Consul-compatible API, which the fuzzer uses without listeners. */
struct http_request;
void serve_start_consul(struct agent *agent);
void serve_consul_request(void *agent, struct http_request *request);

#endif
