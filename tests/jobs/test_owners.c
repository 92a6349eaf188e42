/* An owner asks a majority and claims the job before it starts. */
#define _POSIX_C_SOURCE 200809L

#include "jobs/scenario.h"

#include <stdio.h>

static enum job_refusal refusal_of(const struct call *call) {
    assert_int_equal(call->outcome, CALL_FAILED);
    return call->admission.call.refusal;
}

static void await_claim(const struct call *call) {
    SITE_UNTIL(call->admission.call.state == JOB_CALL_CLAIMING, 100);
}

SITE_TEST(a_healthy_owner_starts_at_once_with_a_confirmed_claim) {
    const unsigned owner = scenario_start_with_runs(5);
    const struct round round = scenario_call(ALL_MACHINES);
    assert_int_equal(scenario_await(&round).runs, 1);
    assert_true(round.calls[owner]->admission.call.is_confirmed);
    assert_true(round.calls[owner]->decided_ms - round.calls[owner]->called_ms < JOB_SPREAD_MS);
}

/* Machine 0 is the oldest member, and so the root of the store's tree. */
SITE_TEST(the_owner_starts_within_a_second_whichever_member_hangs) {
    const unsigned owner = scenario_start_with_runs(5);
    assert_int_not_equal(owner, 0);
    for (unsigned hung = 0; hung < site.count; hung++) {
        if (hung == owner) {
            continue;
        }
        site.no_overlap = hung % 2 == 0;
        site_freeze(hung, 20000);
        const struct round round = scenario_call(ALL_BUT(hung));
        const struct round_result result = scenario_await(&round);
        assert_true(result.runs == 1 && result.runner == owner && result.failures == 0);
        assert_true(round.calls[owner]->decided_ms - round.calls[owner]->called_ms < 1000);
        site_run(SCENARIO_PERIOD_MS);
    }
}

SITE_TEST(an_owner_in_the_minority_refuses_although_its_list_has_all_members) {
    const unsigned owner = scenario_start_with_runs(5);
    site.cuts[0] = ONLY(owner);
    const struct round round = scenario_call(ALL_MACHINES);
    assert_int_equal(scenario_await(&round).runs, 1);
    assert_int_equal(refusal_of(round.calls[owner]), JOB_REFUSAL_NO_QUORUM);
}

SITE_TEST(the_survivor_of_a_pair_runs_the_job_unless_it_needs_a_quorum) {
    const unsigned owner = scenario_start_with_runs(2);
    site_crash(owner);
    assert_int_equal(scenario_run_period(ALL_BUT(owner)).runs, 1);
    site.quorum = 2;
    const struct round round = scenario_call(ALL_BUT(owner));
    assert_int_equal(scenario_await(&round).runs, 0);
    assert_int_equal(refusal_of(round.calls[1 - owner]), JOB_REFUSAL_NO_QUORUM);
}

SITE_TEST(an_owner_that_is_cut_off_while_it_claims_loses_its_majority) {
    const unsigned owner = scenario_start_with_runs(5);
    const struct round round = scenario_call(ONLY(owner));
    await_claim(round.calls[owner]);
    site.cuts[0] = ONLY(owner);
    assert_int_equal(scenario_await(&round).runs, 0);
    assert_int_equal(refusal_of(round.calls[owner]), JOB_REFUSAL_NO_QUORUM);
}

SITE_TEST(an_owner_that_is_paused_while_it_claims_yields_to_its_successor) {
    const unsigned owner = scenario_start_with_runs(5), successor = scenario_successor();
    const struct round round = scenario_call(ALL_MACHINES);
    await_claim(round.calls[owner]);
    site_freeze(owner, 12000); /* long enough to fail, and too short for the client's timeout */
    const struct round_result result = scenario_await(&round);
    assert_true(result.runs == 1 && result.runner == successor && result.failures == 0);
}

/* A pair needs no answers, so only the pause itself tells the owner that its claim may be gone. */
SITE_TEST(the_owner_of_a_pair_claims_anew_after_a_pause) {
    const unsigned owner = scenario_start_with_runs(2);
    const struct round round = scenario_call(ALL_MACHINES);
    await_claim(round.calls[owner]);
    site_freeze(owner, 12000);
    const struct round_result result = scenario_await(&round);
    assert_true(result.runs == 1 && result.runner != owner && result.failures == 0);
}

/* The owner has its majority before the stores have found each other. The time of the repair varies that race. */
SITE_TEST(an_owner_that_returns_from_a_cut_waits_for_the_runs_that_it_has_missed) {
    const unsigned owner = scenario_start_with_runs(5);
    const unsigned minority = ONLY(owner) | ONLY(owner == 4 ? 3 : 4);
    site.network.delay_us = 10000;
    for (uint64_t repair_ms = 1000; repair_ms < 4000; repair_ms += 300) {
        site.cuts[0] = minority;
        site_run(SCENARIO_PERIOD_MS);
        const struct round round = scenario_call(ALL_MACHINES);
        site_run(repair_ms);
        site.cuts[0] = 0;
        assert_int_equal(scenario_await(&round).runs, 1);
        site_run(SCENARIO_PERIOD_MS);
        assert_int_equal(scenario_run_period(ALL_MACHINES).runs, 1);
    }
}

