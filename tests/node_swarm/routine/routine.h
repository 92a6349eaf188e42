/* With --routine, a seed has what happens to a cluster every day, instead of large faults that overlap: first short
 * outages (outages.h), and then a scale-down (scale_down.h). Neither may do any harm. All other invariants apply too. */
#ifndef NODE_SWARM_ROUTINE_ROUTINE_H
#define NODE_SWARM_ROUTINE_ROUTINE_H

#include "node_swarm/plan.h"

/* Gives a plan the default timeouts, the delays of a LAN, stores with enough space, and no faults or intruders. */
void routine_adapt_plan(struct plan *plan);

/* Runs all phases. `plan` is that of the world. */
void routine_run(struct world *world, struct plan *plan);

#endif
