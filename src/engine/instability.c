/* Detects instability: evidence that the network or we are at fault, and not a silent suspect (P7.33). Failures are
 * counted over the last FAILURE_WINDOW probe cycles. Refutations are counted in consecutive windows of
 * REFUTATION_WINDOW probe cycles each. */
#include "engine/instability.h"

#include "engine/state.h"

/* Returns the number of the current refutation window, from 1 to 255, so that it fits into one byte of a member's
 * record, where 0 means "never". The numbers wrap around after about a day. An old refutation can then look recent,
 * which only delays an expiry. */
static uint8_t current_window(const selkie *engine) {
    return (uint8_t)(engine->probe.cycle / REFUTATION_WINDOW % UINT8_MAX + 1);
}

static uint8_t previous_window(const selkie *engine) {
    uint8_t now = current_window(engine);
    return now == 1 ? UINT8_MAX : (uint8_t)(now - 1);
}

void instability_next_cycle(selkie *engine) {
    struct instability *instability = &engine->instability;
    instability->failures_by_cycle[engine->probe.cycle % FAILURE_WINDOW] = 0;
    if (engine->probe.cycle % REFUTATION_WINDOW == 0) {
        instability->previous_refutations = instability->refutations;
        instability->refutations = 0;
    }
}

void instability_count_failure(selkie *engine) {
    engine->instability.failures_by_cycle[engine->probe.cycle % FAILURE_WINDOW]++;
}

void instability_count_refutation(selkie *engine, uint32_t slot) {
    engine->instability.refutations++;
    members_set_last_refutation(&engine->members, slot, current_window(engine));
}

/* Returns true if more than one member, and more than confirmed_most_percent of the cluster, is Suspect or failed
 * recently. A network fault is then more likely than that many crashes. */
static bool many_members_fail(const selkie *engine) {
    uint32_t failing = engine->members.suspect_count;
    for (uint32_t i = 0; i < FAILURE_WINDOW; i++) {
        failing += engine->instability.failures_by_cycle[i];
    }
    uint64_t percent = engine->config.confirmed_most_percent;
    uint32_t cluster_size = engine->members.active_count + 1u; /* including us */
    return failing > 1 && (uint64_t)failing * 100 > percent * cluster_size;
}

/* Returns true if the last two windows had more than 8 refutations, and more than one for every two active members.
 * That many false suspicions indicate widespread packet loss. */
static bool many_members_refute(const selkie *engine) {
    uint64_t refuted = (uint64_t)engine->instability.refutations + engine->instability.previous_refutations;
    return refuted > 8 && refuted * 2 > engine->members.active_count;
}

/* Returns true if this member refuted a suspicion in the current or the previous window, and so is known to be
 * unreliable. */
static bool refuted_recently(const selkie *engine, uint32_t slot) {
    uint8_t window = members_last_refutation(&engine->members, slot);
    return window != 0 && (window == current_window(engine) || window == previous_window(engine));
}

bool is_unstable(const selkie *engine, uint32_t slot) {
    return engine->health_score > 0 || many_members_fail(engine) || many_members_refute(engine) ||
           refuted_recently(engine, slot);
}
