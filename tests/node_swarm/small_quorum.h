/* Sites whose quorum is too small.
 *
 * In the last phase of some runs, an operator lowers the quorum of the plain election too far, while all voters run.
 * The network then splits into two or three sides, in which voters crash, leave and return. leader-lease and
 * leader-work apply all the time, and so does
 *
 *   leader-stays  A leader whose side has half of the voters and its quorum keeps its term until a voter restarts. */
#ifndef NODE_SWARM_SMALL_QUORUM_H
#define NODE_SWARM_SMALL_QUORUM_H

struct plan;
struct world;

/* Needs a settled cluster. `plan` is that of the world, and gets the new quorum. */
void small_quorum_run(struct world *world, struct plan *plan);

/* After the faults: if a voter has a peak and no leader, its operator forces the lost machines to leave. */
void small_quorum_operate(struct world *world);

#endif
