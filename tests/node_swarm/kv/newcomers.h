/* With --newcomers, machines without the store meet a cluster that has it: new members start behind a cut, and both
 * seeds are rebuilt at once. Each runs a start script, which writes a default if its read fails or finds nothing,
 * unless an agent would refuse that. All invariants apply, and these are added:
 *
 *   kv-no-default    No default replaces a value that the cluster had before. The new members that reach each other are
 *                    fewer than half of their other seeds, and rebuilt seeds are in no partition.
 *   kv-machine-loss  A confirmed write survives the loss of any one machine, also of a writer that is cut off. The
 *                    cluster has at least three machines. */
#ifndef NODE_SWARM_KV_NEWCOMERS_H
#define NODE_SWARM_KV_NEWCOMERS_H

#include "node_swarm/plan.h"

/* Gives a plan a store on each machine, and takes its random faults away. */
void newcomers_adapt_plan(struct plan *plan);

/* Runs all phases. `plan` is that of the world. */
void newcomers_run(struct world *world, struct plan *plan);

#endif
