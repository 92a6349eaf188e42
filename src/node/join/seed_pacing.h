/* Limits how fast we send requests to the addresses of a seed, its *targets* (P31.54). A target is *silent* while its
 * latest request has no reply.
 *
 * A datagram to a dead address of the local network stays in the socket's send buffer for 3 s, until ARP gives up. Too
 * many such datagrams would fill the buffer. Each seed gets an equal share of it, so that a seed with many silent
 * targets does not delay the other seeds. */
#ifndef SELKIE_NODE_JOIN_SEED_PACING_H
#define SELKIE_NODE_JOIN_SEED_PACING_H

#include "node/join/seed_targets.h"

/* Returns the time between two requests to a target, if so many targets of its seed are silent. */
uint64_t seed_pacing_pause(const selkie_node *node, uint32_t silent);

/* Returns the time between two lookups of the name of a seed that has these targets. */
uint64_t seed_pacing_lookup_pause(const selkie_node *node, const struct target_summary *targets);

/* Returns how many targets of the seed with this index may be asked now. */
uint32_t seed_pacing_budget(const selkie_node *node, uint32_t seed);

/* How many addresses a step of a sweep asks, and how long the next step waits. */
struct sweep_pace {
    uint32_t count;
    uint64_t pause_us;
};

/* `available` is the number of targets that the other seeds leave to the seed with this index. */
struct sweep_pace seed_pacing_sweep(const selkie_node *node, uint32_t seed, uint32_t available);

#endif
