/* The options of `selkie sim`: what is wrong is explained, and no input does harm. */
#include "lab/options.h"

#include "lab/flags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

static void expect_error(const char *flags, const char *message) {
    struct sim_options options;
    struct error error = {0};
    assert_false(read_flags(&options, flags, &error));
    assert_string_equal(error.text, message);
    sim_options_free(&options);
}

/* The beginning names the flag, and the end says what is wrong. */
TEST(a_long_value_does_not_hide_the_error) {
    char flags[1000] = "--members 5x";
    struct sim_options options;
    struct error error = {0};
    memset(flags + strlen(flags), 'x', sizeof flags - strlen(flags) - 1);
    assert_false(read_flags(&options, flags, &error));
    assert_memory_equal(error.text, "--members 5xxxx", 15);
    const char *end = " is not a whole number from 1 to 65535";
    assert_string_equal(error.text + strlen(error.text) - strlen(end), end);
    sim_options_free(&options);
}

TEST(an_unknown_name_is_refused_with_a_suggestion) {
    expect_error("--crsh 1@2s", "unknown flag \"--crsh\": did you mean --crash?");
    expect_error("--xyzzy", "unknown flag \"--xyzzy\": see `selkie help sim`");
    expect_error("-x", "unknown flag \"-x\": see `selkie help sim`");
    expect_error("--probe_period 3s", "probe_period is set by \"--set probe_period=VALUE\"");
    expect_error("--set probe_perod=2s",
                 "--set probe_perod=2s: unknown setting \"probe_perod\": did you mean probe_period?");
    expect_error("--sweep memers=1,2", "--sweep memers=1: unknown setting \"memers\": did you mean members?");
    expect_error("--crash 1@2s,by=3", "--crash 1@2s,by=3: a crash has no \"by\": it can have for, gap, until, stagger");
    expect_error("--heal @2s,for=3s", "--heal @2s,for=3s: a heal has no \"for\": only @TIME is expected");
    expect_error("--preset lann", "--preset lann: \"lann\" is not one of lan, wan, simple, lan-plain, wan-plain, "
                                  "memberlist");
    expect_error("--until never", "--until never: \"never\" is not one of end, agreed");
    expect_error("--join now", "--join now: \"now\" is not one of acquainted, aligned, together, together@10s, "
                               "sequential@5s, and not WHO@TIME, as in 10@20s");
    expect_error("--about crsh", "--about crsh: \"crsh\" is not an event: write for example crash or pause");
    expect_error("--about crash,", "--about crash,: \"\" is not an event: write for example crash or pause");
}

TEST(a_value_that_is_missing_or_wrong_is_named) {
    expect_error("--members", "--members needs a value: N");
    expect_error("--html --json", "--html needs a value: FILE, not --json");
    expect_error("--members 5k", "--members 5k: \"5k\" is not a whole number from 1 to 65535");
    expect_error("--json=yes", "--json=yes: this flag takes no value");
    expect_error("--jobs 0", "--jobs 0: \"0\" is not a whole number from 1 to 4096");
    expect_error("--duration 0", "--duration 0: 0 is out of range: 1us to 31622400s is expected");
    expect_error("--crash 1", "--crash 1: \"1\" has no time: WHO@TIME is expected, as in 10@20s");
    expect_error("--crash 1@2s,for", "--crash 1@2s,for: \"for\" has no value: KEY=VALUE is expected, as in for=5s");
    expect_error("--heal 1@2s", "--heal 1@2s: \"1\": a heal is about no member in particular: @TIME is expected");
}

