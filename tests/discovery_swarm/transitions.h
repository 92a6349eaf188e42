/* With --transitions, three *transitions* replace the breakage. In each, one machine of the settled cluster loses
 * something, instances end on all machines, and the machine gets back what it has lost. The catalogs have to match the
 * oracle both during the loss and after it. */
#ifndef DISCOVERY_SWARM_TRANSITIONS_H
#define DISCOVERY_SWARM_TRANSITIONS_H

#include "node_swarm/plan.h"

enum loss {
    LOSS_NONE,
    LOSS_OF_STORE,      /* by a restart with `kv off`. The others need credentials */
    LOSS_OF_STORE_READ, /* by a reload */
    LOSS_OF_PAY,        /* the right to that service, by a reload */
    LOSS_OF_CREDENTIAL  /* by a revocation */
};

void transitions_adapt_plan(struct plan *plan);

/* Returns false if the cluster allows no transition. */
bool transitions_run(struct world *world);

#endif
