/* Other machines run the job if its owner does not call it, and hand it back without a second run. */
#define _POSIX_C_SOURCE 200809L

#include "jobs/scenario.h"

static unsigned find_lowest(unsigned machines) {
    return (unsigned)__builtin_ctz(machines);
}

/* Each caller of a job that has never run stands in. */
SITE_TEST(of_stand_ins_at_the_same_moment_the_lowest_address_wins) {
    const unsigned owner = scenario_start(5);
    const struct round_result result = scenario_run_period(ALL_BUT(owner));
    assert_true(result.runs == 1 && result.failures == 0);
    assert_int_equal(result.runner, find_lowest(ALL_BUT(owner)));
}

/* The claims never get all confirmations, and the hung member may be on the path between them. */
SITE_TEST(two_stand_ins_run_the_job_once_while_a_member_hangs) {
    for (unsigned hung = 0; hung < 5; hung++) {
        const unsigned owner = scenario_start(5);
        if (hung == owner) {
            continue;
        }
        const unsigned others = ALL_BUT(owner) & ~ONLY(hung);
        const struct round round = scenario_call(others & ~ONLY(find_lowest(others)));
        site_run(JOB_STAND_IN_WAIT_MS - 10);
        site_freeze(hung, 20000);
        const struct round_result result = scenario_await(&round);
        assert_true(result.runs == 1 && result.failures == 0);
    }
}

/* The owner would start without confirmation, so a majority of the other members is not enough. */
SITE_TEST(a_stand_in_starts_only_when_the_owner_has_its_claim) {
    enum { FREEZE_MS = 1500 }; /* too short for a failure */
    const unsigned owner = scenario_start(5), stand_in = find_lowest(ALL_BUT(owner));
    const struct round round = scenario_call(ONLY(stand_in));
    site_run(JOB_STAND_IN_WAIT_MS - 10);
    site_freeze(owner, FREEZE_MS);
    site_run(FREEZE_MS);
    assert_int_equal(round.calls[stand_in]->admission.call.state, JOB_CALL_CLAIMING);
    assert_int_equal(scenario_await(&round).runs, 1);
}

SITE_TEST(the_job_runs_once_whenever_the_owner_calls_during_the_claim_of_a_stand_in) {
    for (uint64_t lag_ms = JOB_STAND_IN_WAIT_MS - 20; lag_ms < JOB_STAND_IN_WAIT_MS + 120; lag_ms += 10) {
        const unsigned owner = scenario_start(3);
        struct round round = scenario_call(ALL_BUT(owner));
        site_run(lag_ms);
        round.calls[owner] = calls_begin(owner, 100);
        const struct round_result result = scenario_await(&round);
        assert_true(result.runs == 1 && result.failures == 0);
    }
}

SITE_TEST(the_third_call_without_a_run_stands_in_for_a_live_machine) {
    const unsigned owner = scenario_start(3);
    struct round round = scenario_call(ONLY(owner));
    assert_int_equal(scenario_await(&round).runs, 1);
    site_run(SCENARIO_PERIOD_MS);
    for (unsigned call = 1; call <= JOB_MISS_CALLS; call++) {
        assert_int_equal(scenario_run_period(ALL_BUT(owner)).runs, call == JOB_MISS_CALLS ? 1 : 0);
    }
    assert_int_equal(scenario_run_period(ALL_BUT(owner)).runs, 1);
}

SITE_TEST(an_owner_that_boots_and_catches_up_leaves_the_period_to_its_successor) {
    const unsigned owner = scenario_start_with_runs(3);
    site_shut_down(owner);
    site_run(SCENARIO_PERIOD_MS);
    struct round round = scenario_call(ALL_BUT(owner));
    assert_int_equal(scenario_await(&round).runs, 1);
    site_run(SCENARIO_PERIOD_MS / 2);
    site_start_agent(owner);
    round = scenario_call(ONLY(owner));
    assert_int_equal(scenario_await(&round).runs, 0);
    assert_int_equal(round.calls[owner]->outcome, CALL_YIELDED);
    site_run(SCENARIO_PERIOD_MS / 2);
    const struct round_result result = scenario_run_period(ALL_MACHINES);
    assert_true(result.runs == 1 && result.runner == owner);
}

SITE_TEST(each_period_runs_once_in_a_rolling_upgrade_and_its_rollback) {
    site_init(5, 1);
    for (unsigned i = 0; i < site.count; i++) {
        site.machines[i].is_old = true;
    }
    site_start_all();
    for (unsigned step = 0; step < 2 * site.count; step++) {
        const unsigned machine = step % site.count;
        site_stop_agent(machine);
        site_run(1000);
        assert_int_equal(scenario_run_period(ALL_BUT(machine)).runs, 1);
        site.machines[machine].is_old = !site.machines[machine].is_old;
        site_start_agent(machine);
        site_run(SCENARIO_PERIOD_MS);
        const struct round_result result = scenario_run_period(ALL_MACHINES);
        assert_true(result.runs == 1 && result.failures == 0);
    }
}

/* Each machine makes its next call when the previous one has ended, as a handler does. Returns the number of runs. */
static unsigned handle_events(const uint64_t *offsets_ms, unsigned count, uint64_t duration_ms) {
    struct call *calls[SITE_MACHINES] = {};
    unsigned next[SITE_MACHINES] = {}, runs = 0, handled = 0;
    for (const uint64_t began_ms = site_now(); handled < count * site.count; site_run(10)) {
        assert_true(site_now() - began_ms < 10 * (uint64_t)SCENARIO_PERIOD_MS);
        for (unsigned i = 0; i < site.count; i++) {
            if (calls[i] != NULL && calls[i]->is_done) {
                runs += calls[i]->outcome == CALL_STARTED ? 1 : 0;
                handled++;
                calls[i] = NULL;
            }
            if (calls[i] == NULL && next[i] < count && site_now() - began_ms >= offsets_ms[next[i]]) {
                calls[i] = calls_begin(i, duration_ms);
                next[i]++;
            }
        }
    }
    return runs;
}

SITE_TEST(a_handler_runs_each_event_once_although_the_stand_in_is_behind_the_owner) {
    static const uint64_t offsets_ms[] = {0, 0, 0, 0, 0, 0, 5300, 19000, 33000};
    const unsigned count = sizeof offsets_ms / sizeof *offsets_ms;
    for (uint64_t duration_ms = 100; duration_ms <= 10000; duration_ms *= 100) {
        const unsigned owner = scenario_start_with_runs(3);
        site_shut_down(owner);
        site_run(SCENARIO_PERIOD_MS);
        assert_int_equal(scenario_run_period(ALL_BUT(owner)).runs, 1);
        site_start_agent(owner);
        site_run(SCENARIO_PERIOD_MS);
        assert_int_equal(handle_events(offsets_ms, count, duration_ms), count);
        site_run(SCENARIO_PERIOD_MS);
        (void)scenario_run_period(ALL_MACHINES);
        assert_int_equal(scenario_run_period(ALL_MACHINES).runner, owner);
        (void)site_free(NULL);
    }
}
