/* Tests of packets that a machine refuses, because no program listens there. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"

static void setup_cluster(struct fixture *f) {
    selkie_config_lan(&f->config, 10);
    restart(f);
    know(f, "B1@0 alive, C1@2 alive, D1@0 alive, E1@0 alive, F1@0 alive");
}

/* Rules: P6.18 */
ENGINE_TEST(a_refused_packet_counts_as_a_failed_probe) {
    struct fixture *f = *state;
    setup_cluster(f);
    assert_int_equal(selkie_unreachable(f->engine, "C1"), SELKIE_OK);
    expect_members(f, "B1@0 alive, C1@2 suspect by A1, D1@0 alive, E1@0 alive, F1@0 alive");
    assert_int_equal(counted(f, suspicions_raised), 1);
}

/* Rules: P6.18 */
ENGINE_TEST(a_refusal_for_a_member_that_is_not_active_does_nothing) {
    struct fixture *f = *state;
    setup_cluster(f);
    know(f, "D1@0 down left");
    assert_int_equal(selkie_unreachable(f->engine, "C2"), SELKIE_OK); /* another identity of C */
    assert_int_equal(selkie_unreachable(f->engine, "D1"), SELKIE_OK);
    assert_int_equal(selkie_unreachable(f->engine, "Z1"), SELKIE_OK);
    assert_int_equal(selkie_unreachable(f->engine, "A1"), SELKIE_OK); /* ourselves */
    expect_nothing(f);
}

/* ---- proof ---- */

/* A gossip each 200 ms. The default of 12 checks lets all members of a small cluster check. */
static void setup_quick(struct fixture *f) {
    selkie_config_lan(&f->config, 10);
    f->config.periodic_gossip = (struct selkie_periodic){.every_us = SELKIE_MS(200), .members = 3};
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
}

static bool is_down(const struct fixture *f, const char *identity) {
    struct selkie_member member = {.struct_size = sizeof member};
    assert_true(selkie_find(f->engine, identity, &member));
    return member.state == SELKIE_DOWN;
}

/* Returns how many checks go to B while so many periodic gossips are due. A Sync can go there by chance. */
static unsigned checks_during(struct fixture *f, unsigned gossips) {
    forget(f);
    while (gossips-- > 0) {
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    return count_lines(f, "> gossip from A1@0 to B1");
}

static void refuse(struct fixture *f, const char *identity) {
    assert_int_equal(selkie_unreachable(f->engine, identity), SELKIE_OK);
}

#define CONFIRMED "B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1"

/* Rules: P6.20 */
ENGINE_TEST(a_second_refusal_within_a_second_is_no_proof) {
    struct fixture *f = *state;
    setup_quick(f);
    refuse(f, "B1");
    learn(f, CONFIRMED);
    for (unsigned i = 0; i < 4; i++) {
        refuse(f, "B1");
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    refuse(f, "B1");
    assert_false(is_down(f, "B1"));
    fire(f, TIMER_PERIODIC_GOSSIP);
    refuse(f, "B1");
    assert_true(is_down(f, "B1"));
}

/* Rules: P6.20 */
ENGINE_TEST(proof_needs_all_confirmations) {
    struct fixture *f = *state;
    setup_quick(f);
    refuse(f, "B1");
    for (unsigned i = 0; i < 5; i++) {
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    refuse(f, "B1");
    learn(f, "B1@0 suspect by C1, B1@0 suspect by D1");
    assert_false(is_down(f, "B1"));
    learn(f, "B1@0 suspect by E1");
    assert_true(is_down(f, "B1"));
}

/* Rules: P6.20 */
ENGINE_TEST(refusals_prove_nothing_about_a_suspect_that_was_heard) {
    struct fixture *f = *state;
    setup_quick(f);
    refuse(f, "B1");
    learn(f, CONFIRMED);
    hear(f, "gossip from B1@0");
    for (unsigned i = 0; i < 5; i++) {
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    refuse(f, "B1");
    assert_false(is_down(f, "B1"));
}

/* Rules: P6.20 */
ENGINE_TEST(a_report_of_failure_shortens_the_restart_time_by_one_gossip) {
    struct fixture *f = *state;
    setup_quick(f);
    hear(f, "gossip from C1@0 (B1@0 down)");
    for (unsigned i = 0; i < 4; i++) {
        refuse(f, "B1");
        assert_false(is_down(f, "B1"));
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    refuse(f, "B1");
    assert_true(is_down(f, "B1"));
}

/* ---- checks ---- */

/* Rules: P6.22, P7.16 */
ENGINE_TEST(a_reported_suspect_that_was_refused_is_checked_when_that_is_proof) {
    struct fixture *f = *state;
    setup_quick(f);
    refuse(f, "B1");
    forget(f);
    learn(f, "B1@0 down");
    assert_int_equal(count_lines_with(f, "to B1"), 0);
    assert_int_equal(checks_during(f, 3), 0);
    assert_int_equal(checks_during(f, 1), 1);
    learn(f, "B1@0 down");
    assert_int_equal(count_lines_with(f, "to B1"), 2);
}

/* Rules: P6.21 */
ENGINE_TEST(a_suspect_of_others_is_checked_at_once) {
    struct fixture *f = *state;
    setup_quick(f);
    learn(f, "B1@0 suspect by C1");
    assert_int_equal(count_lines_with(f, "to B1"), 1);
    f->config.refusal_checks = 0;
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
    learn(f, "B1@0 suspect by C1");
    assert_int_equal(count_lines_with(f, "to B1"), 0);
}

/* Rules: P6.22 */
ENGINE_TEST(a_suspect_that_refused_is_checked_each_second) {
    struct fixture *f = *state;
    setup_quick(f);
    refuse(f, "B1");
    while (selkie_updates_backlog(f->engine) > 0) {
        selkie_gossip(f->engine); /* so that only checks are left */
    }
    assert_int_equal(checks_during(f, 4), 0);
    assert_int_equal(checks_during(f, 1), 1);
    assert_int_equal(checks_during(f, 4), 0);
    assert_int_equal(checks_during(f, 1), 1);
    learn(f, "B1@1 alive");
    assert_int_equal(checks_during(f, 10), 0);
}

/* Rules: P6.22 */
ENGINE_TEST(a_suspect_of_others_is_checked_once_more_later) {
    struct fixture *f = *state;
    setup_quick(f);
    learn(f, "B1@0 suspect by C1");
    assert_int_equal(checks_during(f, 6), 0);
    assert_int_equal(checks_during(f, 1), 1);
    assert_int_equal(checks_during(f, 10), 0);
}
