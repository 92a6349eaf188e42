/* The faults that a run can have. faults.c has one function for each kind. */
#ifndef NODE_SWARM_FAULTS_H
#define NODE_SWARM_FAULTS_H

#include "plan.h"

enum { FAULT_KIND_COUNT = 29 };

const char *fault_name(unsigned kind);

/* Returns how many times more often than others a kind is chosen. */
unsigned fault_weight(const struct plan *plan, unsigned kind);

/* Schedules the faults of the plan. They overlap, and have all ended soon after plan.faults_until_us. */
void faults_start(struct world *world);

/* Returns true if the last fault has ended, and every machine that is not lost runs a process. */
bool faults_have_ended(struct world *world);

/* Starts another process on a machine whose process has ended: at once, or after a while. */
void faults_schedule_restart(struct world *world, struct machine *machine);

/* Returns true if one more process may end, because there are numbers left for its successor. */
bool faults_can_end_process(const struct world *world);

#endif
