/* The invariants that compare an agent with what the operator did. README.md lists their exceptions.
 *
 *   no-false-emptiness  A successful answer never lacks a service that has passed for 30 s on a healthy member with a
 *                       working path to this agent. Without a store, only instances in member data count.
 *   hurts-only-itself   While one machine or one path stays broken, also across a restart of all, the other agents
 *                       accept changes. Within 30 s they serve the catalog, with exactly each other's instances and
 *                       impairments.
 *   catalog-converges   After the faults, the same holds for all agents, and they list no other member as live.
 *   instance-rights     An agent lists no instance that its member's credential does not allow, once the agent has
 *                       data that the member has signed with that credential. */
#ifndef DISCOVERY_SWARM_CHECK_TRUTH_H
#define DISCOVERY_SWARM_CHECK_TRUTH_H

#include "state.h"

/* Checks no-false-emptiness and instance-rights. */
void truth_check_process(struct process *process);

void truth_check_settled(struct world *world);

/* Returns true if no deadline is open. */
bool truth_check_breakage(struct world *world);

#endif
