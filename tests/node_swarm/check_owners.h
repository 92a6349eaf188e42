/* The invariants of ownership.
 *
 *   owners-agree  Processes with the same list of live members name the same owners, in the same order, for each key
 *                 and each job. The list does not show who is unavailable or leaving, so if a member has ever been, the
 *                 processes must also have the same member data. For keys, but not for jobs, they must also agree on
 *                 who is impaired.
 *   owners-impaired  Among the members that accept messages, no impaired member comes before one that is available.
 *   owners-stable Two members with the tag `owner-id` and the default weight always have the same order for a key,
 *                 whatever their addresses are. Of those with one ID, only the latest generation is an owner.
 *   owners-jobs   A job has an owner if and only if an agent with a weight is live, and the owner is an agent. */
#ifndef NODE_SWARM_CHECK_OWNERS_H
#define NODE_SWARM_CHECK_OWNERS_H

#include "basics.h"

struct owner_history {
    bool was_before[KEY_COUNT][MACHINES_MAX][MACHINES_MAX]; /* by key, and two owner IDs */
};

/* Checks one key and one job, drawn at random, at all processes. */
void owners_check(struct world *world);

#endif
