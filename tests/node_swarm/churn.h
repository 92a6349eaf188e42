/* With --churn, names do not belong to machines, as with containers: members restart, replace each other, and reuse or
 * swap addresses. These histories are aimed at the invariants of check_peers.h. All others apply too. */
#ifndef NODE_SWARM_CHURN_H
#define NODE_SWARM_CHURN_H

#include "plan.h"

#define CHURN_DAY_US SELKIE_S(24 * 3600)

/* Gives a plan spare machines, and takes its stores and its random faults away. */
void churn_adapt_plan(struct plan *plan);

/* Runs all phases. */
void churn_run(struct world *world);

#endif