TEST(a_scenario_that_makes_no_sense_is_explained) {
    expect_error("--crash 1@70s", "crash 1@70s: the run ends after 60s, before this happens");
    expect_error("--pause 1@2s,gap=3s",
                 "pause 1@2s,gap=3s: gap=TIME needs for=TIME: only an event that ends can repeat");
    expect_error("--pause 1@2s,for=1s,until=3s",
                 "pause 1@2s,for=1s,until=3s: until=TIME needs gap=TIME: this event does not repeat");
    expect_error("--pause 1@9s,for=1s,gap=1s,until=9s",
                 "pause 1@9s,for=1s,gap=1s,until=9s: until=9s is not after the start at 9s");
    expect_error("--slow 1@2s", "slow 1@2s: the amount is missing: write for example by=100ms");
    expect_error("--clock 1@2s", "clock 1@2s: the amount is missing: write for example by=5%");
    expect_error("--cut 1@2s", "cut 1@2s: the other members are missing: with=WHO is expected, as in with=m3-9");
    expect_error("--pause 1@2s,for=1s --about crash,pause", "about: there is no crash in this scenario");
    expect_error("--members 5 --join all@2s", "join all@2s: nobody runs whom they could join: write --join "
                                              "together@10s, or name fewer members");
    expect_error("--nodes --checks", "nodes have no checks: these are about engines. Leave out --checks or --nodes");
    expect_error("--nodes --renew no",
                 "nodes always continue under a renewed identity. Leave out --renew no or --nodes");
    expect_error("--nodes --join aligned",
                 "nodes cannot be aligned: they join, together or one after the other (sequential)");
    expect_error("--nodes --set repair=no", "nodes choose repair themselves. Leave out --set repair or --nodes");
    expect_error("--region-loss 2%", "there are no regions: write for example --region far=50%");
    expect_error("--set probe_rtt=2s", "the configuration: probe_rtt_us is not below probe_period_us");
    expect_error("--latency 3ms..1ms", "the network: of a uniform latency, the least (latency_us) is above the most "
                                       "(latency_high_us)");
}

TEST(an_error_in_a_sweep_names_the_value) {
    expect_error("--sweep probe_rtt=100ms,2s",
                 "probe_rtt=2s: the configuration: probe_rtt_us is not below probe_period_us");
    expect_error("--sweep crash.who=1,2", "--sweep crash.who=1: there is no crash in this scenario");
    expect_error("--crash 1@2s --sweep crash.whom=1",
                 "--sweep crash.whom=1: a crash has no \"whom\": it can have for, gap, until, stagger");
    expect_error("--crash 1@2s --sweep crash=1",
                 "--sweep crash=1: a crash cannot be varied as a whole; its parts can, as in crash.who");
    expect_error("--sweep group.sick=1", "--sweep group.sick=1: there is no group \"sick\"");
    expect_error("--sweep until=agreed,end", "--sweep until=agreed: until cannot be varied");
    expect_error("--sweep seed=1,2", "--sweep seed=1: seeds are varied by --seeds 1..100");
    expect_error("--sweep members=3,,4",
                 "--sweep members=3,,4: a value is empty: NAME=VALUE,VALUE... is expected, as in "
                 "probe_period=500ms,1s");
    expect_error("--sweep members",
                 "--sweep members: \"members\" varies nothing: NAME=VALUE,VALUE... is expected, as in "
                 "probe_period=500ms,1s");
    expect_error("--seeds 5..1",
                 "--seeds 5..1: 1..100 or 1,2,7 is expected: at most 1000000 seeds, from the lower to the "
                 "higher one");
    expect_error(
        "--crash 3@2s --sweep members=10,3",
        "members=3: crash 3@2s: 3: at most 2 of 3 members can be drawn, because m0 never is; write \"all\", or "
        "name members as in m0-2");
}

TEST(the_points_of_a_sweep_are_all_combinations) {
    struct sim_options options;
    struct scenario scenario;
    struct error error = {0};
    assert_true(
        read_flags(&options, "--crash 3@2s --sweep members=10,20 --sweep crash.who=1,2,3 --seeds 4..6", &error));
    assert_true(sweep_has_many_runs(&options.sweep));
    assert_int_equal(sweep_point_count(&options.sweep), 6);
    for (uint32_t point = 0; point < 6; point++) {
        assert_true(sweep_make_scenario(&options.sweep, &options.scenario, point, &scenario, &error));
        assert_int_equal(scenario.members, point < 3 ? 10 : 20);
        assert_int_equal(scenario.events[0].members.count, point % 3 + 1);
    }
    assert_int_equal(options.sweep.seed_count, 3);
    sim_options_free(&options);
}

