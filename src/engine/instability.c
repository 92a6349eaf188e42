#include "engine/instability.h"

#include "engine/state.h"

/* Returns a number for the current period. They start again after 255 periods, which is a day. So a refutation can count
 * once more a day later. 0 stands for none. */
static uint8_t current_window(const selkie *engine) {
    return (uint8_t)(engine->probe.cycle / REFUTATION_WINDOW % UINT8_MAX + 1);
}

static uint8_t previous_window(const selkie *engine) {
    uint8_t now = current_window(engine);
    return now == 1 ? UINT8_MAX : (uint8_t)(now - 1);
}

void instability_next_cycle(selkie *engine) {
    struct instability *instability = &engine->instability;
    instability->failed[engine->probe.cycle % FAILURE_WINDOW] = 0;
    if (engine->probe.cycle % REFUTATION_WINDOW == 0) {
        instability->refuted_before = instability->refuted;
        instability->refuted = 0;
    }
}

void instability_count_failure(selkie *engine) {
    engine->instability.failed[engine->probe.cycle % FAILURE_WINDOW]++;
}

void instability_count_refutation(selkie *engine, uint32_t slot) {
    engine->instability.refuted++;
    members_set_last_refutation(&engine->members, slot, current_window(engine));
}

/* Returns true if many members fail at once. That is probably the network, and they will be back. */
static bool many_members_fail(const selkie *engine) {
    uint32_t failing = engine->members.suspects;
    for (uint32_t i = 0; i < FAILURE_WINDOW; i++) {
        failing += engine->instability.failed[i];
    }
    uint64_t percent = engine->config.confirmed_most_percent;
    return failing > 1 && (uint64_t)failing * 100 > percent * (engine->members.active + 1u);
}

/* Returns true if there were more refutations than half of the members: packets get lost everywhere. */
static bool many_members_refute(const selkie *engine) {
    uint64_t refuted = (uint64_t)engine->instability.refuted + engine->instability.refuted_before;
    return refuted > 8 && refuted * 2 > engine->members.active;
}

static bool refuted_recently(const selkie *engine, uint32_t slot) {
    uint8_t refuted = members_last_refutation(&engine->members, slot);
    return refuted != 0 && (refuted == current_window(engine) || refuted == previous_window(engine));
}

bool is_unstable(const selkie *engine, uint32_t slot) {
    return engine->awareness > 0 || many_members_fail(engine) || many_members_refute(engine) ||
           refuted_recently(engine, slot);
}
