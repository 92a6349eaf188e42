/* The entries of this member's instances in its member data, one per endpoint. For the publisher. */
#ifndef SELKIE_AGENT_INSTANCES_OWN_ENTRIES_H
#define SELKIE_AGENT_INSTANCES_OWN_ENTRIES_H

#include "agent/instances/own_table.h"

/* Which of the instances at an endpoint the entry stands for. */
enum entry_scope {
    SCOPE_ALL_OFFERED,      /* all offered instances */
    SCOPE_ALREADY_IN_ENTRY, /* those that it already stands for */
    SCOPE_NO_ENTRY          /* there is no entry */
};

bool own_entries_include(enum entry_scope scope, const struct own_instance *row);

/* Adds, changes or removes the entry at the endpoint of this row, and sets `is_in_member_data` of all rows there.
 * Returns 0, or an error of the node: SELKIE_NODE_E_TOO_LARGE if the entry does not fit. */
int own_entries_update(const struct own_table *table, const struct own_instance *row, enum entry_scope scope);

/* Describes such an error. */
void own_entries_explain(const struct own_table *table, const struct own_instance *row, int failed,
                         struct error *error);

#endif
