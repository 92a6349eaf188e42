/* When an instance of a client socket cannot exist beside another instance of the same member. */
#ifndef SELKIE_AGENT_SERVICES_CONFLICT_H
#define SELKIE_AGENT_SERVICES_CONFLICT_H

#include "agent/settings/options.h"

/* Returns NULL if the two can coexist. `other` has port 0 if it is the service in the tags. */
const char *conflict_reason(const struct election_settings *elections, const struct instance_id *client,
                            const struct instance_id *other);

/* Describes a conflict that exists, and returns false. */
bool conflict_refuse(const struct election_settings *elections, const struct instance_id *client,
                     const struct instance_id *other, struct error *error);

#endif
