/* Times each suspicion from the notifications of its engine; own_timeouts.h states the invariant. */
#include "own_timeouts.h"

#include "world.h"

static uint64_t shorter_of(uint64_t a_us, uint64_t b_us) {
    return a_us < b_us ? a_us : b_us;
}

static uint64_t shortest_timeout(const struct plan *plan, const struct selkie_config *config) {
    if (!plan_refutes(plan) || config->suspicion_max_factor < 2 || config->suspicion_confirmations == 0) {
        return 0;
    }
    uint64_t early_us = config->confirmed_down_after_us, min_us = config->suspect_to_down_after_us;
    if (config->adapt_multiplier != 0) {
        return early_us != 0 ? early_us : shorter_of(min_us, config->adapt_multiplier * config->probe_period_us);
    }
    return early_us != 0 ? shorter_of(early_us, min_us) : min_us;
}

void own_timeouts_start(struct world *world, uint32_t member) {
    world->own_timeouts.of[member] = (struct own_timeout){shortest_timeout(world->plan, &world->plan->config), 0};
}

void own_timeouts_changed(struct world *world, uint32_t member) {
    struct selkie_config config = {.struct_size = sizeof config};
    const selkie *engine = selkie_sim_engine(world->sim, member);
    if (engine != NULL) {
        selkie_get_config(engine, &config);
        world->own_timeouts.of[member] =
            (struct own_timeout){shortest_timeout(world->plan, &config), selkie_sim_clock_now(world->sim, member) + 1};
    }
}

static const char *check_down(const struct own_timeout *timeout, uint64_t since_us, uint64_t now_us) {
    enum { ROUNDING_US = 200 }; /* of a fast clock, over all timers of a suspicion */
    if (timeout->shortest_us == 0 || since_us < timeout->since_us) {
        return NULL;
    }
    if (since_us == SELKIE_SIM_NEVER) {
        return "without a suspicion";
    }
    return now_us - since_us + ROUNDING_US < timeout->shortest_us ? "before its own timeout" : NULL;
}

const char *own_timeouts_check(struct world *world, uint32_t observer, const struct selkie_notification *notification) {
    const struct selkie_member *about = &notification->member;
    uint32_t member = about->identity != NULL ? selkie_sim_member_at(world->sim, about->identity) : SELKIE_SIM_NOBODY;
    if (member == SELKIE_SIM_NOBODY) {
        return NULL;
    }
    uint64_t *since_us = &world->own_timeouts.suspect_since_us[world_pair(world, observer, member)];
    uint64_t now_us = selkie_sim_clock_now(world->sim, observer);
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_SUSPECT:
        *since_us = now_us;
        return NULL;
    case SELKIE_NOTIFY_MEMBER_UP:
    case SELKIE_NOTIFY_MEMBER_REFUTED:
    case SELKIE_NOTIFY_RENAME:
        *since_us = SELKIE_SIM_NEVER;
        return NULL;
    case SELKIE_NOTIFY_MEMBER_DOWN:
        return about->incarnation == UINT16_MAX ? NULL
                                                : check_down(&world->own_timeouts.of[observer], *since_us, now_us);
    default:
        return NULL;
    }
}
