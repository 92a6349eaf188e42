/* Machines whose program ended refuse packets. */
#include "scenario.h"

#include <stdlib.h>

static selkie_sim *formed(struct watch *watch, uint32_t members, bool refuses) {
    selkie_sim *sim = watch_cluster(watch, SELKIE_SIM_OPTIONS(.members = members, .refuses = refuses));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    return sim;
}

TEST(a_machine_refuses_packets_while_no_program_runs_there) {
    struct watch watch;
    selkie_sim *sim = formed(&watch, 5, true);
    selkie_sim_pause(sim, 3);
    selkie_sim_run(sim, SELKIE_S(3));
    check(sim, counters_of(sim).refused == 0);
    selkie_sim_resume(sim, 3);
    selkie_sim_crash(sim, 3);
    selkie_sim_run(sim, SELKIE_S(3));
    check(sim, counters_of(sim).refused > 0);
    selkie_sim_restart(sim, 3);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    uint64_t before = counters_of(sim).refused;
    selkie_sim_run(sim, SELKIE_S(10));
    check(sim, counters_of(sim).refused == before);
    finish(sim);
}

TEST(a_machine_that_is_cut_off_or_crashed_refuses_nothing) {
    struct watch watch;
    selkie_sim *sim = formed(&watch, 5, true);
    selkie_sim_crash(sim, 3);
    selkie_sim_cut_one_way(sim, 3, SELKIE_SIM_ALL);
    selkie_sim_run(sim, SELKIE_S(3));
    check(sim, counters_of(sim).refused == 0);
    finish(sim);
    sim = formed(&watch, 5, false);
    selkie_sim_crash(sim, 3);
    selkie_sim_run(sim, SELKIE_S(3));
    check(sim, counters_of(sim).refused == 0);
    finish(sim);
}

/* ---- What members make of it ---- */

static int by_size(const void *a, const void *b) {
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return first < second ? -1 : first > second;
}

/* Crashes a member in each of some clusters of a hundred. Returns how long it takes until all know, in order. */
static void crash_in_clusters(uint64_t *took_us, uint32_t clusters, uint32_t loss_percent, bool refuses) {
    for (uint32_t i = 0; i < clusters; i++) {
        selkie_sim *sim =
            selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 100, .seed = scenario_seed() * 1000 + i, .refuses = refuses));
        selkie_sim_loss(sim, SELKIE_SIM_PERCENT(loss_percent));
        selkie_sim_acquaint(sim, SELKIE_S(1));
        selkie_sim_run(sim, SELKIE_S(5) + SELKIE_MS(37) * i);
        selkie_sim_crash(sim, i);
        took_us[i] = selkie_sim_until_all_see(sim, i, SELKIE_SIM_SEES_DOWN, SELKIE_S(60));
        finish(sim);
    }
    qsort(took_us, clusters, sizeof *took_us, by_size);
}

/* Rules: P6.20, P6.21, P6.22 */
TEST(all_know_within_two_seconds_that_a_process_was_killed) {
    enum { CLUSTERS = 25 };
    for (uint32_t loss_percent = 0; loss_percent <= 5; loss_percent += 5) {
        uint64_t took_us[CLUSTERS];
        crash_in_clusters(took_us, CLUSTERS, loss_percent, true);
        print_message("%u %% loss: median %u ms, 23 of 25 within %u ms\n", (unsigned)loss_percent,
                      (unsigned)(took_us[CLUSTERS / 2] / 1000), (unsigned)(took_us[CLUSTERS - 3] / 1000));
        assert_true(took_us[CLUSTERS / 2] <= SELKIE_S(2));
        assert_true(took_us[CLUSTERS - 3] <= SELKIE_S(3));
    }
}

/* Rules: P7.31 */
TEST(a_machine_that_crashed_has_the_time_of_silent_members) {
    enum { CLUSTERS = 5 };
    uint64_t took_us[CLUSTERS];
    crash_in_clusters(took_us, CLUSTERS, 0, false);
    assert_true(took_us[0] >= SELKIE_S(5));
    assert_true(took_us[CLUSTERS / 2] <= SELKIE_S(9));
}

/* Rules: P6.20 */
TEST(a_process_that_restarts_within_half_a_second_does_not_fail) {
    for (uint32_t i = 0; i < 20; i++) {
        struct watch watch;
        struct selkie_config config = lan(100);
        selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 100, .config = &config, .refuses = true));
        selkie_sim_acquaint(sim, SELKIE_S(1));
        selkie_sim_run(sim, SELKIE_S(5) + SELKIE_MS(137) * i);
        selkie_sim_crash(sim, i);
        selkie_sim_run(sim, SELKIE_MS(25) * (i + 1));
        selkie_sim_join(sim, i, 99);
        selkie_sim_run(sim, SELKIE_S(15));
        check(sim, watch.about[i].downs == 0);
        check(sim, selkie_sim_is_agreed(sim));
        finish(sim);
    }
}
