/* Networks that fall apart, and come together again. */
#include "scenario.h"

static void expect_whole_and_quiet(selkie_sim *sim) {
    struct selkie_sim_counters before, after;
    selkie_sim_run(sim, SELKIE_S(60));
    selkie_sim_get_counters(sim, &before);
    selkie_sim_run(sim, SELKIE_S(600));
    selkie_sim_get_counters(sim, &after);
    check(sim, selkie_sim_is_agreed(sim));
    check(sim, after.downs == before.downs && after.renames == before.renames);
}

/* Only the periodic announce to Down members heals a partition. */
/* Rules: P15.3 */
TEST(halves_that_do_not_announce_to_down_members_stay_apart) {
    struct selkie_config config = renewing(10);
    config.periodic_announce_to_down_members.every_us = 0;
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 10, .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_split(sim, 5);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)) != SELKIE_SIM_NEVER);
    selkie_sim_heal(sim);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(3600)) == SELKIE_SIM_NEVER);
    check(sim, selkie_active_count(selkie_sim_engine(sim, 0)) == 4);
    finish(sim);
}

TEST(a_split_into_three_heals) {
    struct watch watch;
    selkie_sim *sim = watch_lan(&watch, 12);
    for (uint32_t member = 0; member < 12; member++) {
        selkie_sim_put_on_side(sim, member, member % 3);
    }
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)) != SELKIE_SIM_NEVER);
    selkie_sim_heal(sim);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)) != SELKIE_SIM_NEVER);
    expect_whole_and_quiet(sim);
    finish(sim);
}

/* Where a Ping was lost, the helpers are asked when the network is whole again. */
/* Rules: P6.13 */
TEST(a_split_that_is_shorter_than_a_round_trip_raises_no_suspicion) {
    struct watch watch;
    struct selkie_config config = lan(10);
    selkie_sim *sim = watch_lan(&watch, 10);
    for (unsigned times = 0; times < 50; times++) {
        selkie_sim_split(sim, 5);
        selkie_sim_run(sim, config.probe_rtt_us - SELKIE_MS(10));
        selkie_sim_heal(sim);
        selkie_sim_run(sim, SELKIE_MS(2170));
    }
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.sent[SELKIE_PING_REQ] > 0);
    check(sim, counters.downs == 0 && counters.renames == 0);
    for (uint32_t member = 0; member < 10; member++) {
        check(sim, watch.about[member].probe_failures == 0);
    }
    finish(sim);
}

TEST(an_isolated_member_is_idle_and_comes_back_by_itself) {
    struct watch watch;
    struct selkie_config config = lan(10);
    selkie_sim *sim = watch_lan(&watch, 10);
    selkie_sim_put_on_side(sim, 6, 1);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)), detection_least(&config),
                  detection_most(&config, 10));
    check(sim, selkie_connection(selkie_sim_engine(sim, 6)) == SELKIE_DISCONNECTED);
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, selkie_sim_is_agreed(sim));
    selkie_sim_heal(sim);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)), 1, SELKIE_S(150));
    expect_whole_and_quiet(sim);
    finish(sim);
}
