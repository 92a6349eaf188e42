/* Suspects whose machine refuses our packets, because no program listens there. That is the quickest sign of a crash,
 * but a program that restarts looks the same for a moment. So a refusal is proof only some time after the suspicion
 * began. What we know of a suspect is in its suspicion. */
#ifndef SELKIE_ENGINE_UNREACHABLE_H
#define SELKIE_ENGINE_UNREACHABLE_H

#include "selkie/selkie.h"

/* Others say that the member in this slot is suspect. About refusal_checks of all members send it a packet at once, to
 * see whether its machine refuses that. */
void unreachable_on_suspected(selkie *engine, uint32_t slot);

/* Another member says that the suspect in this slot is down. We check that at once. */
void unreachable_on_reported_down(selkie *engine, uint32_t slot);

/* The machine of the suspect in this slot refused a packet. */
void unreachable_on_refusal(selkie *engine, uint32_t slot);

/* A periodic gossip is due. Checks suspects when a program that restarts would run again. */
void unreachable_on_gossip_period(selkie *engine);

#endif
