/* selkie/propagation.h: one member measures, and all have the histogram. */
#include "selkie/propagation.h"

#include "cluster.h"

static void on_event(void *ctx, const struct selkie_node_event *event) {
    (void)ctx, (void)event;
    CHECK(!"a program got a marker");
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    host->event = on_event;
    options->propagation_every_us = member == 0 ? SELKIE_PROPAGATION_EVERY_MIN : 0;
}

int main(void) {
    static char metrics[1 << 17];
    CHECK(SELKIE_PROPAGATION_EVERY_MIN == SELKIE_S(1) && SELKIE_PROPAGATION_EVERY_MAX == SELKIE_S(3600));
    form_cluster();
    for (uint32_t member = 0; member < MEMBERS; member++) {
        struct selkie_node_propagation histogram;
        uint64_t count = 0;
        selkie_node_get_propagation(nodes[member], &histogram);
        for (unsigned i = 0; i < SELKIE_PROPAGATION_BUCKETS; i++) {
            CHECK(i == 0 || histogram.up_to_us[i] > histogram.up_to_us[i - 1]);
            count += histogram.counts[i];
        }
        CHECK(histogram.struct_size > 0 && histogram.up_to_us[SELKIE_PROPAGATION_BUCKETS - 1] == UINT64_MAX);
        CHECK(histogram.latest_count > 0 && count >= histogram.latest_count);
        CHECK(histogram.latest_slowest_us >= SELKIE_MS(1) && histogram.sum_us >= histogram.latest_slowest_us);
        CHECK(histogram.latest_at_us <= selkie_node_now(nodes[member]));
    }
    CHECK(selkie_node_metrics(nodes[0], metrics, sizeof metrics) < sizeof metrics);
    CHECK(strstr(metrics, "selkie_propagation_seconds_count") != NULL);
    selkie_sim_free(sim);
    return 0;
}
