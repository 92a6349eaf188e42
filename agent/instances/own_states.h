/* The drains and the status of TTL checks, which outlast a restart in these fields of the file of registrations:
 *
 *     "owns_drains": true,
 *     "client_drains": [null, "api:81"],
 *     "states": {"operator web-1": {"drain": "REASON", "checks": {"service:web-1": "passing"}},
 *                "setting web-1": "web:80", "client api:81": {"drain": ""}}
 *
 * A key in "states" is a kind and an ID. The kinds "operator" and "client" say whose instance it is, and a drain never
 * passes from one to the other. "tags" is for the service that `selkie tags` has added. "setting" marks a drained
 * instance of the settings. Without that mark, a removed setting would look like a registration that has not returned
 * yet.
 *
 * The node's snapshot has a copy of the drains in member data. "client_drains" says which of them belong to clients.
 *
 * Compatibility with earlier versions:
 *
 *     - Version 0.4 has some drains only in the snapshot. These are taken over unless the file has "owns_drains".
 *     - After a downgrade, "owns_drains" must go. The null in "client_drains" makes 0.4 rewrite the file without it.
 *     - Only 0.4 writes "drain_in_snapshot": true. Such a drain counts only if the snapshot still has it, because
 *       version 0.3 may have run since then, and ended the drain there. */
#ifndef SELKIE_AGENT_INSTANCES_OWN_STATES_H
#define SELKIE_AGENT_INSTANCES_OWN_STATES_H

#include "agent/instances/own_table.h"

enum { OWN_STATES_HELD_MS = 3600 * 1000 /* as long as the node remembers a drain */ };

/* Holds the states of a file until their instances return. Call it while the table is empty. `contents` may be NULL. */
void own_states_restore(struct own_table *table, const json_t *contents);

/* Ends the drains of instances that the settings no longer have. Call it once, when the stored registrations have
 * returned: one of them may have taken such a drain over. */
void own_states_drop_removed_settings(struct own_table *table);

/* Call it OWN_STATES_HELD_MS after the start: containers reuse addresses. Inactive registrations keep their states. */
void own_states_expire(struct own_table *table);

/* Returns the text of the three fields, which the caller frees. */
char *own_states_format(const struct own_table *table);

/* Returns the status of the TTL checks by ID, which the caller frees. */
json_t *own_states_describe_checks(const struct own_instance *instance);

/* ---- For the table ---- */

/* Gives a row that replaces none its state of the previous run. The state is held until own_states_release. */
void own_states_resume(struct own_table *table, struct own_instance *instance);
void own_states_release(struct own_table *table, const struct own_instance *instance);

/* Gives a row the drain and the TTL statuses of the instance whose place it takes. */
void own_states_take_over(struct own_instance *instance, const struct own_instance *former);

/* Holds the same for an inactive row, until the instance returns. */
void own_states_hold(struct own_table *table, const struct own_instance *instance, const struct own_instance *former);

/* Updates `state_text`, and with it `is_unsaved`. */
void own_states_update(struct own_table *table, struct own_instance *instance);

#endif
