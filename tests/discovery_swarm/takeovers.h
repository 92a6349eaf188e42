/* Which instances of the service `api`, which is in Consul's format, an agent has seen another take over from. This
 * follows the changes of instances, and never asks the catalog what it keeps. */
#ifndef DISCOVERY_SWARM_TAKEOVERS_H
#define DISCOVERY_SWARM_TAKEOVERS_H

#include "state.h"

void takeovers_follow(struct process *reader, const struct catalog_change *change);

/* Returns true if another instance has begun to pass, or has changed while it passed, while the reader listed this one
 * as passing, on a member that has not been alive since. */
bool takeovers_was_seen_replaced(const struct process *reader, const struct catalog_instance *instance);

/* The same, but the successor may also have come before a restarted reader listed the machine's instance. */
bool takeovers_may_have_replaced(const struct process *reader, unsigned machine, enum service service);

#endif
