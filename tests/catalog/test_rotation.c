/* A dead machine leaves rotation soon, and neither packet loss nor a sick reader takes healthy machines out. */
#include "reader.h"
#include "rotation.h"

enum { SEEDS = 10 };

TEST(a_crashed_machine_leaves_the_answers_within_three_and_a_half_seconds_on_average) {
    static const unsigned sizes[] = {3, 10};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        unsigned total_ms = 0;
        for (unsigned seed = 1; seed <= SEEDS; seed++) {
            const struct rotation_result result =
                rotation_run((struct rotation_case){.members = sizes[i], .fault = ROTATION_CRASH}, seed);
            assert_int_equal(result.wakeups, 1); /* it does not return before it is declared failed */
            assert_int_equal(result.most_missing, 0);
            total_ms += result.gone_after_ms;
        }
        assert_in_range(total_ms / SEEDS, 1000, 3500);
    }
}

TEST(in_a_cluster_of_two_it_leaves_within_three_seconds_on_average) {
    unsigned total_ms = 0;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        const struct rotation_result result =
            rotation_run((struct rotation_case){.members = 2, .fault = ROTATION_CRASH}, seed);
        assert_int_equal(result.wakeups, 1);
        total_ms += result.gone_after_ms;
    }
    assert_in_range(total_ms / SEEDS, 1000, 3000);
}

/* Among three members, two probes in a row often go to the dead member. If the reader took that for a cut, the machine
 * would stay in the answers until it fails, after 6 seconds or more. */
TEST(two_probes_of_a_crashed_machine_in_a_row_do_not_keep_it_in_the_answers) {
    for (unsigned seed = 1; seed <= 10 * SEEDS; seed++) {
        const struct rotation_case scenario = {.members = 3, .fault = ROTATION_CRASH};
        assert_in_range(rotation_run(scenario, seed).gone_after_ms, 1000, 5500);
    }
}

/* Now and then a member fails its loss test, and is impaired for a minute. That wakes the reader twice. */
TEST(packet_loss_rarely_wakes_a_reader) {
    static const unsigned sizes[] = {3, 10};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        unsigned wakeups = 0;
        for (unsigned seed = 1; seed <= SEEDS; seed++) {
            const struct rotation_case scenario = {
                .members = sizes[i], .fault = ROTATION_LOSS, .loss_percent = 20, .fault_ms = 120000};
            wakeups += rotation_run(scenario, seed).wakeups;
        }
        assert_in_range(wakeups, 0, 4);
    }
}

static void assert_answer_stays(enum rotation_fault fault, unsigned loss_percent, unsigned fault_ms) {
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        const struct rotation_case scenario = {
            .members = 10, .fault = fault, .loss_percent = loss_percent, .fault_ms = fault_ms};
        const struct rotation_result result = rotation_run(scenario, seed);
        assert_in_range(result.most_missing, 0, 1);
        assert_in_range(result.longest_missing_ms, 0, 3000);
    }
}

TEST(a_reader_that_is_briefly_cut_off_lacks_at_most_one_instance_for_three_seconds) {
    assert_answer_stays(ROTATION_READER_LOSS, 100, 2000);
    assert_answer_stays(ROTATION_READER_LOSS, 100, 3000);
}

TEST(a_reader_that_is_cut_off_for_four_probe_periods_lacks_no_instance) {
    static const unsigned durations_ms[] = {4000, 5000, 15000};
    for (size_t i = 0; i < sizeof durations_ms / sizeof *durations_ms; i++) {
        for (unsigned seed = 1; seed <= SEEDS; seed++) {
            const struct rotation_case scenario = {
                .members = 10, .fault = ROTATION_READER_LOSS, .loss_percent = 100, .fault_ms = durations_ms[i]};
            assert_int_equal(rotation_run(scenario, seed).most_missing, 0);
        }
    }
}

TEST(a_reader_that_was_paused_lacks_at_most_one_instance_for_three_seconds) {
    assert_answer_stays(ROTATION_READER_PAUSE, 0, 3000);
    assert_answer_stays(ROTATION_READER_PAUSE, 0, 10000);
}

/* If the reader misses a refutation while its probes happen to be answered, nothing warns it, and no timer limits how
 * long that lasts. It exceeds three seconds in about one run of 400. */
TEST(a_reader_that_loses_most_packets_lacks_at_most_one_instance_and_rarely_for_long) {
    const struct rotation_case scenario = {
        .members = 10, .fault = ROTATION_READER_LOSS, .loss_percent = 60, .fault_ms = 60000};
    unsigned long_runs = 0;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        const struct rotation_result result = rotation_run(scenario, seed);
        assert_in_range(result.most_missing, 0, 1);
        assert_in_range(result.longest_missing_ms, 0, 20000); /* the worst case of performance.md */
        if (result.longest_missing_ms > 3000) {
            long_runs++;
        }
    }
    assert_in_range(long_runs, 0, 1);
}

/* ---- The two signs that warn a sick reader ---- */

enum { SILENT = 2, FAILED_AFTER_S = 30 }; /* the silent member stays suspect until the end of each test */

static int set_up_unresponsive(void **state) {
    (void)state;
    set_up_network();
    network.options.failed_after_us = SELKIE_S(FAILED_AFTER_S);
    start_reader(NULL);
    start_others();
    RUN_UNTIL(view->members.count == MEMBERS, 20)
    network_crash(&network, SILENT);
    RUN_UNTIL(member_at(SILENT)->is_unresponsive, FAILED_AFTER_S)
    return 0;
}

/* Behind the cut, the reader cannot learn that others suspect it. */
TEST_WITH(a_reader_without_answers_disregards_its_suspicions, set_up_unresponsive, tear_down) {
    network.partition = 1;
    RUN_UNTIL(!member_at(SILENT)->is_unresponsive, FAILED_AFTER_S)
    assert_true(member_at(SILENT)->is_suspect);
}

/* The suspicion is injected, because a real fault would leave probes unanswered too. */
TEST_WITH(a_reader_that_is_suspected_disregards_its_suspicions, set_up_unresponsive, tear_down) {
    selkie *engine = (selkie *)selkie_node_engine(node_of(READER));
    const struct selkie_member suspicion = {.struct_size = sizeof suspicion,
                                            .identity = &network.members[READER].address,
                                            .incarnation = selkie_incarnation(engine),
                                            .state = SELKIE_SUSPECT};
    assert_int_equal(selkie_apply_many(engine, &suspicion, 1, false), 0);
    RUN_UNTIL(!member_at(SILENT)->is_unresponsive, 1)
    assert_true(member_at(SILENT)->is_suspect);
}
