/* The invariant about an agent that a cut leaves alone. It applies in episodes.
 *
 *   cut-off-refuses  One machine loses two or more others at once. Once its engine has had no active member on another
 *                    machine for 3 s, the agent refuses to serve its catalog. That holds for 14 minutes, however often
 *                    it is restarted or killed. */
#ifndef DISCOVERY_SWARM_CHECK_ISOLATION_H
#define DISCOVERY_SWARM_CHECK_ISOLATION_H

#include "state.h"

void isolation_check_process(struct process *process);

#endif
