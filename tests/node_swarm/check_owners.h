/* The invariants of ownership.
 *
 *   owners-agree  Processes with the same list of live members name the same owners, in the same order, for each key
 *                 and each job.
 *   owners-jobs   A job has an owner if and only if an agent with a weight is live, and the owner is an agent. */
#ifndef NODE_SWARM_CHECK_OWNERS_H
#define NODE_SWARM_CHECK_OWNERS_H

#include "basics.h"

/* Checks one key and one job, drawn at random, at all processes. */
void owners_check(struct world *world);

#endif
