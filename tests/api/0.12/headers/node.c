/* What the node has gained in version 0.12: the length of a lease. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

_Static_assert(SELKIE_NODE_LEASE_MIN <= SELKIE_S(3) && SELKIE_NODE_LEASE_MAX >= SELKIE_S(60), "the range never shrinks");

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    (void)member, (void)host, (void)options;
}

static int join(uint32_t member, uint64_t lease_us) {
    const struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "db", .quorum = 3, .priority = member == 0, .lease_us = lease_us};
    return selkie_node_join_election(nodes[member], &options);
}

int main(void) {
    struct selkie_node_election before, after;
    form_cluster();
    CHECK(join(0, SELKIE_NODE_LEASE_MIN - 1) == SELKIE_NODE_E_INVALID);
    for (uint32_t member = 0; member < MEMBERS; member++) {
        CHECK(join(member, SELKIE_S(15)) == 0);
    }
    settle();
    CHECK(selkie_node_election(nodes[0], "db", &before));
    CHECK(before.is_self && before.lease_us <= SELKIE_S(15));

    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(100));
    selkie_sim_run(sim, SELKIE_S(5));
    CHECK(selkie_node_election(nodes[0], "db", &after));
    CHECK(after.is_self && after.term == before.term);
    selkie_sim_free(sim);
    return 0;
}
