#include "engine/instability.h"

#include "engine/state.h"

/* Returns a number for the current period. They start again after 255 periods, which is a day. So a refutation can count
 * once more a day later. 0 stands for none. */
static uint8_t period(const selkie *engine) {
    return (uint8_t)(engine->probe.cycle / DOUBT_REFUTATIONS % UINT8_MAX + 1);
}

static uint8_t period_before(const selkie *engine) {
    uint8_t now = period(engine);
    return now == 1 ? UINT8_MAX : (uint8_t)(now - 1);
}

void doubt_next_cycle(selkie *engine) {
    struct doubt *doubt = &engine->doubt;
    doubt->failed[engine->probe.cycle % DOUBT_FAILURES] = 0;
    if (engine->probe.cycle % DOUBT_REFUTATIONS == 0) {
        doubt->refuted_before = doubt->refuted;
        doubt->refuted = 0;
    }
}

void doubt_member_failed(selkie *engine) {
    engine->doubt.failed[engine->probe.cycle % DOUBT_FAILURES]++;
}

void doubt_member_refuted(selkie *engine, uint32_t slot) {
    engine->doubt.refuted++;
    members_note_refutation(&engine->members, slot, period(engine));
}

/* Returns true if many members fail at once. That is probably the network, and they will be back. */
static bool many_fail(const selkie *engine) {
    uint32_t failing = engine->members.suspects;
    for (uint32_t i = 0; i < DOUBT_FAILURES; i++) {
        failing += engine->doubt.failed[i];
    }
    uint64_t percent = engine->config.confirmed_most_percent;
    return failing > 1 && (uint64_t)failing * 100 > percent * (engine->members.active + 1u);
}

/* Returns true if there were more refutations than half of the members: packets get lost everywhere. */
static bool many_refute(const selkie *engine) {
    uint64_t refuted = (uint64_t)engine->doubt.refuted + engine->doubt.refuted_before;
    return refuted > 8 && refuted * 2 > engine->members.active;
}

static bool has_refuted(const selkie *engine, uint32_t slot) {
    uint8_t refuted = members_last_refutation(&engine->members, slot);
    return refuted != 0 && (refuted == period(engine) || refuted == period_before(engine));
}

bool doubt_crash(const selkie *engine, uint32_t slot) {
    return engine->awareness > 0 || many_fail(engine) || many_refute(engine) || has_refuted(engine, slot);
}
