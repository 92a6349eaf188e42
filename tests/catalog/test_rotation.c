/* A dead machine leaves rotation soon, and neither packet loss nor a sick reader takes healthy machines out. */
#include "rotation.h"

#include "common/test.h"

enum { SEEDS = 10 };

static void a_crashed_machine_leaves_the_answers_within_three_and_a_half_seconds_on_average(void **state) {
    static const unsigned sizes[] = {3, 10};
    (void)state;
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

/* Among three members, two probes in a row often go to the dead member. If the reader took that for a cut, the machine
 * would stay in the answers until it fails, after 6 seconds or more. */
static void two_probes_of_a_crashed_machine_in_a_row_do_not_keep_it_in_the_answers(void **state) {
    (void)state;
    for (unsigned seed = 1; seed <= 10 * SEEDS; seed++) {
        const struct rotation_case scenario = {.members = 3, .fault = ROTATION_CRASH};
        assert_in_range(rotation_run(scenario, seed).gone_after_ms, 1000, 5500);
    }
}

/* Now and then a member fails its loss test, and is impaired for a minute. That wakes the reader twice. */
static void packet_loss_rarely_wakes_a_reader(void **state) {
    static const unsigned sizes[] = {3, 10};
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        unsigned wakeups = 0;
        for (unsigned seed = 1; seed <= SEEDS; seed++) {
            wakeups += rotation_run((struct rotation_case){sizes[i], ROTATION_LOSS, 20, 120000}, seed).wakeups;
        }
        assert_in_range(wakeups, 0, 4);
    }
}

static void assert_answer_stays(enum rotation_fault fault, unsigned loss_percent, unsigned fault_ms) {
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        const struct rotation_result result =
            rotation_run((struct rotation_case){10, fault, loss_percent, fault_ms}, seed);
        assert_in_range(result.most_missing, 0, 1);
        assert_in_range(result.longest_missing_ms, 0, 3000);
    }
}

static void a_reader_that_is_briefly_cut_off_lacks_at_most_one_instance_for_three_seconds(void **state) {
    (void)state;
    assert_answer_stays(ROTATION_READER_LOSS, 100, 2000);
    assert_answer_stays(ROTATION_READER_LOSS, 100, 3000);
}

static void a_reader_that_is_cut_off_for_four_probe_periods_lacks_no_instance(void **state) {
    static const unsigned durations_ms[] = {4000, 5000, 15000};
    (void)state;
    for (size_t i = 0; i < sizeof durations_ms / sizeof *durations_ms; i++) {
        for (unsigned seed = 1; seed <= SEEDS; seed++) {
            const struct rotation_case scenario = {10, ROTATION_READER_LOSS, 100, durations_ms[i]};
            assert_int_equal(rotation_run(scenario, seed).most_missing, 0);
        }
    }
}

static void a_reader_that_was_paused_lacks_at_most_one_instance_for_three_seconds(void **state) {
    (void)state;
    assert_answer_stays(ROTATION_READER_PAUSE, 0, 3000);
    assert_answer_stays(ROTATION_READER_PAUSE, 0, 10000);
}

static void a_reader_that_loses_most_packets_lacks_at_most_one_instance_for_three_seconds(void **state) {
    (void)state;
    assert_answer_stays(ROTATION_READER_LOSS, 60, 60000);
}

/* A sick reader usually learns that others suspect it. With this seed, only its unanswered probes warn it in time. */
static void a_reader_without_answers_disregards_its_suspicions(void **state) {
    (void)state;
    const struct rotation_case scenario = {10, ROTATION_READER_LOSS, 60, 60000};
    assert_in_range(rotation_run(scenario, 584).longest_missing_ms, 0, 3000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crashed_machine_leaves_the_answers_within_three_and_a_half_seconds_on_average),
        cmocka_unit_test(two_probes_of_a_crashed_machine_in_a_row_do_not_keep_it_in_the_answers),
        cmocka_unit_test(packet_loss_rarely_wakes_a_reader),
        cmocka_unit_test(a_reader_that_is_briefly_cut_off_lacks_at_most_one_instance_for_three_seconds),
        cmocka_unit_test(a_reader_that_is_cut_off_for_four_probe_periods_lacks_no_instance),
        cmocka_unit_test(a_reader_that_was_paused_lacks_at_most_one_instance_for_three_seconds),
        cmocka_unit_test(a_reader_that_loses_most_packets_lacks_at_most_one_instance_for_three_seconds),
        cmocka_unit_test(a_reader_without_answers_disregards_its_suspicions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
