/* Which earlier status each TTL check of a new row gets. own_states.h has the format of the held states. */
#ifndef SELKIE_AGENT_INSTANCES_OWN_TTLS_H
#define SELKIE_AGENT_INSTANCES_OWN_TTLS_H

#include "agent/instances/own_table.h"

/* Returns the status of the TTL checks by ID, which the caller frees. */
json_t *own_ttls_describe(const struct own_instance *instance);

/* Gives a row the TTL statuses of a held state, and notes whether the machine has rebooted since. */
void own_ttls_take_held(const struct own_table *table, struct own_instance *instance, const json_t *state);

/* Gives a row the TTL statuses of the row that it replaces, by the same rules. */
void own_ttls_inherit(struct own_instance *instance, const struct own_instance *replaced);

/* Gives each TTL check with a given ID its latest held status, whichever instance had the check. */
void own_ttls_take_moved(const struct own_table *table, struct own_instance *instance);

#endif
