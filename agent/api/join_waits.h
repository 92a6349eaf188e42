/* Requests that wait until the agent knows its cluster, because a partial answer would pass for the truth. */
#ifndef SELKIE_AGENT_API_JOIN_WAITS_H
#define SELKIE_AGENT_API_JOIN_WAITS_H

#include "agent/http/server.h"

struct agent;

typedef void join_wait_ready(struct agent *agent, struct http_request *request);

/* Calls `ready` once the catalog is neither joining nor arriving, or after 20 s. Responds with an error instead if the
 * agent has not joined by then or is revoked before, if too many requests wait, or if the agent stops. */
void join_wait(struct agent *agent, struct http_request *request, join_wait_ready *ready);

void join_waits_stop(struct agent *agent);

#endif
