/* Nodes as members, instead of engines. */
#include "lab/flags.h"

#include <stdio.h>

#include "common/skip.h"

TEST(nodes_go_through_the_same_events) {
    struct result *result =
        result_of("--nodes --members 20 --crash m3@10s,for=20s --leave m4@10s --pause m5@10s,for=3s --join m6@40s "
                  "--restart m0@50s --duration 60s --loss 2%");
    const struct subject *subjects = result->subjects;
    assert_int_equal(result->subject_count, 3);
    assert_int_equal(subjects[0].informed, 16); /* not m3 to m6 */
    assert_in_range(subjects[0].down.all_us, SELKIE_S(4), SELKIE_S(20));
    assert_int_equal(subjects[1].informed, 16);
    assert_in_range(subjects[1].down.all_us, 1, SELKIE_S(2)); /* it says farewell */
    assert_int_equal(subjects[2].informed, 0);
    assert_int_equal(result->arrival_count, 18 + 3);
    for (uint32_t i = 0; i < result->arrival_count; i++) {
        assert_in_range(result->arrivals[i].knows_all_us, 1, SELKIE_S(5));
        assert_in_range(result->arrivals[i].known_by_all_us, 1, SELKIE_S(5));
    }
    assert_int_equal(result->alarms.about_healthy.downs, 0);
    assert_int_equal(result->running, 19);
    assert_true(result->agreed);
    assert_in_range(result->joined_us, 1, SELKIE_S(5));
    free_result(result);
}

/* Nonce and tag alone have 40 bytes. */
TEST(nodes_cost_more_than_engines) {
    struct result *nodes = result_of("--nodes --members 20 --duration 60s"),
                  *engines = result_of("--members 20 --join together --duration 60s"),
                  *again = result_of("--nodes --members 20 --duration 60s");
    const struct traffic *traffic = &nodes->load.traffic;
    assert_true(traffic->bytes / traffic->packets >= engines->load.traffic.bytes / engines->load.traffic.packets + 40);
    assert_true(nodes->hash == again->hash);
    assert_int_equal(traffic->packets_of[SELKIE_PING], traffic->counters.ping_sent);
    assert_int_equal(traffic->bytes_of[SELKIE_FEED], traffic->counters.feed_sent_bytes);
    assert_int_equal(traffic->packets_of[SELKIE_MEMBER_DATA], traffic->counters.member_data_sent);
    free_result(nodes);
    free_result(engines);
    free_result(again);
}

TEST(nodes_find_each_other_again_after_all_crashed) {
    struct result *result = result_of("--nodes --members 20 --crash all@20s,for=5s --duration 40s");
    assert_true(result->agreed);
    assert_in_range(result->agreed_us, SELKIE_S(25), SELKIE_S(30));
    free_result(result);
}

/* A crash at a whole second is noticed at any part of one. */
TEST(nodes_probe_at_different_moments) {
    uint32_t between = 0;
    for (uint32_t seed = 1; seed <= 10; seed++) {
        char flags[80];
        snprintf(flags, sizeof flags, "--nodes --members 10 --crash 1@10s --duration 15s --seed %u", (unsigned)seed);
        struct result *result = result_of(flags);
        between += result->subjects[0].suspected.first_us % SELKIE_S(1) > SELKIE_MS(50);
        free_result(result);
    }
    assert_in_range(between, 6, 10);
}

/* Without libsodium there are none. */
static bool has_nodes(void) {
    struct sim_options options;
    struct error error;
    bool good = read_flags(&options, "--nodes", &error);
    sim_options_free(&options);
    return good;
}

int main(void) {
    if (!has_nodes()) {
        print_message("skipped: --nodes: built without libsodium\n");
        return SKIPPED_STATUS;
    }
    return tests_run(NULL, NULL);
}
