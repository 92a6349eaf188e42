/* Where a redirect leads an HTTP check. A service must not be able to send the agent, and the secrets in the check's
 * headers, to another server. So a redirect can change only the path and the query. */
#ifndef SELKIE_AGENT_CHECKS_REDIRECT_H
#define SELKIE_AGENT_CHECKS_REDIRECT_H

#include "agent/checks/target.h"

/* Returns the path and query for the next request of a resolved target; the caller frees the text. Returns NULL unless
 * the response redirects to the same scheme, and to the host and port of the URL or of the Host header. */
char *redirect_path(const struct target *target, unsigned status, const char *location);

/* Returns the port if a plain HTTP check is sent to HTTPS on the host of its URL, and otherwise 0. */
uint16_t redirect_tls_port(const struct target *target, unsigned status, const char *location);

#endif
