/* Two clusters share a network, and an address moves from one to the other. */
#include "scenario.h"

enum { EACH = 5, ALL = 2 * EACH, MOVED = EACH - 1 };

struct two_clusters {
    const char *names[2];
    bool moved;
};

static void name_cluster(void *ctx, uint32_t member, struct selkie_options *options) {
    const struct two_clusters *two = ctx;
    options->cluster = two->names[member >= EACH || (two->moved && member == MOVED)];
}

static bool sees_active(const selkie_sim *sim, uint32_t observer, uint32_t member) {
    return (selkie_sim_view(sim, observer, member) & SELKIE_SIM_SEES_ACTIVE) != 0;
}

static bool have_met(const selkie_sim *sim, void *ctx) {
    (void)ctx;
    return sees_active(sim, 0, EACH) || sees_active(sim, EACH, 0);
}

/* The last member of the first cluster fails, and its address goes to a new member of the second. How long it takes
 * until the clusters have met, at most an hour. */
static uint64_t move_an_address(struct two_clusters *two) {
    struct selkie_config config = lan(EACH);
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = ALL, .seed = scenario_seed(), .config = &config,
                                          .checks_off = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_CONVERGENCE), .ctx = two,
                                          .prepare = name_cluster));
    for (uint32_t member = 0; member < ALL; member++) {
        selkie_sim_join(sim, member, member < EACH ? 0 : EACH);
    }
    selkie_sim_run(sim, SELKIE_S(60));
    check(sim, !have_met(sim, NULL));
    selkie_sim_crash(sim, MOVED);
    selkie_sim_run(sim, SELKIE_S(60));
    two->moved = true;
    selkie_sim_join(sim, MOVED, EACH);
    uint64_t took_us = selkie_sim_until(sim, have_met, NULL, SELKIE_S(3600));
    selkie_sim_run(sim, SELKIE_S(5)); /* they may have met before all knew the newcomer */
    for (uint32_t member = EACH; member < ALL; member++) {
        check(sim, sees_active(sim, member, MOVED) && sees_active(sim, MOVED, member));
    }
    finish(sim);
    return took_us;
}

TEST(clusters_without_names_become_one_when_an_address_moves) {
    assert_true(move_an_address(&(struct two_clusters){.names = {NULL, NULL}}) != SELKIE_SIM_NEVER);
}

/* Rules: P26.3 */
TEST(clusters_with_names_stay_two_when_an_address_moves) {
    assert_true(move_an_address(&(struct two_clusters){.names = {"staging", "production"}}) == SELKIE_SIM_NEVER);
    assert_true(move_an_address(&(struct two_clusters){.names = {NULL, "production"}}) == SELKIE_SIM_NEVER);
}
