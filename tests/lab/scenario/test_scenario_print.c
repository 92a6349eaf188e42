/* Scenarios as files, written and read. */
#define _POSIX_C_SOURCE 200809L

#include "lab/scenario/scenario_print.h"

#include "cli/config_file.h"
#include "lab/flags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static char *text_of(const struct sim_options *options) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    assert_non_null(out);
    scenario_print_file(out, &options->scenario, &options->sweep);
    fclose(out);
    return text;
}

static bool read_text(struct sim_options *options, const char *text, struct error *error) {
    memset(options, 0, sizeof *options);
    scenario_init(&options->scenario);
    return config_file_parse(text, "f", &sim_settings, options, error);
}

/* Field by field, because structs have padding. Events are compared as text. */
static void expect_same(const struct scenario *a, const struct scenario *b) {
    assert_int_equal(a->members, b->members);
    assert_int_equal(a->duration_us, b->duration_us);
    assert_int_equal(a->seed, b->seed);
    assert_int_equal(a->until_agreed, b->until_agreed);
    assert_int_equal(a->measured_kinds, b->measured_kinds);
    assert_int_equal(a->join, b->join);
    assert_int_equal(a->join_wait_us, b->join_wait_us);
    assert_int_equal(a->engine.preset, b->engine.preset);
    assert_memory_equal(a->engine.is_set, b->engine.is_set, sizeof a->engine.is_set);
    assert_memory_equal(a->engine.numbers, b->engine.numbers, sizeof a->engine.numbers);
    assert_int_equal(a->link.latency, b->link.latency);
    assert_int_equal(a->link.latency_us, b->link.latency_us);
    assert_int_equal(a->link.latency_high_us, b->link.latency_high_us);
    assert_int_equal(a->link.loss_ppm, b->link.loss_ppm);
    assert_int_equal(a->link.duplicate_ppm, b->link.duplicate_ppm);
    assert_int_equal(a->link.reorder_ppm, b->link.reorder_ppm);
    assert_int_equal(a->link.reorder_by_us, b->link.reorder_by_us);
    assert_int_equal(a->inbox_packets, b->inbox_packets);
    assert_int_equal(a->renews, b->renews);
    assert_int_equal(a->refuses, b->refuses);
    assert_int_equal(a->checks, b->checks);
    assert_int_equal(a->groups.count, b->groups.count);
    assert_int_equal(a->event_count, b->event_count);
}

static void expect_round_trip(const char *flags) {
    struct sim_options options, again;
    struct error error = {0};
    assert_true(read_flags(&options, flags, &error));
    char *once = text_of(&options);
    if (!read_text(&again, once, &error)) {
        fail_msg("%s: %s", once, error.text);
    }
    if (options.sweep.seed_count == 0) {
        expect_same(&again.scenario, &options.scenario);
    }
    char *twice = text_of(&again);
    assert_string_equal(once, twice);
    free(once);
    free(twice);
    sim_options_free(&again);
    sim_options_free(&options);
}

TEST(a_scenario_is_written_as_it_is_read) {
    expect_round_trip("");
    expect_round_trip("--members 1000 --duration 90s --seed 18 --preset wan-plain --until agreed --inbox 5 --renew no "
                      "--refuse yes --checks");
    expect_round_trip("--crash 1@2s --pause 1@3s,for=1s --leave 1@4s --about crash,leave");
    expect_round_trip("--join aligned --latency 5ms --loss 0.02% --duplicate 1% --reorder 5%:20ms");
    expect_round_trip("--join together@10s --latency lognormal:40ms..300ms");
    expect_round_trip("--join sequential --latency 1ms..1ms");
    expect_round_trip("--region us=30% --region asia=m50-69 --region-latency lognormal:80ms..200ms --region-loss 1% "
                      "--split asia@20s");
    expect_round_trip("--region us=30% --region-latency 70ms");
    expect_round_trip("--nodes --join sequential@100ms --sweep nodes=no,yes");
    expect_round_trip("--join together@2s --join 3@10s,stagger=1s --joi m7@20s --sweep join.who=1,2");
    expect_round_trip(
        "--group sick=5% --group well=m3-9 --crash 10@20s --pause sick@1s,for=8192ms,gap=64ms,until=50s "
        "--leave well@2s,for=5s --restart all@3s,stagger=100ms --slow 1@4s,by=150ms "
        "--clock 1@4s,by=-2.5% --isolate m7@5s,for=1s --deaf 2@6s --mute 2@7s "
        "--cut sick@8s,with=well,oneway=yes --split m0-4@9s --lossy 3@9s,by=80%,side=receive "
        "--block sick@9s,for=2s,gap=1s --bandwidth 1@10s,by=20kB,queue=1MB --heal @40s --pause 1@3s,for=3s,wake=yes");
    expect_round_trip("--seeds 1..10,17,20..21 --crash 3@2s --sweep crash.who=1,2,4 --sweep probe_period=700ms,1s");
    expect_round_trip("--set probe_period=2s --set suspects_hear_first=no --set periodic_gossip.every=0 "
                      "--set broadcast_share_percent=10 --set suspect_to_down_after=10.54s --set max_packet_size=512");
}

