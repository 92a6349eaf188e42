/* A simulated agent: the product's table, catalog and DNS responder, with simulated timers and files. It stands in for
 * the code that drives them with libuv. */
#ifndef DISCOVERY_SWARM_AGENT_H
#define DISCOVERY_SWARM_AGENT_H

#include "state.h"

void agent_on_start(struct process *process);
void agent_on_stop(struct process *process);
void agent_on_change(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member);
bool agent_on_entry(struct process *process, const struct selkie_kv_entry *entry);

void agent_reload_credential(struct process *process, const char *rights);

/* Retries what is pending, and saves the catalog, if their time has come. */
void agent_run_timers(struct process *process);

/* Returns NULL if the table has no row for the slot. The row may be inactive. */
struct own_instance *agent_find_row(const struct process *process, unsigned slot);

/* These change the table and commit it. */
enum service_result agent_register(struct process *process, unsigned slot, unsigned variant);
enum service_result agent_deregister(struct process *process, unsigned slot);
enum service_result agent_drain(struct process *process, unsigned slot, bool is_drained);
enum service_result agent_report_check(struct process *process, unsigned slot, enum check_status status);

/* Writes the registrations if the table asks for it, and then acknowledges the changes so far. */
void agent_store_changes(struct process *process);

#endif
