/* The last phase of a seed with long leases. An operator adds, removes, replaces or restarts voters, or lowers their
 * lease. The leader often has bad links meanwhile, and is cut off directly afterwards.
 *
 * The quorum is a majority after every step, so the invariants of check_leader.h apply all the time. */
#ifndef NODE_SWARM_LEASES_PROCEDURES_H
#define NODE_SWARM_LEASES_PROCEDURES_H

struct plan;
struct world;

/* Needs a settled cluster. `plan` is that of the world, and gets the new voters and quorums. */
void procedures_run(struct world *world, struct plan *plan);

#endif
