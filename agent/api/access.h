/* Who may read the API through --http. */
#ifndef SELKIE_AGENT_API_ACCESS_H
#define SELKIE_AGENT_API_ACCESS_H

#include "agent/agent_state.h"

/* Returns false after it answered that this client may not. */
bool visitor_may_read(const struct agent *agent, struct http_request *request);

#endif
