/* The figures of caches with the option owns_among. `--seed N` chooses the first seed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"
#include "read_through.h"
#include "sharded_cache.h"

#include "selkie/basics.h"

static uint64_t first_seed = 1;

TEST(a_thousand_episodes_leave_no_old_value) {
    static const enum cache_design designs[] = {CACHE_WITH_TENURES, CACHE_READ_THROUGH};
    for (size_t i = 0; i < sizeof designs / sizeof *designs; i++) {
        const struct cache_result result = sharded_cache_run(designs[i], first_seed, 1000 / EPISODES_PER_SEED);
        assert_int_equal(result.episodes_with_old_values, 0);
        assert_true(result.excused_reads <= 100); /* one in a thousand */
        assert_true(result.hit_percent >= 50);
    }
}

TEST(a_thousand_episodes_in_which_members_stop_together_lose_no_entry) {
    assert_int_equal(sharded_cache_stop_together(first_seed, 1000 / EPISODES_PER_SEED), 0);
}

static const struct scenario scenarios[] = {
    {"5 % loss", SCENARIO_LOSS, .servers = 5, .loss_percent = 5, .seconds = 120},
    {"10 % loss", SCENARIO_LOSS, .servers = 5, .loss_percent = 10, .seconds = 120},
    {"20 % loss", SCENARIO_LOSS, .servers = 5, .loss_percent = 20, .seconds = 120},
    {"20 % loss among 30", SCENARIO_LOSS, .servers = 30, .loss_percent = 20, .seconds = 120},
    {"churn among 30", SCENARIO_CHURN, .servers = 30, .loss_percent = 1, .seconds = 120},
    {"churn among 100", SCENARIO_CHURN, .servers = 100, .loss_percent = 1, .seconds = 120},
    {"rolling restart of 5", SCENARIO_ROLLING_RESTART, .servers = 5, .loss_percent = 1, .seconds = 120},
    {"rolling restart of 20", SCENARIO_ROLLING_RESTART, .servers = 20, .loss_percent = 1, .seconds = 120},
    {"rolling restart of 10", SCENARIO_ROLLING_RESTART, .servers = 10, .loss_percent = 1, .seconds = 55,
     .timeout_us = SELKIE_S(1)},
    {"rolling restart of 60", SCENARIO_ROLLING_RESTART, .servers = 60, .loss_percent = 1, .seconds = 305,
     .timeout_us = SELKIE_S(1)},
    {"joint start of 5", SCENARIO_JOINT_START, .servers = 5, .loss_percent = 1, .seconds = 10},
    {"joint start of 30", SCENARIO_JOINT_START, .servers = 30, .loss_percent = 1, .seconds = 10},
    {"alone with silent seeds", SCENARIO_SILENT_SEEDS, .servers = 1, .seconds = 10},
};

enum { SCENARIO_COUNT = sizeof scenarios / sizeof *scenarios, SEEDS_PER_SCENARIO = 4 };

static void the_option_costs_little(void **state) {
    read_through_compare(*state, first_seed, SEEDS_PER_SCENARIO);
}

int main(int argc, char **argv) {
    for (size_t i = 0; i < SCENARIO_COUNT; i++) {
        void *scenario = (void *)(uintptr_t)&scenarios[i];
        tests_add((struct CMUnitTest)cmocka_unit_test_prestate(the_option_costs_little, scenario), __LINE__);
    }
    if (argc == 3 && strcmp(argv[1], "--seed") == 0) {
        first_seed = strtoull(argv[2], NULL, 10);
    }
    printf("first seed %" PRIu64 "\n", first_seed);
    return tests_run(NULL, NULL);
}
