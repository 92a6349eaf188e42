/* The sentences with which a report starts. */
#include "lab/result/findings.h"

#include "cli/memory.h"
#include "lab/chart/number.h"
#include "lab/flags.h"
#include "lab/run/run_sweep.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* Expect a sentence, which may be only the beginning of one. */
static void expect_finding(const struct findings *findings, bool is_good, const char *sentence) {
    char all[FINDINGS_MAX * DESCRIPTION_SIZE] = "";
    for (unsigned i = 0; i < findings->count; i++) {
        char *text = memory_copy(findings->list[i].text);
        number_text_to_ascii(text);
        bool is_same = strncmp(text, sentence, strlen(sentence)) == 0 && findings->list[i].is_good == is_good;
        strcat(strcat(all, text), "\n");
        free(text);
        if (is_same) {
            return;
        }
    }
    fail_msg("\"%s\" is not among\n%s", sentence, all);
}

static void expect_of_run(const char *flags, bool is_good, const char *sentence) {
    struct result *result = result_of(flags);
    struct findings findings;
    findings_of_run(&findings, result);
    expect_finding(&findings, is_good, sentence);
    free_result(result);
}

TEST(crashes_and_farewells_are_noticed_or_not) {
    expect_of_run("--members 20 --crash 1@5s --duration 40s", true, "All others noticed the crash, after ");
    expect_of_run("--members 20 --crash 3@5s --duration 40s", true, "All others noticed each of 3 crashes, after ");
    expect_of_run("--members 20 --crash 3@5s --duration 7s", false,
                  "3 of 3 crashes were not noticed by all others by the end.");
    expect_of_run("--members 20 --crash 3@5s --duration 7s", false,
                  "The run was too short for suspicions to end: use --duration 1");
    expect_of_run("--members 20 --crash 1@5s --duration 7s", false, "Not all others noticed the crash by the end.");
    expect_of_run("--members 20 --crash 1@5s,for=1s", true,
                  "The member that crashed ran again before all others had noticed.");
    expect_of_run("--members 20 --crash 3@5s,for=1s", true,
                  "3 of 3 members that crashed ran again before all others had noticed.");
    expect_of_run("--members 20 --crash all@5s", true, "Nobody could notice what happened to 20 members.");
    expect_of_run("--members 20 --leave 1@5s --duration 5001ms", false,
                  "Not all others learned that the member left by the end.");
    expect_of_run("--members 20 --leave 3@5s --duration 5001ms", false,
                  "3 of 3 farewells did not reach all others by the end.");
    expect_of_run("--members 20 --leave 1@5s --duration 9s", true, "All others learned that the member left, after ");
    expect_of_run("--members 20 --leave 5@5s --duration 9s", true, "All others learned that 5 members left, after ");
}

TEST(impaired_members_are_counted_once) {
    expect_of_run("--members 50 --pause 3@5s,for=5s --duration 20s", true,
                  "3 paused members were suspected, none was declared down.");
    expect_of_run("--members 50 --pause m3@5s,for=4s,gap=4s --duration 30s", true,
                  "The paused member was suspected, but not declared down.");
    expect_of_run("--members 50 --isolate 4@5s --duration 60s", true, "4 isolated members were declared down.");
    expect_of_run("--members 50 --slow 2@5s,by=1ms --duration 10s", true, "None of 2 slow members was suspected.");
}

TEST(some_impaired_members_may_fare_better_than_others) {
    expect_of_run("--members 50 --slow 2@5s,by=1ms --slow 1@5s,by=2s", true,
                  "Of 3 slow members, 1 was suspected, and 1 declared down.");
    expect_of_run("--members 50 --slow 2@5s,by=1ms --slow 1@5s,by=2s --duration 9s", true,
                  "Of 3 slow members, 1 was suspected, and none was declared down.");
}

TEST(new_and_restarted_members_have_to_know_all_others) {
    expect_of_run("--members 20 --join 1@5s --duration 20s", true, "The new member knew all others after ");
    expect_of_run("--members 20 --join 5@5s --duration 20s", true, "5 new members knew all others after ");
    expect_of_run("--members 20 --restart 1@5s --duration 20s", true, "The restarted member knew all others after ");
    expect_of_run("--members 20 --restart all@5s,stagger=1s --duration 40s", true,
                  "20 restarted members knew all others after ");
    expect_of_run("--members 20 --join 5@5s --duration 5002ms", false,
                  "5 of 5 new members did not know all others at the end, 2.00 ms after the last start.");
}

