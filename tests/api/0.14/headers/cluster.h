/* A simulated cluster of nodes, for the programs of this folder. */
#ifndef CLUSTER_H
#define CLUSTER_H

#include "check.h"
#include "selkie/sim_node.h"

#include <string.h>

enum { MEMBERS = 4 };

/* Far longer than anything here takes, so that later versions may have other timings. */
#define SETTLE_US SELKIE_S(60)

static selkie_sim *sim;
static selkie_node *nodes[MEMBERS]; /* the `ctx` of each host points to its entry */

/* Each program defines this: it fills in the host and the options of a member that starts. */
static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options);

static inline uint32_t member_of(void *ctx) {
    return (uint32_t)((selkie_node **)ctx - nodes);
}

static inline const struct selkie_inet *address_of(uint32_t member) {
    return selkie_sim_identity(sim, member);
}

static inline void start_member(void *ctx, selkie_sim *cluster, uint32_t member, selkie_sim_machine *machine) {
    struct selkie_host host = {.struct_size = sizeof host, .ctx = &nodes[member]};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    (void)ctx, (void)cluster;
    configure(member, &host, &options);
    CHECK(selkie_sim_start_node(machine, &nodes[member], &options) == 0);
}

static inline void settle(void) {
    selkie_sim_run(sim, SETTLE_US);
}

#endif
