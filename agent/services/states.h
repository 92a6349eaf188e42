/* The state of own instances that outlasts a restart, and that the node's snapshot cannot hold:
 *
 *     {"operator web-1": {"drain": "REASON", "checks": {"service:web-1": "passing"}}}
 *
 * A key is "operator" or "client", for the kind of socket, and the ID. */
#ifndef SELKIE_AGENT_SERVICES_STATES_H
#define SELKIE_AGENT_SERVICES_STATES_H

#include "cli/json.h"

struct agent;

/* Takes ownership of the object, which may be NULL. Call it before the agent has instances. */
void states_restore(struct agent *agent, json_t *states);

/* Returns the current object, which the caller frees. */
json_t *states_describe(const struct agent *agent);

#endif
