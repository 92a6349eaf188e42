/* The part of `selkie validate` that checks the addresses that the agent listens on. */
#ifndef SELKIE_AGENT_VALIDATE_PORTS_H
#define SELKIE_AGENT_VALIDATE_PORTS_H

#include "agent/settings/options.h"

/* Checks that this user may listen on the addresses of --bind, --http and --dns, and that they do not collide. A port
 * may be in use, because a running agent holds it. `member` has the IP address of --bind, with any port. */
bool validate_ports(const struct agent_options *options, struct selkie_inet member, struct error *error);

#endif
