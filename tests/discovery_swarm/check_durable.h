/* nothing-undone  After a crash at any point, each instance is registered and drained as it was last acknowledged, or
 *                 as a later operation left it. A drained instance is published as draining from the start. This holds
 *                 whether the node's snapshot is older or newer than the file of registrations, or lost. */
#ifndef DISCOVERY_SWARM_CHECK_DURABLE_H
#define DISCOVERY_SWARM_CHECK_DURABLE_H

#include "state.h"

void durable_on_change(struct intent *intent);

/* An acknowledgement covers what the operator had done when the last write began. */
void durable_on_write(struct site *site);
void durable_on_acknowledged(struct site *site);

/* Also tells the oracle which of the unacknowledged operations have survived. */
void durable_check_start(struct process *process);

#endif
