/* Access control for the API on --http, and the rules that --consul-api shares with it. */
#ifndef SELKIE_AGENT_HTTP_ACCESS_H
#define SELKIE_AGENT_HTTP_ACCESS_H

#include "agent/http/server.h"
#include "agent/http/token.h"

/* Returns true if the client is authorized. Otherwise it sends an error response, and returns false. A browser may load
 * the web UI without a token: that route sends the status 401 itself. */
bool access_authorize(const struct http_tokens *tokens, const struct http_listener *listeners, size_t count,
                      struct http_request *request);

/* Returns true if this address of --http serves the API and the web UI, and not only /metrics and /healthz. */
bool access_serves_api(const struct http_tokens *tokens, const struct selkie_inet *address);

/* Returns true if the agent has a token, and the client sent none that is valid. */
bool access_lacks_token(const struct http_tokens *tokens, const struct http_request *request);

/* Returns true if the client sent the token of --http-token. */
bool access_may_read_store(const struct http_tokens *tokens, const struct http_request *request);

/* Returns true if the request arrived at one of these listeners that has a loopback address. */
bool access_is_at_loopback(const struct http_listener *listeners, size_t count, const struct http_request *request);

/* Returns true if the Host header cannot be a name of the public DNS: it is missing, an IP address, localhost, or, unless
 * the request arrived at loopback, a name without a dot. */
bool access_has_local_host(const struct http_request *request, bool is_loopback);

/* Returns true if the Host header has exactly this name, with any port, and the client did not connect to a loopback
 * address. */
bool access_has_network_host(const struct http_request *request, const char *name);

/* Returns true if a browser sent the request for a page of another site. */
bool access_is_cross_site(const struct http_request *request);

#endif
