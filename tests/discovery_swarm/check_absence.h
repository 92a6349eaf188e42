/* The invariants about members that an agent cannot hear. Unless they say otherwise, their preconditions use only what
 * the operator did, and they judge the answers of DNS and the Consul API. README.md lists their exceptions.
 *
 *   crashed-are-out          A single machine crashes in a cluster that has had no other fault for 20 s. After 3.5 s,
 *                            it is unresponsive or failed in each catalog. readers-agree checks that its instances
 *                            are then left out, unless they are needed.
 *   strict-is-never-kept     No agent offers a strict instance of a member that its node has reported as failed. Nor
 *                            does it keep an instance in Consul's format without its record.
 *   dead-leave               A member that has been dead for 30 s is not offered, while the agent reaches a passing
 *                            instance of that service and has had no trouble of its own for a minute. Nor is a
 *                            visitor of the past.
 *   nothing-returns          Once a healthy member that keeps running has seen a drain, a deregistration or a leave, no
 *                            agent that starts later and reaches only such members offers that instance.
 *   cut-empties-nothing      Two or more members are cut off at once. For 14 minutes, no agent with a store that had a
 *                            service of theirs, not strict, denies it, however often it is restarted or killed.
 *   time-ends-no-cut         If the cut leaves an agent alone, that goes on for 12 hours, except for the services of
 *                            members with forget-after.
 *   restart-changes-nothing  35 s after the last start or fault, an agent that reaches most members refuses nothing,
 *                            and offers the same instances as a neighbour that kept running.
 *
 * The first three apply in all phases. The others apply in episodes, where agents keep their files. The last three do
 * not expect an agent to offer a member that it has forgotten; check_forgetting.h says when it may and must do that. */
#ifndef DISCOVERY_SWARM_CHECK_ABSENCE_H
#define DISCOVERY_SWARM_CHECK_ABSENCE_H

#include "state.h"

#define ABSENCE_SPREAD_US SELKIE_S(3)  /* until a change has reached the members with a working path */
#define ABSENCE_STORED_US SELKIE_S(15) /* until it is also in their files, which are written every 10 s */
#define ABSENCE_CUT_US MINUTES(14)     /* after 15 minutes, only an agent that nobody answers keeps its doubts */

/* Returns true if no machine or path has had another fault since that time. */
bool absence_was_only_fault_since(const struct process *reader, const struct machine *crashed, uint64_t since_us);

void absence_check_process(struct process *process);

#endif
