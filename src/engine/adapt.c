/* Adapts max_transmissions and suspect_to_down_after_us to the size of the cluster, with the formulas of the presets.
 * The time to refute is never less than confirmed_down_after_us, for which members may be silent in any cluster.
 * They are computed again when the number of active members has doubled or halved since the last time. */
#include "engine/adapt.h"

#include "engine/config.h"
#include "engine/state.h"

static void store_configured(struct adapt *adapt, const struct selkie_config *config) {
    adapt->multiplier = config->adapt_multiplier;
    adapt->max_transmissions = config->max_transmissions;
    adapt->suspect_to_down_after_us = config->suspect_to_down_after_us;
}

static uint64_t longer_of(uint64_t a_us, uint64_t b_us) {
    return a_us > b_us ? a_us : b_us;
}

void adapt_init(struct adapt *adapt, struct selkie_config *config) {
    adapt->members = 1;
    store_configured(adapt, config);
    if (config->adapt_multiplier != 0) {
        config->suspect_to_down_after_us = longer_of(config->suspect_to_down_after_us, config->confirmed_down_after_us);
    }
}

/* Gives what is queued already more transmissions, because the cluster is larger now. Without memory for that nothing
 * changes. */
static void add_transmissions_to_queues(selkie *engine, unsigned by) {
    (void)backlog_add_transmissions(&engine->update_queue.backlog, by);
    (void)backlog_add_transmissions(&engine->broadcasts.backlog, by);
}

/* Until there are twice as many members, the values stay. So they are computed for that many, and are never below those
 * of the presets. */
static void recompute(selkie *engine, uint32_t members) {
    struct selkie_config *config = &engine->config;
    uint8_t before = config->max_transmissions;
    uint32_t maximum = 2 * members - 1;
    engine->adapt.members = members;
    config->max_transmissions = config_transmissions_for(maximum);
    config->suspect_to_down_after_us =
        longer_of(config_suspicion_for(maximum, config->adapt_multiplier, config->probe_period_us),
                  config->confirmed_down_after_us);
    if (config->max_transmissions > before) {
        add_transmissions_to_queues(engine, (unsigned)(config->max_transmissions - before));
    }
}

void adapt_to_size(selkie *engine) {
    if (engine->config.adapt_multiplier == 0) {
        return;
    }
    uint32_t active = engine->members.active;
    uint32_t members = active == 0 ? 1 : active, last = engine->adapt.members;
    if (last == 0 || members / 2 >= last || members <= last / 2) {
        recompute(engine, members);
    }
}

/* Returns true if the caller did not change a setting: it has the value in force, which selkie_get_config returns, or
 * the one that the caller gave last. */
static bool is_unchanged(uint64_t value, uint64_t in_force, uint64_t given_last) {
    return value == in_force || value == given_last;
}

void adapt_configure(selkie *engine, struct selkie_config *config) {
    const struct selkie_config *current = &engine->config;
    struct adapt *adapt = &engine->adapt;
    bool restarts = !is_unchanged(config->adapt_multiplier, current->adapt_multiplier, adapt->multiplier);
    bool continues = current->adapt_multiplier != 0 &&
                     is_unchanged(config->max_transmissions, current->max_transmissions, adapt->max_transmissions) &&
                     is_unchanged(config->suspect_to_down_after_us, current->suspect_to_down_after_us,
                                  adapt->suspect_to_down_after_us);
    store_configured(adapt, config);
    if (config->adapt_multiplier == 0 || (!restarts && !continues)) {
        config->adapt_multiplier = 0;
        return;
    }
    config->max_transmissions = current->max_transmissions;
    config->suspect_to_down_after_us = current->suspect_to_down_after_us;
    if (restarts || config->confirmed_down_after_us != current->confirmed_down_after_us) {
        adapt->members = 0; /* makes adapt_to_size compute again */
    }
}
