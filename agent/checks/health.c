#include "agent/checks/health.h"

#include "base/fnv.h"
#include "base/minmax.h"

#include <string.h>

enum {
    FAILURES_DEFAULT = 2,
    PAUSE_AFTER_FAILURE_MS = 2000,
    TIMEOUT_MIN_MS = 1000,
    TIMEOUT_MAX_MS = 5000,
    FLAP_MS = 120000
};

/* The first result after a pause is ignored. If all results are late, the machine is too slow to wait for a better
 * one. */
static bool counts_as_failure(struct health *health, enum health_result result) {
    bool is_excused = result == RESULT_LATE && !health->was_late;
    health->was_late = is_excused;
    return !is_excused;
}

static void add_success(struct health *health, enum check_status state, unsigned successes) {
    bool is_in_rotation = health->state == STATUS_PASSING || health->state == STATUS_WARNING;
    *health = (struct health){.state = health->state, .successes = health->successes + 1};
    if (is_in_rotation || health->successes >= successes) {
        *health = (struct health){.state = state};
    }
}

static void add_failure(struct health *health, unsigned failures) {
    health->successes = 0;
    if (health->state != STATUS_CRITICAL && ++health->failures >= (failures != 0 ? failures : FAILURES_DEFAULT)) {
        health->state = STATUS_CRITICAL;
    }
}

bool health_add(struct health *health, enum health_result result, unsigned failures, unsigned successes) {
    enum check_status before = health->state;
    health->is_urgent = true;
    if (result == RESULT_PASSED || result == RESULT_WARNED) {
        add_success(health, result == RESULT_PASSED ? STATUS_PASSING : STATUS_WARNING, successes);
    } else if (result != RESULT_NONE && counts_as_failure(health, result)) {
        add_failure(health, failures);
    }
    return health->state != before;
}

uint64_t health_pause_ms(const struct health *health, uint64_t every_ms) {
    uint64_t half_ms = every_ms / 2;
    uint64_t soon_ms = min_u64(half_ms, PAUSE_AFTER_FAILURE_MS);
    return health->is_urgent ? soon_ms : every_ms;
}

uint64_t health_spread_ms(const struct health *health, const char *id, uint64_t began_ms, uint64_t pause_ms,
                          uint64_t places) {
    /* Consecutive runs that decide a change of the state must not be closer together than the operator has set. */
    const bool is_failing_soon = health->state != STATUS_CRITICAL && health->failures > 0;
    if (is_failing_soon || health->successes > 0 || health->state == STATUS_STARTING || pause_ms == 0) {
        return began_ms + pause_ms;
    }
    const uint64_t offset_ms = fnv64_add(FNV64_INIT, id, strlen(id)) % places * (pause_ms / places);
    return began_ms + pause_ms - (began_ms + offset_ms) % pause_ms;
}

unsigned health_add_fall(struct health_falls *falls, uint64_t now_ms) {
    if (now_ms - falls->latest_ms >= FLAP_MS) {
        falls->count = 0;
    }
    falls->latest_ms = now_ms;
    return ++falls->count;
}

uint64_t health_timeout_ms(uint64_t every_ms) {
    return clamp_u64(every_ms, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS);
}
