/* Network partitions in which only the voter set prevents a second leader. Some runs end with these phases:
 *
 * - *A small quorum.* An operator lowers the quorum of the plain election below a majority, while all voters run. The
 *   network then splits into two or three sides, in which voters crash, leave and return. leader-lease and leader-work
 *   apply all the time.
 * - *Changes.* The network splits several times. On any side and in any order, operators add, retire, replace and
 *   restart voters, and edit the quorum of some. leader-lease, leader-work and leader-terms apply until a voter wins
 *   without the holder of any seat, which the protocol's exceptions 1 and 2 need. Nobody drops a voter in a partition.
 *
 *   leader-stays  In the first of them, a leader whose side has half of the voters and its quorum keeps its term until
 *                 a voter restarts. */
#ifndef NODE_SWARM_VOTER_SPLITS_H
#define NODE_SWARM_VOTER_SPLITS_H

struct plan;
struct world;

/* Both need a settled cluster. `plan` is that of the world, and gets the new voters and quorum. */
void voter_splits_lower_quorum(struct world *world, struct plan *plan);
void voter_splits_change_voters(struct world *world, struct plan *plan, unsigned election);

/* After the faults: the operator of a voter that misses others drops them, where README.md allows that for
 * leader-elected. */
void voter_splits_operate(struct world *world);

#endif
