/* The services of this member: those of --service, and the one that its tags describe. The node has their states; here
 * is why one fails. */
#ifndef SELKIE_AGENT_SERVICES_H
#define SELKIE_AGENT_SERVICES_H

#include "agent/settings/options.h"

struct agent;

/* Make the node offer the services of `after` instead of `before`. Set its tags afterwards: that also tells handlers of
 * the services. After an error some may have changed: call it again, the other way round. */
bool services_change(struct agent *agent, const struct agent_options *before, const struct agent_options *after,
                     struct error *error);

/* Tell all members what a check found. `reason`: why the service fails, for people; NULL if it passes. */
void services_report(struct agent *agent, const char *name, bool is_passing, const char *reason);

/* Take a service of this member out of use, or put it back. All members hear of it, and it stays so after a restart. */
bool services_drain(struct agent *agent, const char *name, bool is_draining, struct error *error);

/* Returns why a service of this member fails, or NULL if it passes. */
const char *services_reason(const struct agent *agent, const char *name);

#endif
