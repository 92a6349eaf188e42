/* Nodes in a simulated cluster: your program's own logic on top of selkie/node.h, with a thousand members in one
 * process.
 *
 * Your program creates its node as usual, and a simulated machine provides the clock, the network and the random
 * numbers. So the same seed gives the same run. Everything in selkie/sim.h works with nodes, except what is only for
 * engines:
 *
 *     static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
 *         struct cache *cache = &((struct cache *)ctx)[member];
 *         struct selkie_host host = {.struct_size = sizeof host, .ctx = cache, .message = on_message};
 *         struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
 *         if (selkie_sim_start_node(machine, &cache->node, &options) != 0) ...
 *     }
 *
 *     struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .ctx = caches, .start = start};
 *     selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = 1000, .seed = 7), &nodes);
 *     selkie_sim_form(sim);
 *
 * Member 0 has the address 10.0.0.1:7946, member 1 the next one, and member 250 has 10.0.1.1:7946. selkie_sim_identity
 * returns the struct selkie_inet of a member, and selkie_sim_member_at the member at an address. */
#ifndef SELKIE_SIM_NODE_H
#define SELKIE_SIM_NODE_H

#include "selkie/node.h"
#include "selkie/sim.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The simulated machine that a member runs on. Valid until the member stops. */
typedef struct selkie_sim_machine selkie_sim_machine;

/* Your program, as the simulator calls it. `start` is required. All functions get `ctx`, and may call selkie_sim_at. */
struct selkie_sim_nodes {
    size_t struct_size;
    void *ctx;

    /* A member starts, for the first time or again. Call selkie_sim_start_node once. */
    void (*start)(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine);

    /* A member stops without leaving. Its node is freed after this call, so do not free it yourself. */
    void (*stop)(void *ctx, uint32_t member);

    /* A node sends a datagram, which may get lost. */
    void (*sent)(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size);
};

/* Creates a cluster, like selkie_sim_new. *nodes must outlive it. Of the options, `type`, `make_identity`, `program`
 * and `ctx` are not used, and neither is what is only for engines. */
SELKIE_API selkie_sim *selkie_sim_new_nodes(const struct selkie_sim_options *options,
                                            const struct selkie_sim_nodes *nodes);

/* Creates the node of a member that starts, like selkie_node_new, with the same errors. It joins when the simulator
 * lets it (selkie_sim_join, selkie_sim_form), or when you call selkie_node_join.
 *
 * The options are those of your program, but `address` is not used. `host` may be NULL. Its now, send, search, wake_at
 * and random are not used. No key is needed, because the simulated network is trusted. */
SELKIE_API int selkie_sim_start_node(selkie_sim_machine *machine, selkie_node **node,
                                     const struct selkie_node_options *options) SELKIE_CHECK;

#ifdef __cplusplus
}
#endif
#endif
