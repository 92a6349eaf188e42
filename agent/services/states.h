/* The state of own instances that outlasts a restart, and that the node's snapshot cannot hold:
 *
 *     {"operator web-1": {"drain": "REASON", "checks": {"service:web-1": "passing"}}}
 *
 * A key is "operator" or "client", for the kind of socket, and the ID.
 *
 * A field such as "setting web-1": "web:80" says that a drained instance is from the settings, and gives its endpoint.
 * The next start can then tell a removed setting from a wrapper that has not returned yet.
 *
 * Only version 0.4 writes "drain_in_snapshot": true. Such a drain lasts only if the node's snapshot still has it,
 * because 0.3 may have ended the drain without changing this object. */
#ifndef SELKIE_AGENT_SERVICES_STATES_H
#define SELKIE_AGENT_SERVICES_STATES_H

#include "cli/json.h"
#include "selkie/node.h"

struct agent;
struct instance_id;

/* Takes ownership of the object, which may be NULL. Call it before the agent has instances. */
void states_restore(struct agent *agent, json_t *states);

/* Call it for each drain of a client socket, before the agent has instances. Returns false, and drops the drain, if it
 * lasts only with the snapshot and `is_in_snapshot` is false. */
bool states_confirm_client_drain(struct agent *agent, const struct instance_id *id, bool is_in_snapshot);

/* Returns false if the snapshot has no such drain. The only instance of a service is also stored by name. */
bool states_forget_drain_in_node(selkie_node *node, const struct instance_id *id);

/* Ends the drains of instances that the settings no longer have. Call it once, when the agent has the instances and
 * tags of its settings, and no registrations yet. */
void states_drop_removed_settings(struct agent *agent);

/* Returns the text of the current object, which the caller frees, or NULL if it is empty. */
char *states_describe(struct agent *agent, bool marks_settings);

#endif
