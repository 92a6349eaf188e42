/* A seed can resolve to hundreds of addresses, of which perhaps only one has a member. Until a seed has led to a
 * member, we *sweep* such a list (P31.72): a few of its addresses are targets at a time, and the next ones soon replace
 * them. */
#ifndef SELKIE_NODE_JOIN_SEED_SWEEP_H
#define SELKIE_NODE_JOIN_SEED_SWEEP_H

#include "node/join/seeds.h"

/* Takes the result of a lookup, and begins or continues a sweep. Returns false if the list needs none, which ends the
 * seed's sweep. The caller then makes all the addresses targets. */
bool seed_sweep_take(selkie_node *node, uint32_t seed_index, const struct selkie_inet *found, size_t count);

/* Handles DEADLINE_SEED_SWEEP. */
void seed_sweep_run(selkie_node *node);

void seed_sweep_end(const selkie_node *node, struct seed *seed);

#endif
