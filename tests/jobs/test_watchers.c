/* A caller that does not start the job exits with 0 only on evidence that another machine does. */
#define _POSIX_C_SOURCE 200809L

#include "jobs/scenario.h"

static unsigned blocked_ends;

static bool drops_between_blocked_ends(unsigned from, unsigned to) {
    return (ONLY(from) | ONLY(to)) == blocked_ends;
}

static void assert_all_fail_with(const struct round *round, enum job_refusal refusal) {
    assert_int_equal(scenario_await(round).runs, 0);
    for (unsigned i = 0; i < site.count; i++) {
        if (round->calls[i] != NULL) {
            assert_int_equal(round->calls[i]->outcome, CALL_FAILED);
            assert_int_equal(round->calls[i]->admission.call.refusal, refusal);
        }
    }
}

SITE_TEST(an_answer_of_the_runner_is_evidence) {
    const unsigned owner = scenario_start_with_runs(5);
    const uint64_t called_ms = site_now();
    const struct round round = scenario_call(ALL_BUT(owner));
    const struct round_result result = scenario_await(&round);
    assert_true(result.runs == 0 && result.failures == 0 && site_now() - called_ms < 2 * JOB_GOSSIP_MS);
}

SITE_TEST(the_successor_runs_the_job_if_the_owner_has_just_crashed) {
    const unsigned owner = scenario_start_with_runs(5), successor = scenario_successor();
    site_crash(owner);
    site_run(1000);
    const struct round_result result = scenario_run_period(ALL_BUT(owner));
    assert_true(result.runs == 1 && result.runner == successor && result.failures == 0);
}

SITE_TEST(the_job_does_not_run_again_if_the_owner_crashes_after_its_run) {
    const unsigned owner = scenario_start_with_runs(5);
    struct round round = scenario_call(ONLY(owner));
    assert_int_equal(scenario_await(&round).runs, 1);
    site_run(1000);
    site_crash(owner);
    site_run(JOB_SAME_MOMENT_MS + 1000); /* so the run counts only because it is in the last tenth of the period */
    round = scenario_call(ALL_BUT(owner));
    const struct round_result result = scenario_await(&round);
    assert_true(result.runs == 0 && result.failures == 0);
}

SITE_TEST(a_first_call_cannot_tell_if_a_runner_that_fails_has_run_the_job) {
    const unsigned owner = scenario_start(5);
    struct round round = scenario_call(ONLY(owner));
    assert_int_equal(scenario_await(&round).runs, 1);
    site_run(SCENARIO_PERIOD_MS);
    site_crash(owner);
    round = scenario_call(ALL_BUT(owner));
    assert_all_fail_with(&round, JOB_REFUSAL_RUNNER_LOST);
}

/* Its cron has missed the period, so its answer says nothing. */
SITE_TEST(a_runner_that_reboots_while_it_is_watched_is_no_evidence) {
    const unsigned owner = scenario_start_with_runs(5);
    site_crash(owner);
    const struct round round = scenario_call(ALL_BUT(owner));
    site_run(1000);
    site_start_agent(owner);
    assert_all_fail_with(&round, JOB_REFUSAL_RUNNER_SILENT);
}

/* The call begins to watch only after the boot, because it has been about to stand in. */
SITE_TEST(a_runner_that_has_booted_since_the_call_is_no_evidence) {
    const unsigned owner = scenario_start_with_runs(5), successor = scenario_successor();
    site_crash(owner);
    site_run(SCENARIO_PERIOD_MS);
    const struct round round = scenario_call(ALL_BUT(owner) & ~ONLY(successor));
    site_run(1000);
    site_start_agent(owner);
    assert_all_fail_with(&round, JOB_REFUSAL_RUNNER_SILENT);
}

SITE_TEST(the_call_of_a_runner_whose_agent_restarts_still_runs_the_job) {
    const unsigned owner = scenario_start_with_runs(5);
    struct round round = scenario_call(ONLY(owner));
    site_kill_agent(owner);
    const struct round others = scenario_call(ALL_BUT(owner));
    site_run(1000);
    site_start_agent(owner);
    assert_int_equal(scenario_await(&round).runs, 1);
    const struct round_result result = scenario_await(&others);
    assert_true(result.runs == 0 && result.failures == 0);
}

SITE_TEST(a_caller_without_a_direct_path_to_the_runner_relies_on_the_majority) {
    const unsigned owner = scenario_start_with_runs(5), caller = scenario_successor();
    blocked_ends = ONLY(owner) | ONLY(caller);
    site.drops = drops_between_blocked_ends;
    const struct round round = scenario_call(ONLY(caller));
    (void)scenario_await(&round);
    assert_int_equal(round.calls[caller]->outcome, CALL_YIELDED);
    assert_true(round.calls[caller]->decided_ms - round.calls[caller]->called_ms >= JOB_EVIDENCE_MS);
}

SITE_TEST(a_caller_that_is_cut_off_fails) {
    (void)scenario_start_with_runs(5);
    const unsigned caller = scenario_successor();
    site.cuts[0] = ONLY(caller);
    const struct round round = scenario_call(ALL_MACHINES);
    assert_int_equal(scenario_await(&round).runs, 1);
    assert_int_equal(round.calls[caller]->outcome, CALL_FAILED);
}
