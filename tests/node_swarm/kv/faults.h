/* The faults that concern only the store, for the table in ../faults.c. They return false if not possible now. */
#ifndef NODE_SWARM_KV_FAULTS_H
#define NODE_SWARM_KV_FAULTS_H

#include "node_swarm/faults.h"

bool inject_long_absence(const struct fault *fault);
bool inject_long_partition(const struct fault *fault);
bool inject_lost_file(const struct fault *fault);
bool inject_truncated_file(const struct fault *fault);
bool inject_damaged_file(const struct fault *fault);
bool inject_stale_file(const struct fault *fault);
bool inject_cloned_file(const struct fault *fault);
bool inject_foreign_file(const struct fault *fault);
bool inject_merged_file(const struct fault *fault);
bool inject_missed_rotation(const struct fault *fault);
bool inject_power_cut(const struct fault *fault);
bool inject_failing_writes(const struct fault *fault);
bool inject_vm_restore(const struct fault *fault);
bool inject_write_burst(const struct fault *fault);
bool inject_sole_copy(const struct fault *fault);
bool inject_full_stores(const struct fault *fault);

/* Gives the victim, which runs no process, the file of another cluster. */
void kv_faults_install_foreign_file(const struct fault *fault);

/* A wait of this process has succeeded, which is the moment for a power cut. */
void kv_faults_on_confirmed(struct process *process);

#endif