static void expect_error(const char *text, const char *message) {
    struct sim_options options;
    struct error error = {0};
    assert_false(read_text(&options, text, &error));
    assert_string_equal(error.text, message);
    sim_options_free(&options);
}

TEST(an_error_names_the_line) {
    expect_error("members 10\n\ncrsh 1@2s\n", "f:3: unknown setting \"crsh\": did you mean crash?");
    expect_error("members\n", "f:1: members needs a value: N");
    expect_error("checks maybe\n", "f:1: checks: \"maybe\" is neither yes nor no");
    expect_error("# one\nmembers x", "f:2: members: \"x\" is not a whole number from 1 to 65535");
    expect_error("crash sick@2s",
                 "f:1: crash: \"sick\" names no members: a number (10), a share (5%), m7, m3-9, all, or a "
                 "group that was defined before is expected");
    expect_error("json", "f:1: json belongs on the command line, as --json");
    expect_error("probe_period 2s", "f:1: probe_period is set by \"set probe_period=VALUE\"");
    expect_error("members 3 --crash 1@2s", "f:1: members: unexpected \"--crash\": one setting per line is expected");
    expect_error("members 10.000", "f:1: members: \"10.000\" can mean 10000 or 10: write one of these");
}

TEST(a_line_can_be_written_in_several_ways) {
    static const struct {
        const char *written, *printed;
    } lines[] = {
        {"members: 60", "members 60\nduration 60s\nseed 1\n"},
        {"members = 60", "members 60\nduration 60s\nseed 1\n"},
        {"  \"MEMBERS\" \"60\" # x", "members 60\nduration 60s\nseed 1\n"},
        {"\xe2\x80\x93members\xc2\xa0"
         "1,000",
         "members 1000\nduration 60s\nseed 1\n"},
        {"- members=1 000", "members 1000\nduration 60s\nseed 1\n"},
        {"duration 1m30s", "members 100\nduration 90s\nseed 1\n"},
        {"latency 1 - 3 ms\nloss 0,5 %", "members 100\nduration 60s\nloss 0.5%\nseed 1\n"},
        {"crash 1,000 @ 20 s, FOR = 1,5 sec\nmembers 2e3",
         "members 2000\nduration 60s\ncrash 1000@20s,for=1500ms\nseed 1\n"},
        {"set: Probe-Period: 2 seconds", "members 100\nduration 60s\nset probe_period=2s\nseed 1\n"},
        {"sweep LOSS = 1 %, 2 %", "members 100\nduration 60s\nseed 1\nsweep loss=1%,2%\n"},
        {"seeds 1 - 9", "members 100\nduration 60s\nseeds 1..9\n"},
        {"group Sick 10\npause SICK@1s,for 2s",
         "members 100\nduration 60s\ngroup Sick=10\npause Sick@1s,for=2s\nseed 1\n"},
        {"checks: yes\nchecks no", "members 100\nduration 60s\nseed 1\n"},
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct sim_options options;
        struct error error = {0};
        if (!read_text(&options, lines[i].written, &error)) {
            fail_msg("%s: %s", lines[i].written, error.text);
        }
        char *text = text_of(&options);
        assert_string_equal(text, lines[i].printed);
        free(text);
        sim_options_free(&options);
    }
}

/* Upper and lower case are the same, unless two groups differ by them. */
TEST(the_name_of_a_group_keeps_its_case) {
    struct sim_options options;
    struct error error = {0};
    const struct event *events = options.scenario.events;
    assert_true(read_text(&options, "group M7=1\ngroup a=2\ngroup A=3\npause M7@1s\npause m7@1s\npause A@1s", &error));
    assert_int_equal(events[0].members.group, 0);
    assert_int_equal(events[1].members.first, 7);
    assert_int_equal(events[2].members.group, 2);
    sim_options_free(&options);
}
