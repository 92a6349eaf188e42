/* The invariants that compare an agent with what the operator did. README.md lists their exceptions.
 *
 *   no-false-emptiness  A successful answer never lacks a service that has passed for 30 s on a healthy member with a
 *                       working path to this agent. Without a store, only instances in member data count. An
 *                       instance that moves to another port begins anew.
 *   healthy-stay-in     Such a member is not unresponsive at this agent, whatever happens to other members and paths.
 *   hurts-only-itself   While one machine or one path stays broken, also across a restart of all, the other agents
 *                       accept changes. Within 30 s they serve the catalog, with exactly each other's instances and
 *                       impairments.
 *   catalog-converges   After the faults, the same holds for all agents, and they list no other member as live.
 *                       This also holds 30 s after instances have ended in a transition. A revoked agent then refuses
 *                       reads, and no other agent lists it as live. Without a store, the tag of a twin passes
 *                       exactly if that twin does.
 *                       It also holds within a minute if all machines shut down gracefully, and only some return,
 *                       beside new ones. At least two machines must run then.
 *   twins-have-records  If two instances of a healthy member share an endpoint, it has published a record for each.
 *                       If their entry passes, it lacks the tag of a twin that does not.
 *   instance-rights     An agent lists no instance that its member's credential does not allow, once the agent has
 *                       data that the member has signed with that credential. */
#ifndef DISCOVERY_SWARM_CHECK_TRUTH_H
#define DISCOVERY_SWARM_CHECK_TRUTH_H

#include "state.h"

bool truth_is_healthy(const struct process *process);

/* Returns true if the owner is healthy, and neither process nor their path has had a fault since that time. */
bool truth_has_working_path(const struct process *reader, const struct process *owner, uint64_t since_us);

/* Checks no-false-emptiness, healthy-stay-in, twins-have-records and instance-rights. */
void truth_check_process(struct process *process);

/* Checks healthy-stay-in. A false suspicion is often too short for the samples, so call it after each change. */
void truth_check_rotation(struct process *reader);

void truth_check_settled(struct world *world);

/* Runs until catalog-converges holds. Unlike run_recovery, it does not expect all machines to run with all rights. */
void truth_await_catalogs(struct world *world, uint64_t within_us);

/* Returns true if no deadline is open. */
bool truth_check_breakage(struct world *world);

#endif
