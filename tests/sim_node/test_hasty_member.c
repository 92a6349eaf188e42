/* One member has a clock or timeouts that are ten times faster. It may consider healthy members failed, but the others
 * do not follow it. */
#include "common/seed.h"
#include "selkie/sim_node.h"

#include "common/test.h"

enum { MEMBERS = 30, HASTY = MEMBERS - 1, VICTIMS = 10 };

enum haste { FAST_CLOCK, SHORT_TIMEOUTS };

static enum haste haste;
static unsigned failures[MEMBERS]; /* that each member has reported */

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    (void)member;
    *(unsigned *)ctx += change == SELKIE_NODE_FAILED;
}

static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct selkie_host host = {.struct_size = sizeof host, .ctx = &failures[member], .changed = changed};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    struct selkie_config config = {.struct_size = sizeof config};
    selkie_node *node;
    (void)ctx, (void)sim;
    if (member == HASTY && haste == SHORT_TIMEOUTS) {
        selkie_config_lan(&config, MEMBERS);
        config.probe_period_us /= 10;
        config.probe_rtt_us /= 10;
        config.suspect_to_down_after_us /= 10;
        config.confirmed_down_after_us /= 10;
        config.periodic_gossip.every_us /= 10;
        options.config = &config;
    }
    assert_int_equal(selkie_sim_start_node(machine, &node, &options), 0);
}

static selkie_sim *form(enum haste kind) {
    static const struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .start = start};
    haste = kind;
    selkie_sim *sim =
        selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = shifted_seed(1), .refuses = true), &nodes);
    selkie_sim_clock(sim, HASTY, kind == FAST_CLOCK ? 9000000 : 0);
    assert_int_not_equal(selkie_sim_form(sim), SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(20));
    return sim;
}

static void expect_failures_only_at_the_hasty_member(selkie_sim *sim) {
    unsigned at_healthy = 0, at_hasty = failures[HASTY];
    selkie_sim_free(sim);
    for (uint32_t member = 0; member < MEMBERS; member++) {
        at_healthy += member != HASTY ? failures[member] : 0;
        failures[member] = 0;
    }
    assert_int_equal(at_healthy, 0);
    assert_true(at_hasty > 0);
}

/* Rules: P7.16 */
TEST(members_that_pause_for_three_seconds_do_not_fail) {
    for (enum haste kind = FAST_CLOCK; kind <= SHORT_TIMEOUTS; kind++) {
        selkie_sim *sim = form(kind);
        for (uint32_t member = 0; member < VICTIMS; member++) {
            selkie_sim_pause(sim, member);
            selkie_sim_run(sim, SELKIE_S(3));
            selkie_sim_resume(sim, member);
            selkie_sim_run(sim, SELKIE_S(15));
        }
        expect_failures_only_at_the_hasty_member(sim);
    }
}

/* Rules: P6.20 */
TEST(members_that_restart_within_half_a_second_do_not_fail) {
    selkie_sim *sim = form(FAST_CLOCK); /* the restart time is not a setting */
    /* The hasty member does not notice every restart, so go on until it has reported a failure. */
    for (uint32_t restarts = 0; restarts < VICTIMS || failures[HASTY] == 0; restarts++) {
        const uint32_t member = restarts % VICTIMS;
        assert_true(restarts < 10 * VICTIMS);
        selkie_sim_crash(sim, member);
        selkie_sim_run(sim, SELKIE_MS(450));
        selkie_sim_join(sim, member, member + 1);
        selkie_sim_run(sim, SELKIE_MS(10137));
    }
    expect_failures_only_at_the_hasty_member(sim);
}
