/* Members that come back at the same address: the new life takes the place of the old one. */
#include "scenario.h"

/* Rules: P1.4, P2.6, P20.4 */
TEST(a_quick_restart_is_a_rename_and_nothing_else) {
    struct watch watch;
    struct selkie_config config = lan(8);
    selkie_sim *sim = watch_talkative(&watch, 8);
    selkie_sim_run(sim, SELKIE_S(10));
    selkie_sim_restart(sim, 3);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, greeting_most(&config, 8));
    selkie_sim_run(sim, SELKIE_S(120));
    check(sim, selkie_sim_is_agreed(sim));
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.renames == 7 && counters.downs == 0);
    check(sim, watch.about[3].renames == 7 && watch.about[3].ups == 7);
    finish(sim);
}

/* All members have forgotten it and do not announce themselves to it: it has to join without their help. */
TEST(a_member_that_left_and_restarts_joins_as_before) {
    struct watch watch;
    struct selkie_config config = lan(4);
    config.periodic_announce_to_down_members.every_us = 0;
    config.periodic_announce_to_down_members.members = 0;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 4, .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_leave(sim, 3);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_restart(sim, 3);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, greeting_most(&config, 4));
    finish(sim);
}

TEST(a_whole_cluster_can_be_restarted_one_by_one) {
    struct watch watch;
    selkie_sim *sim = watch_talkative(&watch, 6);
    for (uint32_t member = 0; member < 6; member++) {
        selkie_sim_leave(sim, member);
        selkie_sim_run(sim, SELKIE_S(1));
        selkie_sim_crash(sim, member);
        selkie_sim_run(sim, SELKIE_S(2));
        selkie_sim_join(sim, member, (member + 1) % 6);
        check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    }
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}

/* Rules: P20.4, P21.6, P21.8 */
TEST(a_member_that_changes_its_identity_stays_a_member_of_all) {
    struct watch watch;
    struct selkie_config config = lan(8);
    selkie_sim *sim = watch_talkative(&watch, 8);
    unsigned char next[8];
    memcpy(next, selkie_sim_identity(sim, 3), sizeof next);
    for (unsigned times = 1; times <= 5; times++) {
        next[7]++;
        assert_int_equal(selkie_change_identity(selkie_sim_engine(sim, 3), next), SELKIE_OK);
        check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, greeting_most(&config, 8));
        check(sim, watch.about[3].renames == 7 * times);
        selkie_sim_run(sim, SELKIE_S(30));
    }
    check(sim, watch.about[3].downs == 0 && watch.wrong_downs == 0);
    finish(sim);
}