TEST(each_named_value_can_be_varied) {
    static const char *const names[] = {
        "members=2,3",         "duration=9s,10s", "preset=lan,wan",        "latency=1ms,2ms..3ms",
        "loss=1%,2%",          "duplicate=0,1%",  "reorder=1%:2ms,2%:3ms", "join=aligned,sequential@1s",
        "inbox=1,2",           "renew=yes,no",    "probe_period=1s,2s",    "group.sick=1,m1",
        "pause.for=1s,2s",     "pause.gap=1s,2s", "pause.until=5s,6s",     "pause.who=1,all",
        "pause.at=1s,2s",      "slow.by=1ms,2ms", "lossy.by=1%,2%",        "lossy.side=send,both",
        "pause.stagger=1s,2s", "cut.with=m1,m0",  "pause.wake=yes,no",     "periodic_gossip.members=1,2"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char flags[300];
        struct sim_options options;
        struct error error = {0};
        snprintf(flags, sizeof flags,
                 "--members 3 --group sick=1 --pause sick@1s,for=1s,gap=2s,until=5s --slow 1@1s,by=1ms "
                 "--lossy 1@1s,by=10%% --cut sick@1s,with=m0 --sweep %s",
                 names[i]);
        if (!read_flags(&options, flags, &error)) {
            fail_msg("%s: %s", names[i], error.text);
        }
        assert_int_equal(sweep_point_count(&options.sweep), 2);
        sim_options_free(&options);
    }
}

/* ---- Junk ---- */

static uint32_t draw(uint64_t *random, uint32_t bound) {
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(*random >> 33) % bound;
}

/* What looks like something: pieces of what is good, put together as it comes, and some of its letters changed. */
static void make_junk(uint64_t *random, char text[100]) {
    static const char *const pieces[] = {"10",        "@",       "20s", ",",          "for=",
                                         "gap=",      "5s",      "m7",  "-9",         "all",
                                         "=",         "%",       "by=", "..",         "1ms",
                                         "sick",      ":",       "-",   "0",          "99999999999999999999",
                                         "by",        "with=",   "yes", "side=send",  "until=",
                                         "stagger=",  "1.5",     "ppm", "lognormal:", "probe_period",
                                         "crash.who", "members", "kB",  ".",          "who="};
    text[0] = '\0';
    for (uint32_t left = draw(random, 8); left > 0; left--) {
        const char *piece = pieces[draw(random, sizeof pieces / sizeof *pieces)];
        if (strlen(text) + strlen(piece) < 99) {
            strcat(text, piece);
        }
    }
    size_t length = strlen(text);
    if (length > 0 && draw(random, 4) == 0) {
        text[draw(random, (uint32_t)length)] = (char)(1 + draw(random, 255));
    }
}

/* An event that was read is written and read again as the same. */
static void expect_round_trip(const struct event *event, const struct member_groups *groups) {
    char once[EVENT_TEXT_SIZE], twice[EVENT_TEXT_SIZE];
    struct event again;
    struct error error;
    event_format(once, event, groups);
    assert_true(event_parse(&again, event->kind, groups, once, &error));
    assert_string_equal(event_format(twice, &again, groups), once);
}

TEST(junk_is_refused_with_an_error_or_makes_a_scenario) {
    uint64_t random = shifted_seed(7);
    unsigned accepted = 0;
    for (unsigned i = 0; i < 200000; i++) {
        struct sim_options options = {.jobs = 0};
        struct error error = {0};
        char text[100];
        scenario_init(&options.scenario);
        assert_true(member_groups_define(&options.scenario.groups, "sick=3", false, &error));
        make_junk(&random, text);
        const struct setting_group *group = &sim_settings.groups[draw(&random, 4)]; /* those that files may have */
        uint32_t count = 0;
        while (group->settings[count].name != NULL) {
            count++;
        }
        struct found_setting found = {group, &group->settings[draw(&random, count)]};
        bool good = found_setting_read(&found, &options, text, &error);
        accepted += good;
        assert_true(good || *error.text != '\0');
        if (good && options.scenario.event_count > 0) {
            expect_round_trip(&options.scenario.events[0], &options.scenario.groups);
        }
        scenario_check(&options.scenario, &error);
        sim_options_free(&options);
    }
    assert_in_range(accepted, 2000, 150000); /* or this tries nothing */
}
