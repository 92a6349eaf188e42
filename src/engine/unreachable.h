/* Detects crashed processes from refusals (P6.20 to P6.22). If a process has ended and its machine still runs, the
 * machine refuses our packets (ICMP port unreachable). That is the fastest sign of a crash, but a process that is
 * restarting looks the same for a moment. So a refusal is *conclusive* only once the suspicion has outlasted the
 * *restart window*.
 *
 * To *check* a suspect means to send it a notice, which provokes either a refusal or a refutation. The results are
 * stored in its suspicion. */
#ifndef SELKIE_ENGINE_UNREACHABLE_H
#define SELKIE_ENGINE_UNREACHABLE_H

#include "selkie/selkie.h"

/* P6.21: call this when another member's update makes the member in this slot Suspect. We check the suspect with a
 * probability such that about refusal_checks members of the cluster do so. */
void unreachable_on_suspected(selkie *engine, uint32_t slot);

/* P7.16: call this when another member reports the suspect in this slot Down. We usually check the suspect
 * immediately. */
void unreachable_on_reported_down(selkie *engine, uint32_t slot);

/* Records that the machine of the suspect in this slot refused a packet (P6.20). */
void unreachable_on_refusal(selkie *engine, uint32_t slot);

/* Runs at each PeriodicGossip. Advances the clock engine->gossip_periods, and checks the suspects that are due
 * (P6.22). */
void unreachable_on_gossip_period(selkie *engine);

#endif
