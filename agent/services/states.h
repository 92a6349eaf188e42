/* The state of own instances that outlasts a restart, and that the node's snapshot cannot hold:
 *
 *     {"operator web-1": {"drain": "REASON", "checks": {"service:web-1": "passing"}}}
 *
 * A key is "operator" or "client", for the kind of socket, and the ID.
 *
 * Version 0.3 can end a drain without changing this object. So a drain with "drain_in_snapshot": true lasts only if the
 * node's snapshot still has it. */
#ifndef SELKIE_AGENT_SERVICES_STATES_H
#define SELKIE_AGENT_SERVICES_STATES_H

#include "cli/json.h"

struct agent;
struct instance_id;

/* Takes ownership of the object, which may be NULL. Call it before the agent has instances. */
void states_restore(struct agent *agent, json_t *states);

/* Call it for each drain of a client socket, before the agent has instances. Returns false, and drops the drain, if it
 * lasts only with the snapshot and `is_in_snapshot` is false. */
bool states_confirm_client_drain(struct agent *agent, const struct instance_id *id, bool is_in_snapshot);

/* Returns the text of the current object, which the caller frees, or NULL if it is empty. */
char *states_describe(struct agent *agent);

#endif
