/* Scenarios as sentences, and as marks on a time axis. */
#include "lab/flags.h"

#include "lab/chart/number.h"
#include "lab/page/event_marks.h"
#include "lab/scenario/description.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* Numbers and units stay in one line in a browser; here that is an ordinary space. */
static const char *plain(char *text) {
    number_text_to_ascii(text);
    return text;
}

static void assert_event(const char *flags, const char *words, const char *briefly) {
    struct scenario *scenario = scenario_from(flags);
    char text[DESCRIPTION_SIZE];
    describe_event(text, scenario, &scenario->events[0]);
    assert_string_equal(plain(text), words);
    assert_string_equal(describe_event_briefly(text, scenario, &scenario->events[0]), briefly);
    free(scenario);
}

TEST(each_event_is_a_sentence) {
    assert_event("--crash 10@20s", "10 members crash at 20 s", "10 crash");
    assert_event("--crash 1@1.5s,for=5s", "1 member crashes at 1.5 s, back after 5 s", "1 crash");
    assert_event("--restart all@10s,stagger=2s", "all members restart at 10 s, one each 2 s", "all restart");
    assert_event("--join 3@20s", "3 members join at 20 s", "3 join");
    assert_event("--leave m7@1s", "member 7 leaves at 1 s", "m7 leave");
    assert_event("--pause 5%@1s,for=2s,gap=3s",
                 "5 % of the members are paused at 1 s, for 2 s, again 3 s later, and so on", "5% pause");
    assert_event("--pause 2@1s,for=2s,gap=3s,until=30s",
                 "2 members are paused at 1 s, for 2 s, again 3 s later, and so on until 30 s", "2 pause");
    assert_event("--slow m3-9@1s,by=100ms", "members 3 to 9 are slow, taking 100 ms for each packet and timer, at 1 s",
                 "m3-9 slow");
    assert_event("--clock 2@1s,by=-20%", "2 members have wrong clocks, slow by 20 %, at 1 s", "2 clock");
    assert_event("--group sick=4 --lossy sick@1s,by=80%,side=send",
                 "the members of \"sick\" lose packets, 80 % of what they send, at 1 s", "sick lossy");
    assert_event("--bandwidth 1@1s,by=1kB", "1 member has little bandwidth, 1 kB a second, at 1 s", "1 bandwidth");
    assert_event("--cut m1@1s,with=m2-3", "member 1 is cut off (from members 2 to 3) at 1 s", "m1 cut");
    assert_event("--heal @40s", "the network heals at 40 s", "heal");
}

static void assert_title(const char *flags, const char *title, bool all) {
    struct scenario *scenario = scenario_from(flags);
    char text[DESCRIPTION_SIZE];
    describe_title(text, scenario);
    assert_string_equal(plain(text), title);
    assert_int_equal(title_has_all_events(scenario), all);
    free(scenario);
}

TEST(a_short_title_names_everything) {
    assert_title("--members 1000 --crash 10@20s", "1,000 members: 10 members crash at 20 s", true);
    assert_title("--members 1", "1 member, and nothing happens", true);
    assert_title("--join together", "100 members join", true);
    assert_title("--crash 10@20s --leave 3@21s", "100 members: 10 members crash at 20 s; 3 members leave at 21 s",
                 true);
    assert_title("--crash 10@20s --leave 3@21s --crash 2@30s", "100 members: crash, leave", false);
    assert_title("--slow 5@1s,by=1s,for=20s --pause 4@10s,for=2s,gap=3s", "100 members: slow, pause", false);
}

static void assert_network(const char *flags, const char *network, const char *join) {
    struct scenario *scenario = scenario_from(flags);
    char text[DESCRIPTION_SIZE];
    describe_network(text, scenario);
    assert_string_equal(plain(text), network);
    describe_join(text, scenario);
    assert_string_equal(plain(text), join);
    free(scenario);
}

