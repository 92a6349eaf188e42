/* Adapts max_transmissions and suspect_to_down_after_us to the size of the cluster, with the formulas of the presets
 * (P22.6 to P22.11). An update needs more transmissions and more time to reach all members of a larger cluster.
 *
 * The suspicion timeout never falls below confirmed_down_after_us, because a member may be silent for that long in a
 * cluster of any size. */
#include "engine/adapt.h"

#include "engine/config.h"
#include "engine/state.h"

static void store_configured(struct adapt *adapt, const struct selkie_config *config) {
    adapt->configured_multiplier = config->adapt_multiplier;
    adapt->configured_transmissions = config->max_transmissions;
    adapt->configured_timeout_us = config->suspect_to_down_after_us;
}

static uint64_t longer_of(uint64_t a_us, uint64_t b_us) {
    return a_us > b_us ? a_us : b_us;
}

void adapt_init(struct adapt *adapt, struct selkie_config *config) {
    adapt->computed_for_members = 1;
    store_configured(adapt, config);
    if (EXTENDED(config->adapt_multiplier != 0)) {
        config->suspect_to_down_after_us = longer_of(config->suspect_to_down_after_us, config->confirmed_down_after_us);
    }
}

/* P22.8: the cluster has grown, so the queued updates and broadcasts get `by` more transmissions. */
static void add_transmissions_to_queues(selkie *engine, unsigned by) {
    backlog_add_transmissions(&engine->update_queue.backlog, by);
    backlog_add_transmissions(&engine->broadcasts.backlog, by);
}

/* Computes both settings for a cluster with this many active members. They stay in force until that number has doubled
 * or halved. So they are computed for the largest size before it doubles, and are never too low in between (P22.7). */
static void recompute(selkie *engine, uint32_t members) {
    struct selkie_config *config = &engine->config;
    uint8_t previous_transmissions = config->max_transmissions;
    uint32_t largest_size = 2 * members - 1;
    engine->adapt.computed_for_members = members;
    config->max_transmissions = config_transmissions_for(largest_size);
    config->suspect_to_down_after_us =
        longer_of(config_suspicion_for(largest_size, config->adapt_multiplier, config->probe_period_us),
                  config->confirmed_down_after_us);
    if (config->max_transmissions > previous_transmissions) {
        add_transmissions_to_queues(engine, (unsigned)(config->max_transmissions - previous_transmissions));
    }
}

/* Recomputes both settings if adaptation is on, and the number of active members has doubled or halved since the last
 * computation (P22.6). */
void adapt_to_size(selkie *engine) {
    if (!EXTENDED(engine->config.adapt_multiplier > 0)) {
        return;
    }
    uint32_t active = engine->members.active_count;
    uint32_t members = active == 0 ? 1 : active;
    uint32_t previous = engine->adapt.computed_for_members;
    bool is_forced = previous == 0; /* adapt_configure sets 0 to force a new computation */
    bool has_doubled = members / 2 >= previous;
    bool has_halved = members <= previous / 2;
    if (is_forced || has_doubled || has_halved) {
        recompute(engine, members);
    }
}

/* Returns true if the application did not change a setting. It either passed back the value in force, which
 * selkie_get_config returns, or repeated the value that it configured last (P22.9). */
static bool is_unchanged(uint64_t value, uint64_t in_force, uint64_t given_last) {
    return value == in_force || value == given_last;
}

/* Decides whether adaptation goes on under *config, a new configuration from the application. If so, the two adapted
 * settings in *config are overwritten with the values in force. If not, *config gets an adapt_multiplier of 0, which
 * turns adaptation off. */
void adapt_configure(selkie *engine, struct selkie_config *config) {
    const struct selkie_config *current = &engine->config;
    struct adapt *adapt = &engine->adapt;
    bool has_new_multiplier =
        !is_unchanged(config->adapt_multiplier, current->adapt_multiplier, adapt->configured_multiplier);
    bool keeps_adapted_values =
        current->adapt_multiplier != 0 &&
        is_unchanged(config->max_transmissions, current->max_transmissions, adapt->configured_transmissions) &&
        is_unchanged(config->suspect_to_down_after_us, current->suspect_to_down_after_us, adapt->configured_timeout_us);
    store_configured(adapt, config);
    /* Adaptation ends if the application turned it off, or set one of the two values itself (P22.10). But a new nonzero
     * multiplier always restarts it (P22.11). */
    if (config->adapt_multiplier == 0 || (!has_new_multiplier && !keeps_adapted_values)) {
        config->adapt_multiplier = 0;
        return;
    }
    config->max_transmissions = current->max_transmissions;
    config->suspect_to_down_after_us = current->suspect_to_down_after_us;
    /* The adapted timeout depends on both of these settings. */
    if (has_new_multiplier || config->confirmed_down_after_us != current->confirmed_down_after_us) {
        adapt->computed_for_members = 0; /* makes the next adapt_to_size recompute the values */
    }
}
