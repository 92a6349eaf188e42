/* What `selkie jobs` shows after late results and refusals. */
#define _POSIX_C_SOURCE 200809L

#include "jobs/scenario.h"

static void assert_latest_everywhere(const struct call *call) {
    for (unsigned i = 0; i < site.count; i++) {
        assert_string_equal(site_job(i).latest.id, call->admission.run.id);
    }
}

static void assert_last_everywhere(const struct call *call) {
    for (unsigned i = 0; i < site.count; i++) {
        assert_string_equal(site_job(i).last.id, call->admission.run.id);
        assert_int_equal(site_job(i).last.state, JOB_SUCCEEDED);
    }
}

static bool is_missed_on(unsigned machine) {
    const struct job job = site_job(machine);
    return job_is_missed(&job);
}

/* Lets the owner begin a run that ends half a period after the next calls, and cuts the owner off. Returns the run that
 * the other machines start at those calls. */
static const struct call *move_job_from_long_run(unsigned owner) {
    (void)calls_begin(owner, 3 * SCENARIO_PERIOD_MS / 2);
    site_run(1000);
    site.cuts[0] = ONLY(owner);
    site_run(SCENARIO_PERIOD_MS - 1000);
    const struct round round = scenario_call(ALL_BUT(owner));
    const struct round_result result = scenario_await(&round);
    assert_int_equal(result.runs, 1);
    site_run(SCENARIO_PERIOD_MS);
    return round.calls[result.runner];
}

SITE_TEST(the_late_result_of_a_cut_off_machine_does_not_replace_a_newer_run) {
    const struct call *newer = move_job_from_long_run(scenario_start_with_runs(3));
    site.cuts[0] = 0;
    site_run(SCENARIO_PERIOD_MS);
    assert_latest_everywhere(newer);
    assert_last_everywhere(newer);
}

/* After its restart, no agent remembers the newer result. */
SITE_TEST(the_start_of_the_newer_run_outlasts_its_agent) {
    const struct call *newer = move_job_from_long_run(scenario_start_with_runs(3));
    site_kill_agent(newer->machine);
    site_run(1000);
    site_start_agent(newer->machine);
    site.cuts[0] = 0;
    site_run(SCENARIO_PERIOD_MS);
    assert_latest_everywhere(newer);
}

SITE_TEST(the_result_that_has_waited_for_a_frozen_agent_does_not_replace_a_newer_run) {
    const unsigned owner = scenario_start_with_runs(3);
    (void)calls_begin(owner, 2000);
    site_run(1000);
    site_freeze(owner, 3 * SCENARIO_PERIOD_MS / 2);
    site_run(SCENARIO_PERIOD_MS - 1000);
    const struct round round = scenario_call(ALL_BUT(owner));
    const struct round_result result = scenario_await(&round);
    assert_int_equal(result.runs, 1);
    site_run(SCENARIO_PERIOD_MS);
    assert_last_everywhere(round.calls[result.runner]);
}

/* The other machines may have run the job, so only the refused agent reports it. */
SITE_TEST(a_refused_owner_shows_the_job_as_missed_until_the_next_run) {
    const unsigned owner = scenario_start_with_runs(3), other = scenario_successor();
    site.cuts[0] = ONLY(owner);
    assert_int_equal(scenario_run_period(ONLY(owner)).failures, 1);
    assert_true(is_missed_on(owner));
    site.cuts[0] = 0;
    site_run(SCENARIO_PERIOD_MS);
    assert_true(is_missed_on(owner));
    assert_false(is_missed_on(other));
    assert_int_equal(scenario_run_period(ALL_MACHINES).runs, 1);
    assert_false(is_missed_on(owner));
}

SITE_TEST(a_quorum_that_cannot_be_met_shows_on_all_machines_until_the_next_run) {
    const unsigned owner = scenario_start_with_runs(3), other = scenario_successor();
    site.quorum = site.count + 1;
    assert_int_equal(scenario_run_period(ONLY(owner)).failures, 1);
    assert_true(is_missed_on(owner) && is_missed_on(other));
    site.quorum = 0;
    assert_int_equal(scenario_run_period(ALL_MACHINES).runs, 1);
    assert_false(is_missed_on(owner) || is_missed_on(other));
}

SITE_TEST(a_filter_that_no_machine_passes_fails_each_call) {
    const unsigned owner = scenario_start_with_runs(3);
    site.has_filter = true;
    const struct round round = scenario_call(ALL_MACHINES);
    assert_int_equal(scenario_await(&round).failures, site.count);
    assert_int_equal(round.calls[owner]->admission.call.refusal, JOB_REFUSAL_NO_OWNER);
    assert_true(is_missed_on(owner));
}
