/* Members that stop for a while: SIGSTOP, a long collection of garbage, a laptop's lid. */
#include "scenario.h"

/* Pause a member until it is suspected, and for `more_us` beyond that. */
static void pause_until_suspected(selkie_sim *sim, uint32_t member, uint64_t more_us) {
    selkie_sim_pause(sim, member);
    check(sim, selkie_sim_until_any_sees(sim, member, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, more_us);
    selkie_sim_resume(sim, member);
}

/* Rules: P8.2, P7.6, P7.20 */
TEST(a_short_pause_is_refuted_and_costs_no_identity) {
    struct watch watch;
    selkie_sim *sim = watch_talkative(&watch, 8);
    unsigned char identity[8];
    memcpy(identity, selkie_sim_identity(sim, 2), sizeof identity);
    for (unsigned times = 1; times <= 5; times++) {
        pause_until_suspected(sim, 2, SELKIE_S(2));
        check_between(sim, selkie_sim_until_all_see(sim, 2, SELKIE_SIM_SEES_ALIVE, SELKIE_S(60)), 0, SELKIE_S(3));
        selkie_sim_run(
            sim, SELKIE_S(30)); /* the suspicion's timers come back in the meantime, and find that it was refuted */
        check(sim, selkie_sim_is_agreed(sim));
    }
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.downs == 0 && counters.rejoins == 0 && counters.sent[SELKIE_TURN_UNDEAD] == 0);
    check(sim, selkie_incarnation(selkie_sim_engine(sim, 2)) >= 5);
    assert_memory_equal(selkie_sim_identity(sim, 2), identity, sizeof identity);
    finish(sim);
}

/* Rules: P9.1, P8.5, P8.6, P8.7, P20.4 */
TEST(a_long_pause_ends_under_a_renewed_identity) {
    struct watch watch;
    struct selkie_config config = talkative(8);
    config.refutable_down = config.repair = false;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 8, .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    unsigned char identity[8];
    memcpy(identity, selkie_sim_identity(sim, 2), sizeof identity);
    selkie_sim_pause(sim, 2);
    check(sim, selkie_sim_until_all_see(sim, 2, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_resume(sim, 2);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, greeting_most(&config, 8));
    selkie_sim_run(sim, SELKIE_S(120));
    check(sim, selkie_sim_is_agreed(sim));
    identity[7]++;
    assert_memory_equal(selkie_sim_identity(sim, 2), identity, sizeof identity);
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.rejoins == 1 && counters.defuncts == 0);
    check(sim, watch.about[2].downs == 7 && watch.about[2].renames == 7 && watch.about[2].ups == 14);
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}

/* It wakes up with everything overdue, and doubts the others before it has read what they sent. They are asked, and
 * stay. */
/* Rules: P6.3, P8.2 */
TEST(a_member_that_resumes_does_not_declare_the_others_down) {
    struct watch watch;
    selkie_sim *sim = watch_talkative(&watch, 10);
    for (unsigned times = 0; times < 10; times++) {
        selkie_sim_pause(sim, 4);
        selkie_sim_run(sim, SELKIE_MS(1700) * (times + 1));
        selkie_sim_resume(sim, 4);
        check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
        selkie_sim_run(sim, SELKIE_S(30));
    }
    for (uint32_t member = 0; member < 10; member++) {
        check(sim, member == 4 || watch.about[member].downs == 0);
    }
    check(sim, selkie_sim_is_agreed(sim));
    finish(sim);
}

TEST(members_come_together_again_after_all_but_one_paused) {
    struct watch watch;
    selkie_sim *sim = watch_lan(&watch, 5);
    for (uint32_t member = 0; member < 4; member++) {
        selkie_sim_pause(sim, member);
    }
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    check(sim, selkie_active_count(selkie_sim_engine(sim, 4)) == 0);
    selkie_sim_run(sim, SELKIE_S(60));
    for (uint32_t member = 0; member < 4; member++) {
        selkie_sim_resume(sim, member);
    }
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(300)), 1, SELKIE_S(150));
    selkie_sim_run(sim, SELKIE_S(120));
    check(sim, selkie_sim_is_agreed(sim));
    finish(sim);
}

/* It was held for Down meanwhile, and goes on under another identity; but who told it so has ended. It keeps what it
 * knew, and looks at nobody before somebody is heard of (P21.6). That is no violation, however long it takes. */
/* Rules: P5.4, P21.6 */
TEST(a_member_that_resumes_alone_keeps_its_table) {
    struct watch watch;
    selkie_sim *sim = watch_plain(&watch, 2);
    selkie_sim_pause(sim, 1);
    check(sim, selkie_sim_until_all_see(sim, 1, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_crash(sim, 0);
    selkie_sim_resume(sim, 1);
    selkie_sim_run(sim, 2 * selkie_sim_convergence_bound_us(sim));
    check(sim, selkie_connection(selkie_sim_engine(sim, 1)) == SELKIE_DISCONNECTED);
    check(sim, (selkie_sim_view(sim, 1, 0) & SELKIE_SIM_SEES_ACTIVE) != 0);
    selkie_sim_restart(sim, 0);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    finish(sim);
}

TEST(a_paused_members_inbox_is_bounded) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 10, .inbox_packets = 4));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_pause(sim, 4);
    selkie_sim_run(sim, SELKIE_S(20));
    struct selkie_sim_counters before, after;
    selkie_sim_get_counters(sim, &before);
    check(sim, before.overflowed > 0);
    selkie_sim_resume(sim, 4);
    selkie_sim_get_counters(sim, &after);
    check(sim, after.delivered - before.delivered == 4);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    finish(sim);
}
