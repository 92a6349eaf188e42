/* The page for a browser that may not load the web UI, because the agent has no token. */
#ifndef SELKIE_AGENT_HTTP_REFUSAL_PAGE_H
#define SELKIE_AGENT_HTTP_REFUSAL_PAGE_H

#include "agent/http/server.h"

/* Responds with status 403. `reason` is HTML, and must be a constant: after DNS rebinding, another site can read the
 * page, so it says nothing about this agent. */
void refusal_page_send(struct http_request *request, const char *reason);

#endif
