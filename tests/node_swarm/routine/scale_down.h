/* A scale-down of a settled cluster. A random subset of the members leaves for good, all within 0 to 2 s.
 * Most of them write to the store just before, and do not wait for that. New members may join meanwhile, and some of
 * those write and leave too. At least one member with a synced store stays.
 *
 *   kv-last-writes  Once the cluster has settled, each store that remains has all of these writes.
 *
 * In half of the runs, an outage of up to 12 s cuts that member off meanwhile, alone or with others, and the leaves
 * take up to 6 s.
 *
 *   kv-silent-loss  If a store that remains lacks such a write, a process that had the write has warned in its leave.
 *                   A process that warns and has no file also says that something is undelivered. */
#ifndef NODE_SWARM_ROUTINE_SCALE_DOWN_H
#define NODE_SWARM_ROUTINE_SCALE_DOWN_H

#include "node_swarm/plan.h"

/* Each machine has its own keys, so that no other write can excuse a loss. */
enum { SCALE_DOWN_KEYS_PER_MACHINE = 3, SCALE_DOWN_KEYS = SCALE_DOWN_KEYS_PER_MACHINE * MACHINES_MAX };

/* `plan` is that of the world, and gets the new machines. */
void scale_down_run(struct world *world, struct plan *plan);

struct process;

/* Notes which writes the leave of a process has reported. */
void scale_down_on_left(struct process *process);

#endif
