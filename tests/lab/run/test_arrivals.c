/* Members that join a running cluster or restart, and how long they take to know all others. */
#include "lab/flags.h"

#include "common/test.h"

TEST(new_members_run_only_from_their_start) {
    struct result *result = result_of(
        "--members 10 --join 3@10s,stagger=5s --crash all@5s,for=1s --restart all@7s --duration 40s --checks");
    assert_int_equal(result->series.buckets[8].running, 7); /* neither `crash` nor `restart` start them */
    assert_int_equal(result->series.buckets[12].running, 8);
    assert_int_equal(result->running, 10);
    assert_int_equal(result->violations, 0);
    assert_true(result->agreed);
    free_result(result);
}

TEST(each_restart_is_an_arrival) {
    struct result *result = result_of("--members 20 --restart 3@5s --crash m0@20s,for=15s --duration 60s");
    assert_int_equal(result->arrival_count, 4);
    for (uint32_t i = 0; i < 4; i++) {
        const struct arrival *arrival = &result->arrivals[i];
        assert_false(arrival->is_new);
        assert_int_equal(arrival->at_us, SELKIE_S(i < 3 ? 5 : 35));
        assert_in_range(arrival->knows_all_us, 1, SELKIE_S(5));
        assert_in_range(arrival->known_by_all_us, 1, SELKIE_S(5));
    }
    free_result(result);
}

TEST(a_member_that_reaches_no_other_never_knows_them) {
    struct result *result = result_of("--members 10 --isolate m3@5s --restart m3-4@10s --duration 40s");
    assert_int_equal(result->arrival_count, 2);
    assert_true(result->arrivals[0].knows_all_us == NEVER && result->arrivals[0].known_by_all_us == NEVER);
    assert_in_range(result->arrivals[1].knows_all_us, 1, SELKIE_S(5)); /* it need not know the isolated one */
    assert_in_range(result->arrivals[1].known_by_all_us, 1, SELKIE_S(5));
    free_result(result);
}

TEST(an_arrival_that_ends_early_does_not_count) {
    struct result *result = result_of("--members 10 --join m3@10s --crash m3@10001ms --duration 20s");
    assert_int_equal(result->arrival_count, 0);
    free_result(result);
    result = result_of("--members 2 --crash m1@5s --restart m0@10s --duration 20s"); /* nobody is there */
    assert_int_equal(result->arrival_count, 0);
    free_result(result);
}