/* Returns how long an owner keeps a claim that nobody confirms, if its majority has answered after this time. */
static uint64_t time_unconfirmed_claim(uint64_t majority_ms) {
    const struct job_calls no_calls = {};
    struct job_view view = {.owner = JOB_OWNER_SELF, .is_eligible = true, .store = JOB_STORE_READY};
    struct job_call call;
    job_call_init(&call, (struct job_call_options){}, &view, &no_calls);
    for (; !job_call_has_ended(&call); view.steady_ms += JOB_POLL_MS) {
        view.has_quorum = view.steady_ms >= majority_ms;
        view.has_quorum_since_claim = view.has_quorum;
        job_call_step(&call, &view, &no_calls);
    }
    assert_int_equal(call.state, JOB_CALL_STARTED);
    return call.age_ms - call.claimed_ms;
}

/* After a cut, the owner can have its majority before it hears that it has failed, and that its successor has run the
 * job. On the site, that takes the loss of certain packets. */
TEST(an_owner_that_had_to_wait_for_its_majority_waits_for_the_confirmation_too) {
    assert_int_equal(time_unconfirmed_claim(0), JOB_SPREAD_MS);
    assert_int_equal(time_unconfirmed_claim(JOB_MAJORITY_MS / 2), JOB_CONFIRMATION_MS);
}

/* The call is older than the other machine's run, however late the agent reads it. */
SITE_TEST(a_call_that_has_waited_for_a_frozen_agent_yields_to_the_run_since) {
    const unsigned owner = scenario_start_with_runs(3);
    site_freeze(owner, 11000);
    const struct round_result result = scenario_run_period(ALL_MACHINES);
    assert_true(result.runs == 1 && result.runner != owner && result.failures == 0);
}

SITE_TEST(no_overlap_refuses_while_the_run_goes_on_and_the_job_is_not_missed) {
    const unsigned owner = scenario_start_with_runs(3);
    site.no_overlap = true;
    (void)calls_begin(owner, SCENARIO_PERIOD_MS + 5000);
    site_run(SCENARIO_PERIOD_MS);
    const struct round round = scenario_call(ALL_MACHINES);
    assert_int_equal(scenario_await(&round).runs, 0);
    assert_int_equal(refusal_of(round.calls[owner]), JOB_REFUSAL_OVERLAP);
    site_run(SCENARIO_PERIOD_MS);
    const struct job job = site_job(owner);
    assert_false(job_is_missed(&job));
}

SITE_TEST(machines_that_boot_together_run_the_job_once) {
    (void)scenario_start_with_runs(5);
    struct round round = {};
    for (unsigned i = 0; i < site.count; i++) {
        site_crash(i);
    }
    site_run(SCENARIO_PERIOD_MS);
    for (unsigned i = 0; i < site.count; i++) {
        site_start_agent(i);
        round.calls[i] = calls_begin(i, 100);
        site_run(1000);
    }
    assert_int_equal(scenario_await(&round).runs, 1);
}

static void write_bulk(unsigned machine, uint64_t version) {
    enum { KEYS = 600, VALUE_SIZE = 2000 };
    const uint64_t value[VALUE_SIZE / sizeof version] = {version};
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        snprintf(key, sizeof key, "bulk/%u", i);
        const struct selkie_kv_entry entry = {
            .struct_size = sizeof entry, .key = key, .value = value, .value_size = sizeof value};
        assert_int_equal(selkie_node_kv_set(jobs_node(site_enter(machine)), &entry), 0);
    }
}

/* The other side has so many writes that they arrive after its confirmations.
 * Nobody has considered this process failed, and its store is synced, but only with its own side. */
SITE_TEST(an_owner_that_boots_in_a_cut_waits_for_the_runs_of_the_other_side) {
    const unsigned owner = scenario_start_with_runs(5), neighbour = owner == 4 ? 3 : 4;
    site.network.delay_us = 10000;
    for (uint64_t repair_ms = 1000; repair_ms < 8000; repair_ms += 1500) {
        site.cuts[0] = ONLY(owner) | ONLY(neighbour);
        site_crash(owner);
        site_run(SCENARIO_PERIOD_MS / 2);
        site_start_agent(owner);
        write_bulk(owner == 0 ? 1 : 0, repair_ms);
        site_run(SCENARIO_PERIOD_MS / 2);
        const struct round round = scenario_call(ALL_MACHINES);
        site_run(repair_ms);
        site.cuts[0] = 0;
        assert_int_equal(scenario_await(&round).runs, 1);
        site_run(SCENARIO_PERIOD_MS);
        assert_int_equal(scenario_run_period(ALL_MACHINES).runs, 1);
    }
}
