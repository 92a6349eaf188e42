/* Leaving: every member is told at once, and can distinguish it from a failure. */
#include "scenario.h"

/* Rules: P13.9, P20.3, P21.3, P21.4 */
TEST(a_leave_is_seen_as_such_by_all_long_before_a_suspicion_could_run_out) {
    struct watch watch;
    selkie_sim *sim = watch_talkative(&watch, 10);
    selkie_sim_run(sim, SELKIE_S(5));
    selkie_sim_leave(sim, 4);
    check_between(sim, selkie_sim_until_all_see(sim, 4, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)), 1, SELKIE_S(3));
    check(sim, watch.about[4].downs == 9 && watch.about[4].left == 9);
    check(sim, selkie_sim_is_agreed(sim));
    selkie_sim_run(sim, SELKIE_S(120));
    check(sim, selkie_sim_is_agreed(sim));
    check(sim, watch.wrong_downs == 0 && watch.about[4].ups == 9);
    check(sim, selkie_connection(selkie_sim_engine(sim, 4)) == SELKIE_UNDEAD);
    finish(sim);
}

/* With only random receivers, about three of the 50 members would wait for a gossip round of 200 ms.
 * Rules: P15.5 */
TEST(all_hear_of_a_leave_before_the_next_gossip_round) {
    struct watch watch;
    selkie_sim *sim = watch_lan(&watch, 50);
    for (uint32_t member = 0; member < 5; member++) {
        selkie_sim_run(sim, SELKIE_S(5)); /* until the previous update is no longer gossiped */
        selkie_sim_leave(sim, member);
        check_between(sim, selkie_sim_until_all_see(sim, member, SELKIE_SIM_SEES_DOWN, SELKIE_S(3)), 1, SELKIE_MS(50));
    }
    finish(sim);
}

TEST(a_leave_reaches_all_although_a_fifth_of_the_packets_is_lost) {
    struct watch watch;
    selkie_sim *sim = watch_talkative(&watch, 20);
    selkie_sim_run(sim, SELKIE_S(5));
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(20));
    selkie_sim_leave(sim, 11);
    check_between(sim, selkie_sim_until_all_see(sim, 11, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)), 1, SELKIE_S(10));
    finish(sim);
}

/* The engine of the member continues to run, and does not refute that it is suspected. */
/* Rules: P8.8 */
TEST(a_member_whose_leave_update_is_lost_is_detected_like_a_crash) {
    for (uint64_t turn = 0; turn < 60; turn++) {
        struct watch watch;
        uint32_t last = 2 + (uint32_t)turn % 4;
        selkie_sim *sim = watch_lan(&watch, last + 1);
        selkie_sim_isolate(sim, last);
        selkie_sim_leave(sim, last);
        selkie_sim_run(sim, SELKIE_MS(500) + turn * SELKIE_MS(50));
        selkie_sim_heal(sim);
        uint64_t bound_us = selkie_sim_detection_bound_us(sim);
        check(sim, selkie_sim_until_all_see(sim, last, SELKIE_SIM_SEES_DOWN, bound_us) != SELKIE_SIM_NEVER);
        finish(sim);
    }
}
