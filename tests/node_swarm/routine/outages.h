/* Short outages in a settled cluster. One machine is cut off or paused for up to a second, while the workload runs and
 * the members keep changing their data. During the outage and after it:
 *
 *   outage-members  No process considers a member failed.
 *   outage-tenures  No tenure changes.
 *   outage-lease    Each leader keeps its term, and more of its lease than `selkie run --leader` needs. */
#ifndef NODE_SWARM_ROUTINE_OUTAGES_H
#define NODE_SWARM_ROUTINE_OUTAGES_H

#include "node_swarm/plan.h"

/* Runs a few outages, one after the other. `plan` is that of the world. */
void outages_run(struct world *world, struct plan *plan);

#endif
