/* Tells whether the network and the members can make a probe of a live member fail. */
#include "sim/checks/calm.h"

/* Returns the shortest probe_rtt of all running members. */
static uint64_t shortest_rtt(const selkie_sim *sim) {
    uint64_t least_us = UINT64_MAX / 2;
    for (uint32_t member = 0; member < sim->options.members; member++) {
        if (sim->hosts[member].engine != NULL) {
            struct selkie_config config;
            selkie_get_config(sim->hosts[member].engine, &config);
            least_us = config.probe_rtt_us < least_us ? config.probe_rtt_us : least_us;
        }
    }
    return least_us;
}

/* Returns the longest time that a packet can take, or UINT64_MAX if it can take any time or get lost. */
static uint64_t longest_us(const struct link *link) {
    if (link->is.loss_ppm != 0 || link->is.latency == SELKIE_SIM_LOG_NORMAL) {
        return UINT64_MAX;
    }
    const uint64_t latency_us =
        link->is.latency == SELKIE_SIM_CONSTANT ? link->is.latency_us : link->is.latency_high_us;
    const uint64_t reordering_us = link->is.reorder_ppm > 0 ? link->is.reorder_by_us : 0;
    return sim_later(latency_us, reordering_us);
}

/* Returns true if a Ping and its Ack always arrive within this time, also from another region. */
static bool link_is_calm(const selkie_sim *sim, const struct link *link, uint64_t rtt_us) {
    uint64_t regional_us = sim->links.has_regional ? longest_us(&sim->links.regional) : 0;
    return sim_later(longest_us(link), regional_us) < (rtt_us + 1) / 2;
}

static bool links_are_calm(const selkie_sim *sim) {
    uint64_t rtt_us = shortest_rtt(sim);
    if (sim->links.rows == NULL) {
        return link_is_calm(sim, &sim->links.all, rtt_us);
    }
    for (uint32_t from = 0; from < sim->options.members; from++) {
        for (uint32_t to = 0; to < sim->options.members; to++) {
            if (from != to && !link_is_calm(sim, links_between(&sim->links, from, to), rtt_us)) {
                return false;
            }
        }
    }
    return true;
}

bool is_calm(const selkie_sim *sim) {
    if (sim->cuts.bits != NULL) {
        return false;
    }
    for (uint32_t member = 0; member < sim->options.members; member++) {
        const struct host *host = &sim->hosts[member];
        if (host->paused || host->blocked || host->side != sim->hosts[0].side || host->slow_us > 0 ||
            host->clock_ppm != 0 || host->uplink.bytes_per_s > 0) {
            return false;
        }
    }
    return links_are_calm(sim);
}
