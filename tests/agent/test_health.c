/* What the results of checks mean, without clocks. */
#include "agent/checks/health.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

/* Add results: p passed, f failed, l late, n none, w warned. Returns the states after each: u unknown, P passing,
 * F failing, W warning. */
static const char *states_after(const char *results, unsigned failures, unsigned successes, char states[20]) {
    struct health health = {.state = STATUS_STARTING};
    size_t i = 0;
    for (; results[i] != '\0'; i++) {
        enum check_status before = health.state;
        const char *letters = "pflnw"; /* in the order of enum health_result */
        bool has_changed =
            health_add(&health, (enum health_result)(strchr(letters, results[i]) - letters), failures, successes);
        assert_int_equal(has_changed, health.state != before);
        states[i] = "PWuF"[health.state];
    }
    states[i] = '\0';
    return states;
}

TEST(two_failures_in_a_row_make_a_service_fail) {
    static const char *const cases[][2] = {
        {"pfpfpp", "PPPPPP"}, /* one failure is none */
        {"pffffp", "PPFFFP"}, /* one success is enough */
        {"ffp", "uFP"},       /* a new service is not said to pass or to fail too early */
        {"fp", "uP"},         {"p", "P"},
        {"plfp", "PPPP"}, /* after a pause of the machine, the late result and one more */
        {"pflp", "PPPP"},     {"plpl", "PPPP"},
        {"pllll", "PPPPF"},                           /* a machine that is always slow must not hide a failure */
        {"pfflf", "PPFFF"},   {"pnnnfnf", "PPPPPPF"}, /* the agent's own trouble is no result */
        {"nnffn", "uuuFF"},
    };
    char states[20];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_string_equal(states_after(cases[i][0], 0, 0, states), cases[i][1]);
    }
}

TEST(a_check_has_its_own_number_of_failures) {
    char states[20];
    assert_string_equal(states_after("pfp", 1, 0, states), "PFP");
    assert_string_equal(states_after("pfffpffff", 4, 0, states), "PPPPPPPPF");
}

TEST(a_flapping_service_stays_out_of_rotation) {
    char states[20];
    assert_string_equal(states_after("ppp", 1, 3, states), "uuP");
    assert_string_equal(states_after("fppfppnpf", 1, 3, states), "FFFFFFFPF");
    assert_string_equal(states_after("fwpwpfpw", 2, 3, states), "uuuWPPPW"); /* in rotation, one result decides */
}

TEST(after_a_failure_the_next_check_comes_soon) {
    static const struct {
        enum health_result result;
        uint64_t every_ms, pause_ms;
    } cases[] = {
        {RESULT_PASSED, 1000, 1000},   {RESULT_FAILED, 1000, 500},     {RESULT_LATE, 1000, 500},
        {RESULT_PASSED, 10000, 10000}, {RESULT_FAILED, 3600000, 2000}, {RESULT_FAILED, 10000, 2000},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct health health = {.state = STATUS_STARTING};
        (void)health_add(&health, cases[i].result, 0, 0);
        assert_int_equal(health_pause_ms(&health, cases[i].every_ms), cases[i].pause_ms);
    }
}

TEST(a_check_takes_no_longer_than_makes_sense) {
    assert_int_equal(health_timeout_ms(100), 1000);
    assert_int_equal(health_timeout_ms(3000), 3000);
    assert_int_equal(health_timeout_ms(10000), 5000);
}

TEST(checks_with_different_ids_are_spread_over_their_interval) {
    enum { EVERY_MS = 10000, BEGAN_MS = 123456, CHECKS = 100, LATE_MS = 7 };
    const struct health passing = {.state = STATUS_PASSING};
    unsigned per_second[EVERY_MS / 1000] = {0};
    for (unsigned i = 0; i < CHECKS; i++) {
        char id[30];
        snprintf(id, sizeof id, "service:web:%u", 8000 + i);
        const uint64_t due_ms = health_spread_ms(&passing, id, BEGAN_MS, EVERY_MS, EVERY_MS);
        assert_in_range(due_ms, BEGAN_MS + 1, BEGAN_MS + EVERY_MS);
        assert_in_range(++per_second[(due_ms - BEGAN_MS - 1) / 1000], 1, CHECKS / 4);
        const unsigned one_place_per_second = EVERY_MS / 1000;
        assert_int_equal(health_spread_ms(&passing, id, BEGAN_MS, EVERY_MS, one_place_per_second) % 1000, 0);
        /* From then on a check keeps its place, also if a run begins late. */
        assert_int_equal(health_spread_ms(&passing, id, due_ms, EVERY_MS, EVERY_MS), due_ms + EVERY_MS);
        assert_int_equal(health_spread_ms(&passing, id, due_ms + LATE_MS, EVERY_MS, EVERY_MS), due_ms + EVERY_MS);
    }
}

TEST(runs_that_decide_a_change_of_the_state_keep_their_distance) {
    static const struct health changing[] = {{.state = STATUS_STARTING},
                                             {.state = STATUS_PASSING, .failures = 1},
                                             {.state = STATUS_CRITICAL, .successes = 1}};
    for (size_t i = 0; i < sizeof changing / sizeof *changing; i++) {
        assert_int_equal(health_spread_ms(&changing[i], "service:web", 123456, 10000, 10000), 133456);
    }
}
