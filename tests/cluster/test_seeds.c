/* Members that join by themselves, through a list of seeds that is the same for all. */
#include "scenario.h"

enum { MEMBERS = 8, SEEDS = 2, IDENTITY_SIZE = 8 };

static void make_identity(void *ctx, uint32_t member, void *identity) {
    const unsigned char bytes[IDENTITY_SIZE] = {10, 0, 0, (unsigned char)(member + 1), 30, 0, 0, 1};
    (void)ctx;
    memcpy(identity, bytes, sizeof bytes);
}

static selkie_sim *make_cluster(struct watch *watch, bool repair) {
    const struct selkie_identity_type type = {
        .struct_size = sizeof type, .size = IDENTITY_SIZE, .addr_size = 6, .generation_size = IDENTITY_SIZE - 6};
    struct selkie_config config = lan(MEMBERS);
    config.repair = repair;
    return watch_cluster(watch, SELKIE_SIM_OPTIONS(.members = MEMBERS, .config = &config, .type = &type,
                                                   .make_identity = make_identity));
}

/* Start a member, and let it join through the first two. */
static void start(selkie_sim *sim, uint32_t member) {
    unsigned char seeds[SEEDS][IDENTITY_SIZE];
    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        make_identity(NULL, seed, seeds[seed]);
    }
    selkie_sim_start(sim, member);
    assert_int_equal(selkie_join(selkie_sim_engine(sim, member), seeds, SEEDS), SELKIE_OK);
}

TEST(members_with_the_same_seeds_become_one_cluster_whatever_starts_first) {
    for (int repair = 0; repair < 2; repair++) {
        struct watch watch;
        selkie_sim *sim = make_cluster(&watch, repair != 0);
        for (uint32_t member = MEMBERS; member-- > SEEDS;) {
            start(sim, member);
        }
        selkie_sim_run(sim, SELKIE_S(60));
        start(sim, 0);
        check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, SELKIE_S(10));
        start(sim, 1);
        check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, SELKIE_S(10));
        check(sim, watch.wrong_downs == 0);
        finish(sim);
    }
}

TEST(members_of_a_healthy_cluster_do_not_announce_to_seeds) {
    struct watch watch;
    selkie_sim *sim = make_cluster(&watch, true); /* there PeriodicAnnounce sends Syncs */
    for (uint32_t member = 0; member < MEMBERS; member++) {
        start(sim, member);
    }
    selkie_sim_run(sim, SELKIE_S(60));
    check(sim, selkie_sim_is_agreed(sim));
    uint64_t before = counters_of(sim).sent[SELKIE_ANNOUNCE];
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, counters_of(sim).sent[SELKIE_ANNOUNCE] == before);
    finish(sim);
}
