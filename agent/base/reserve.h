/* An emergency memory reserve, so that the agent keeps running and answering requests when allocations fail. The pages
 * are never written, so they are only accounted for. */
#ifndef SELKIE_AGENT_BASE_RESERVE_H
#define SELKIE_AGENT_BASE_RESERVE_H

#include <stdbool.h>

struct agent;

/* How much memory a response needs, by what it lists. */
enum reserve_need { NEEDS_LITTLE, NEEDS_MEMBERS, NEEDS_HISTORY };

/* Call this first: libuv and jansson use the reserve, too. */
void reserve_init(void);

/* Returns true if there is enough memory for a request. */
bool reserve_is_enough(const struct agent *agent, enum reserve_need need);

#endif
