/* Keeps the indexes and lists of the table (own_table.h) in step with its rows. For the table and its publisher. */
#ifndef SELKIE_AGENT_INSTANCES_OWN_INDEX_H
#define SELKIE_AGENT_INSTANCES_OWN_INDEX_H

#include "agent/instances/own_table.h"

/* Puts a row directly after the row that it replaces, or at the end if that is NULL. */
void own_index_add(struct own_table *table, struct own_instance *row, struct own_instance *replaced);
void own_index_remove(struct own_table *table, struct own_instance *row);

/* Call them before and after a row gets other checks. */
void own_index_remove_checks(struct own_table *table, struct own_instance *row);
void own_index_add_checks(struct own_table *table, struct own_instance *row);

/* Makes the next commit visit the row, and publish it. */
void own_index_mark_stale(struct own_table *table, struct own_instance *row);

/* Includes own_index_mark_stale. */
void own_index_set_lifecycle(struct own_table *table, struct own_instance *row, enum own_lifecycle lifecycle);

void own_index_set_pending(struct own_table *table, struct own_instance *row, bool is_pending);

/* Returns the row that a new row replaces, or NULL. */
struct own_instance *own_index_predecessor(const struct own_instance *row);

/* All rows that have the same key as this row, which is among them. */
#define OWN_PEERS_EACH(each, row, index) OWN_LINKS_EACH (each, own_index_first_peer(row, index), own_link_itself)
const struct own_link *own_index_first_peer(const struct own_instance *row, enum own_index index);

/* The rows that have changed since the last commit, in the order of their first change. */
#define OWN_CHANGED_EACH(each, table) LIST_EACH (each, &(table)->changed, struct own_instance, changed_link)

#endif
