/* A site with one seed. After a power cut, the seed boots last, and finds the others through its snapshot. Later it
 * leaves, and is reinstalled. It then knows nobody, so members-converge holds only if the others still ask it. */
#ifndef NODE_SWARM_ONLY_SEED_H
#define NODE_SWARM_ONLY_SEED_H

struct world;

/* Ends some of the runs with this story. The cluster must have settled. */
void only_seed_run(struct world *world);

#endif