TEST(the_network_and_how_members_join_are_sentences) {
    assert_network("--loss 2%", "A packet takes 1 ms to 3 ms; 2 % are lost.", "All know each other from the start.");
    assert_network("--latency 1ms --region us=50% --region-loss 1%",
                   "A packet takes 1 ms. Between regions it also takes 40 ms to 60 ms; 1 % are lost.",
                   "All know each other from the start.");
    assert_network("--latency 5ms --join aligned", "A packet takes 5 ms.",
                   "All know each other from the start, and their periods begin together.");
    assert_network("--join together@10s", "A packet takes 1 ms to 3 ms.",
                   "Member 0 starts alone, and after 10 s all others join through it at once.");
    assert_network("--join sequential@100ms", "A packet takes 1 ms to 3 ms.",
                   "Member 0 starts alone, and each 100 ms another one joins through it.");
}

/* ---- Marks ---- */

static void assert_marks(const char *flags, const char *expected) {
    struct scenario *scenario = scenario_from(flags);
    struct event_marks *marks = calloc(1, sizeof *marks);
    char got[1000] = "";
    assert_non_null(marks);
    event_marks_make(marks, scenario, scenario->duration_us);
    for (size_t i = 0; i < marks->count; i++) {
        size_t size = strlen(got);
        snprintf(got + size, sizeof got - size, "%s%g %s", i > 0 ? "; " : "", marks->marks[i].x, marks->marks[i].text);
    }
    assert_string_equal(got, expected);
    free(marks);
    free(scenario);
}

TEST(events_are_marked_in_the_order_of_time) {
    assert_marks("--crash 10@20s --pause 5@5s,for=30s", "5 5 pause; 20 10 crash; 35 5 pause: end");
}

TEST(repetitions_have_no_text) {
    assert_marks("--duration 20s --pause 2@1s,for=2s,gap=3s", "1 2 pause, repeated; 6 ; 11 ; 16 ");
    assert_marks("--duration 20s --pause 2@1s,for=2s,gap=3s,until=10s", "1 2 pause, repeated; 6 ");
}

TEST(the_number_of_marks_is_limited) {
    struct scenario *scenario = scenario_from("--duration 600s --pause 2@1s,for=1ms,gap=1ms --crash 1@2s");
    struct event_marks *marks = calloc(1, sizeof *marks);
    assert_non_null(marks);
    event_marks_make(marks, scenario, scenario->duration_us);
    assert_int_equal(marks->count, EVENT_MARKS_MAX);
    free(marks);
    free(scenario);
}

static void expect_longer(const char *flags, unsigned seconds) {
    struct scenario *scenario = scenario_from(flags);
    struct selkie_config config;
    scenario_config(scenario, &config);
    assert_int_equal(longer_duration_us(scenario, &config, scenario->duration_us), SELKIE_S(seconds));
    free(scenario);
}

/* With the preset simple, five probe periods take 7.5 s and a suspicion 3 s. */
TEST(a_run_has_to_last_until_suspicions_end) {
    expect_longer("--preset simple --crash 1@5s --duration 8s", 16);
    expect_longer("--preset simple --crash 1@5s --duration 16s", 0);
    expect_longer("--preset simple --leave 1@5s --duration 6s", 0);
    expect_longer("--preset simple --pause 1@1s,for=1s --duration 3s", 0);
    expect_longer("--preset simple --slow 1@1s,by=1ms --duration 3s", 0);
}

TEST(a_suspicion_without_confirmations_takes_longer) {
    static const char flags[] = "--set suspect_to_down_after=4s --set suspicion_max_factor=6 --crash 1@5s --duration";
    char text[200];
    snprintf(text, sizeof text, "%s 13s", flags);
    expect_longer(text, 5 + 5 + 4);
    snprintf(text, sizeof text, "%s 14s", flags);
    expect_longer(text, 5 + 5 + 6 * 4);
    snprintf(text, sizeof text, "%s 34s", flags);
    expect_longer(text, 0);
}

TEST(a_suspicion_lasts_as_long_as_a_member_may_be_silent) {
    expect_longer("--set confirmed_down_after=60s --crash 1@5s --duration 60s", 5 + 5 + 60);
}
