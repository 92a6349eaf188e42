/* Caches with the option owns_among in simulated clusters. slow_large_caches.c has more seeds and larger clusters. */
#include "common/test.h"
#include "read_through.h"
#include "sharded_cache.h"

TEST(a_sharded_cache_keeps_old_values_only_without_tenures) {
    assert_true(sharded_cache_run(CACHE_WITHOUT_TENURES, 1, 3).episodes_with_old_values > 0);
    const struct cache_result result = sharded_cache_run(CACHE_WITH_TENURES, 1, 3);
    assert_int_equal(result.episodes_with_old_values, 0);
    assert_true(result.hit_percent >= 50);
}

TEST(members_that_stop_together_lose_no_entry) {
    const unsigned first_seed = 1, seeds = 5;
    assert_int_equal(sharded_cache_stop_together(first_seed, seeds), 0);
}

TEST(a_read_through_cache_keeps_no_old_values) {
    const uint64_t first_seed = 11; /* this and the next need the notice to a member that restarts in a partition */
    const struct cache_result result = sharded_cache_run(CACHE_READ_THROUGH, first_seed, 2);
    assert_int_equal(result.episodes_with_old_values, 0);
    assert_true(result.hit_percent >= 90);
}

TEST(the_option_costs_little_in_starts_and_restarts) {
    static const struct scenario scenarios[] = {
        {"rolling restart", SCENARIO_ROLLING_RESTART, .servers = 5, .loss_percent = 1, .seconds = 60},
        {"joint start", SCENARIO_JOINT_START, .servers = 5, .loss_percent = 1, .seconds = 10},
        {"silent seeds", SCENARIO_SILENT_SEEDS, .servers = 1, .seconds = 10},
    };
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
        read_through_compare(&scenarios[i], 1, 2);
    }
}
