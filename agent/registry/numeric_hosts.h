/* Up to version 0.14, a check could name its host as 127.1 or 10.0.0.010, which the resolver took for an IPv4 address.
 * Such a host is now refused, but an upgrade must not withdraw an instance that was stored with it. */
#ifndef SELKIE_AGENT_REGISTRY_NUMERIC_HOSTS_H
#define SELKIE_AGENT_REGISTRY_NUMERIC_HOSTS_H

#include "agent/base/log.h"

#include <jansson.h>

/* Replaces each such host in the contents of a file of registrations with the address that the check has connected to
 * so far, and logs a warning. `contents` may be NULL. */
void numeric_hosts_upgrade(json_t *contents, const struct log *log);

#endif
