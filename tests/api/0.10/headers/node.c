/* What the node has gained in version 0.10, in a simulated cluster. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    static const char *const names[MEMBERS] = {"a", "b", "c", "d"};
    static const uint8_t key[32] = {1};
    (void)host;
    options->name = names[member];
    options->keys = key;
    options->key_count = 1;
}

int main(void) {
    struct selkie_node_member before, after;
    form_cluster();
    CHECK(selkie_node_find(nodes[0], address_of(1), &before));
    CHECK(before.min_round_trip_us > 0);

    selkie_sim_latency(sim, SELKIE_MS(50), SELKIE_MS(50));
    settle();
    CHECK(selkie_node_find(nodes[0], address_of(1), &after));
    CHECK(after.round_trip_us > before.round_trip_us);
    CHECK(after.min_round_trip_us > 0 && after.min_round_trip_us <= before.min_round_trip_us);
    selkie_sim_free(sim);
    return 0;
}
