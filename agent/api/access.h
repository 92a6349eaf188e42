/* Access control for the API on --http. */
#ifndef SELKIE_AGENT_API_ACCESS_H
#define SELKIE_AGENT_API_ACCESS_H

#include "agent/agent_state.h"

/* Returns true if the client is authorized. Otherwise it sends an error response, and returns false. */
bool access_authorize(const struct agent *agent, struct http_request *request);

/* Returns true if the client sent the token of --http-token. */
bool access_may_read_store(const struct agent *agent, const struct http_request *request);

#endif
