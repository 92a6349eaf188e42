/* Where a redirect leads an HTTP check. A service must not be able to send the agent, and the secrets in the check's
 * headers, to another machine. This file only reads the URL, and dial_redirect decides whether its host is the same
 * machine. */
#ifndef SELKIE_AGENT_CHECKS_REDIRECT_H
#define SELKIE_AGENT_CHECKS_REDIRECT_H

#include "agent/checks/target.h"

/* Returns false for statuses such as 300 and 304, which clients do not follow. */
bool is_redirect_status(unsigned status);

/* Returns true if the location is an HTTP or HTTPS URL with a valid host and port. */
bool redirect_names_server(const struct target *target, const char *location);

/* Returns the path and query for the next request of a resolved target; the caller frees the text. Returns NULL unless
 * the response redirects to the same scheme, and to the host and port of the URL or of the Host header. */
char *redirect_path(const struct target *target, unsigned status, const char *location);

/* For a redirect that redirect_path has refused. Sets *next to the target with the scheme, host and port of the
 * location, and returns the path as redirect_path does. Returns NULL if the location is no HTTP or HTTPS URL, or would
 * have the check's headers sent without the TLS that they had. */
char *redirect_to_other_origin(const struct target *target, unsigned status, const char *location, struct target *next);

#endif