TEST(false_alarms_are_counted_as_incidents) {
    struct result *result = result_of("--members 5 --duration 2s");
    struct findings findings;
    findings_of_run(&findings, result);
    expect_finding(&findings, true, "No healthy member was suspected or declared down.");
    result->alarms.about_healthy.suspects = 70;
    result->alarms.suspicion_incidents = 1;
    findings_of_run(&findings, result);
    expect_finding(&findings, true, "No healthy member was declared down. One was suspected, once.");
    result->alarms.suspicion_incidents = 2;
    findings_of_run(&findings, result);
    expect_finding(&findings, true, "No healthy member was declared down. Healthy members were suspected 2 times.");
    result->alarms.about_healthy.downs = 40;
    result->alarms.down_incidents = 3;
    result->alarms.members_hit = 2;
    findings_of_run(&findings, result);
    expect_finding(
        &findings, false,
        "2 healthy members were declared down, in 3 incidents, but only by members to which something happened.");
    result->alarms.by_healthy.downs = 1;
    findings_of_run(&findings, result);
    expect_finding(&findings, false, "2 healthy members were declared down, in 3 incidents.");
    free_result(result);
}

TEST(three_expected_incidents_are_the_bound_when_there_was_none) {
    assert_true(fabs(exp(-incident_rate_bound(3600)) - 0.05) < 1e-9);
}

static void expect_of_sweep(const char *flags, const char *sentence) {
    struct sim_options *options = options_from(flags);
    struct sweep_result result;
    struct findings findings;
    struct error error;
    assert_true(run_sweep(&options->sweep, &options->scenario, 2, &result, NULL, NULL, &error));
    findings_of_sweep(&findings, &result);
    expect_finding(&findings, true, sentence);
    sweep_result_free(&result);
    sim_options_free(options);
    free(options);
}

TEST(a_sweep_says_what_became_of_its_events) {
    expect_of_sweep("--members 20 --crash 2@5s --seeds 1..5", "All others noticed each of 10 crashes, after ");
    expect_of_sweep("--members 20 --crash 1@5s,for=1s --seeds 1..5",
                    "5 of 5 members that crashed ran again before all others had noticed.");
    expect_of_sweep("--members 20 --pause 1@5s --sweep pause.for=1s,30s",
                    "Some paused members were declared down with 1 of 2 values, the first being pause.for=30s.");
    expect_of_sweep("--members 20 --pause 1@5s,for=30s --seeds 1..2", "Some paused members were declared down.");
    expect_of_sweep("--members 20 --pause 1@5s,for=1s --seeds 1..2", "No paused member was declared down in any run.");
}

/* A suspicion can end 62 s after the start. That leaves 10 members 36 s, or 0.1 member-hours, in the shorter run. */
TEST(a_sweep_quotes_the_highest_bound_of_its_points) {
    expect_of_sweep(
        "--members 10 --set confirmed_down_after=10s --sweep duration=600s,98s",
        "No healthy member was declared down in any run: with 95 % confidence, this happens at most 30.0 times");
}

TEST(a_sweep_names_the_point_that_was_too_short) {
    struct sim_options *options = options_from("--members 10 --crash 1@2s --duration 14s --sweep preset=lan,wan");
    struct sweep_result result;
    struct findings findings;
    struct error error;
    assert_true(run_sweep(&options->sweep, &options->scenario, 2, &result, NULL, NULL, &error));
    findings_of_sweep(&findings, &result);
    expect_finding(&findings, true,
                   "No healthy member was declared down in any run, but a suspicion can outlast a run.");
    expect_finding(&findings, false, "The run with preset=wan was too short for suspicions to end: use --duration ");
    expect_finding(&findings, false, "At the end of 1 of 2 runs, they did not agree on who was there.");
    sweep_result_free(&result);
    sim_options_free(options);
    free(options);
}
