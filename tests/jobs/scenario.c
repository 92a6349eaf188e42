#define _POSIX_C_SOURCE 200809L

#include "jobs/scenario.h"

#include <stdlib.h>

unsigned scenario_start(unsigned count) {
    site_init(count, 1);
    site_start_all();
    site.is_traced = getenv("SELKIE_TRACE") != NULL;
    return site_owner(0);
}

struct round scenario_call(unsigned machines) {
    struct round round = {};
    for (unsigned i = 0; i < site.count; i++) {
        if ((machines & ONLY(i)) != 0) {
            round.calls[i] = calls_begin(i, 100);
        }
    }
    return round;
}

struct round_result scenario_await(const struct round *round) {
    struct round_result result = {};
    for (unsigned i = 0; i < site.count; i++) {
        if (round->calls[i] == NULL) {
            continue;
        }
        SITE_UNTIL(round->calls[i]->outcome != CALL_PENDING, SCENARIO_PERIOD_MS);
        if (round->calls[i]->outcome == CALL_STARTED) {
            result.runs++;
            result.runner = i;
        } else if (round->calls[i]->outcome == CALL_FAILED) {
            result.failures++;
        }
    }
    return result;
}

struct round_result scenario_run_period(unsigned machines) {
    const uint64_t end_ms = site_now() + SCENARIO_PERIOD_MS;
    const struct round round = scenario_call(machines);
    const struct round_result result = scenario_await(&round);
    site_run(end_ms - site_now());
    return result;
}

unsigned scenario_start_with_runs(unsigned count) {
    const unsigned owner = scenario_start(count);
    for (unsigned period = 0; period < 2; period++) {
        const struct round_result result = scenario_run_period(ALL_MACHINES);
        assert_true(result.runs == 1 && result.runner == owner && result.failures == 0);
    }
    return owner;
}

unsigned scenario_successor(void) {
    unsigned owners[SITE_MACHINES];
    assert_true(site_list_owners(0, owners) > 1);
    return owners[1];
}
