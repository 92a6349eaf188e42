/* Access control for the API on --http, and the rules that --consul-api shares with it. */
#ifndef SELKIE_AGENT_API_ACCESS_H
#define SELKIE_AGENT_API_ACCESS_H

#include "agent/agent_state.h"

/* Returns true if the client is authorized. Otherwise it sends an error response, and returns false. */
bool access_authorize(const struct agent *agent, struct http_request *request);

/* Returns true if the client sent the token of --http-token. */
bool access_may_read_store(const struct agent *agent, const struct http_request *request);

/* Returns true if the request arrived at one of these listeners that has a loopback address. */
bool access_is_at_loopback(const struct http_listener *listeners, size_t count, const struct http_request *request);

/* Returns true if the Host header is an IP address or localhost, with or without a port. */
bool access_has_address_as_host(const struct http_request *request);

/* Returns true if a browser sent the request for a page of another site. */
bool access_is_cross_site(const struct http_request *request);

#endif
