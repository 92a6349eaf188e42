/* The services of this member: those of --service, and the service that its tags describe. The node keeps their states;
 * this module keeps the reasons for failures. */
#ifndef SELKIE_AGENT_SERVICES_H
#define SELKIE_AGENT_SERVICES_H

#include "agent/settings/options.h"

struct agent;

/* Makes the node offer the services of `after` instead of `before`. Set the tags afterwards, which also notifies
 * handlers of the services. An error can leave a partial change: undo it by calling again with the arguments
 * swapped. */
bool services_change(struct agent *agent, const struct agent_options *before, const struct agent_options *after,
                     struct error *error);

/* Publishes the result of a health check to all members. `reason` explains a failure; NULL means passing. */
void services_report(struct agent *agent, const char *name, bool is_passing, const char *reason);

/* Drains or undrains a service of this member. The state is gossiped to all members, and survives a restart. */
bool services_drain(struct agent *agent, const char *name, bool is_draining, struct error *error);

/* Returns why a service of this member fails, or NULL if it passes. */
const char *services_reason(const struct agent *agent, const char *name);

#endif
