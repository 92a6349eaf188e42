/* Clusters whose members can refute that they are Down, and that repair what gossip missed: they recover from every
 * fault within seconds, and no member has to take a new identity. */
#include "scenario.h"

#define MEMBERS 20u

static selkie_sim *formed(struct watch *watch) {
    struct selkie_config config = lan(MEMBERS);
    config.refutable_down = config.repair = true;
    selkie_sim *sim = watch_cluster(watch, SELKIE_SIM_OPTIONS(.members = MEMBERS, .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    return sim;
}

/* For long enough that all checks of a calm cluster come to their end. */
static void expect_calm(selkie_sim *sim) {
    selkie_sim_run(sim, SELKIE_S(60));
    struct selkie_sim_counters before = counters_of(sim);
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, selkie_sim_all_know_all(sim));
    check(sim, counters_of(sim).downs == before.downs && counters_of(sim).ups == before.ups);
    finish(sim);
}

TEST(halves_become_one_cluster_again_and_keep_their_identities) {
    struct watch watch;
    selkie_sim *sim = formed(&watch);
    selkie_sim_split(sim, MEMBERS / 2);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(60));
    selkie_sim_heal(sim);
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, SELKIE_S(15));
    check(sim, counters_of(sim).renames == 0);
    check(sim, counters_of(sim).rejoins >= MEMBERS); /* programs hear of it all the same */
    expect_calm(sim);
}

/* Where Down is final, a member that others have as Down has to take a new identity. Repair tells it so at once. */
/* Rules: P17.12, P9.4 */
TEST(halves_with_repair_alone_become_one_cluster_under_new_identities) {
    struct watch watch;
    struct selkie_config config = lan(MEMBERS);
    config.refutable_down = false;
    config.repair = true;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = MEMBERS, .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_split(sim, MEMBERS / 2);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    selkie_sim_heal(sim);
    uint64_t knock_us = config.periodic_announce_to_down_members.every_us;
    check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(120)), 1, knock_us + SELKIE_S(15));
    check_between(sim, counters_of(sim).rejoins, MEMBERS / 2, MEMBERS); /* nobody twice */
    check(sim, counters_of(sim).defuncts == 0);
    expect_calm(sim);
}

TEST(members_crash_restart_pause_and_leave) {
    struct watch watch;
    selkie_sim *sim = formed(&watch);
    selkie_sim_crash(sim, 3);
    selkie_sim_restart(sim, 4);
    selkie_sim_run(sim, SELKIE_S(30));
    selkie_sim_pause(sim, 5);
    selkie_sim_run(sim, SELKIE_S(30));
    uint64_t renames = counters_of(sim).renames;
    selkie_sim_resume(sim, 5);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(30)) != SELKIE_SIM_NEVER);
    check(sim, counters_of(sim).renames == renames && counters_of(sim).rejoins > 0);
    selkie_sim_leave(sim, 6);
    check(sim, selkie_evict(selkie_sim_engine(sim, 0), selkie_sim_identity(sim, 7)) == SELKIE_OK);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(30)) != SELKIE_SIM_NEVER);
    selkie_sim_restart(sim, 3);
    selkie_sim_restart(sim, 6);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(30)) != SELKIE_SIM_NEVER);
    expect_calm(sim);
}

TEST(a_lossy_network_is_no_reason_to_take_a_new_identity) {
    struct watch watch;
    selkie_sim *sim = formed(&watch);
    struct selkie_sim_link link = *SELKIE_SIM_LINK(.loss_ppm = 200000);
    selkie_sim_set_link(sim, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
    selkie_sim_run(sim, SELKIE_S(300));
    link.loss_ppm = 0;
    selkie_sim_set_link(sim, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(30)) != SELKIE_SIM_NEVER);
    check(sim, counters_of(sim).rejoins == 0);
    expect_calm(sim);
}
