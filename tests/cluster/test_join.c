/* Joining a cluster: through one member, through a chain, or as a whole cluster. */
#include "scenario.h"

static uint64_t form(uint32_t members) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = members));
    uint64_t took_us = selkie_sim_form(sim);
    check_between(sim, took_us, 1, SELKIE_S(60));
    check(sim, selkie_sim_is_agreed(sim));
    check(sim, watch.wrong_downs == 0);
    for (uint32_t member = 0; member < members; member++) {
        check(sim, watch.about[member].ups == members - 1);
        check(sim, watch.about[member].renames == 0);
    }
    finish(sim);
    return took_us;
}

/* Rules: P4.2, P5.1, P5.5, P20.1 */
TEST(two_members_find_each_other_in_one_round_trip) {
    assert_in_range(form(2), SELKIE_MS(2), SELKIE_MS(6));
}

TEST(members_that_join_through_one_know_each_other) {
    form(10);
    form(100);
}

TEST(a_chain_of_joins_makes_one_cluster) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 8));
    selkie_sim_start(sim, 0);
    for (uint32_t member = 1; member < 8; member++) {
        selkie_sim_join(sim, member, member - 1);
    }
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}

TEST(two_clusters_become_one_when_a_member_joins_the_other) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 8));
    selkie_sim_start(sim, 0);
    selkie_sim_start(sim, 4);
    for (uint32_t member = 1; member < 8; member++) {
        if (member != 4) {
            selkie_sim_join(sim, member, member < 4 ? 0 : 4);
        }
    }
    selkie_sim_run(sim, SELKIE_S(10));
    check(sim, !selkie_sim_all_know_all(sim));
    selkie_sim_join(sim, 7, 1);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(300)) != SELKIE_SIM_NEVER);
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}

/* Rules: P17.25 */
TEST(a_member_learns_of_a_missed_newcomer_that_it_cannot_reach) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 3));
    selkie_sim_start(sim, 0);
    selkie_sim_join(sim, 1, 0);
    selkie_sim_run(sim, SELKIE_S(30));
    selkie_sim_cut(sim, 1, 2);
    selkie_sim_isolate(sim, 1);
    selkie_sim_join(sim, 2, 0);
    selkie_sim_run(sim, SELKIE_S(4));
    selkie_sim_put_on_side(sim, 1, 0);
    check_between(sim, selkie_sim_until_all_know_all(sim, SELKIE_S(60)), 1, SELKIE_S(15));
    selkie_sim_run(sim, SELKIE_S(60));
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}
