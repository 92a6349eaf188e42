#include "agent/checks/health.h"

#include "base/minmax.h"

enum { FAILURES_DEFAULT = 2, PAUSE_AFTER_FAILURE_MS = 2000, TIMEOUT_MIN_MS = 1000, TIMEOUT_MAX_MS = 5000 };

/* The first result after a pause is ignored. If all results are late, the machine is too slow to wait for a better
 * one. */
static bool counts_as_failure(struct health *health, enum health_result result) {
    bool is_excused = result == RESULT_LATE && !health->was_late;
    health->was_late = is_excused;
    return !is_excused;
}

bool health_add(struct health *health, enum health_result result, unsigned failures) {
    enum health_state before = health->state;
    health->is_urgent = result != RESULT_PASSED;
    if (result == RESULT_PASSED) {
        *health = (struct health){.state = HEALTH_PASSING};
    } else if (result != RESULT_NONE && before != HEALTH_FAILING && counts_as_failure(health, result) &&
               ++health->failures >= (failures != 0 ? failures : FAILURES_DEFAULT)) {
        health->state = HEALTH_FAILING;
    }
    return health->state != before;
}

uint64_t health_pause_ms(const struct health *health, uint64_t every_ms) {
    uint64_t half_ms = every_ms / 2;
    uint64_t soon_ms = min_u64(half_ms, PAUSE_AFTER_FAILURE_MS);
    return health->is_urgent ? soon_ms : every_ms;
}

uint64_t health_timeout_ms(uint64_t every_ms) {
    return clamp_u64(every_ms, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS);
}
