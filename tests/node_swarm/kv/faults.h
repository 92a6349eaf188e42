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
bool inject_failing_writes(const struct fault *fault);
bool inject_vm_restore(const struct fault *fault);
bool inject_write_burst(const struct fault *fault);
bool inject_full_stores(const struct fault *fault);

#endif
