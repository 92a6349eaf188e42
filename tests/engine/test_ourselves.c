/* Tests of news about ourselves: refuting suspicion, rejoining, leaving, changing identity. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"
#include "text.h"

/* ---- suspicion ---- */

/* Rules: P8.2, P1.6 */
ENGINE_TEST(suspicion_is_refuted_with_a_higher_incarnation) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@0 suspect");
    expect(f, "> gossip from A1@1 to B1 ()");
    learn(f, "A1@7 suspect");
    expect(f, "> gossip from A1@8 to B1 ()");
}

/* Rules: P8.2 */
ENGINE_TEST(old_suspicion_raises_nothing_but_is_answered) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@7 suspect");
    forget(f);
    learn(f, "A1@7 suspect");
    expect(f, "> gossip from A1@8 to B1 ()");
    learn(f, "A1@0 suspect");
    expect(f, "> gossip from A1@8 to B1 ()");
    learn(f, "A1@8 suspect");
    expect(f, "> gossip from A1@9 to B1 ()");
}

/* Rules: P8.2, P13.13 */
ENGINE_TEST(a_refutation_goes_to_as_many_as_helpers_are_asked) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 suspect, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 down");
    learn(f, "A1@0 suspect");
    assert_int_equal(f->line_count, 3);
    assert_int_equal(count_lines(f, "> gossip from A1@1"), 3);
}

/* Rules: P8.4, P1.6 */
ENGINE_TEST(the_last_incarnation_can_be_used_and_not_refuted) {
    struct fixture *f = *state;
    f->type.renew = never_renew;
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "A1@65534 suspect");
    expect(f, "> gossip from A1@65535 to B1 ()");
    assert_int_equal(selkie_connection(f->engine), SELKIE_CONNECTED);
    learn(f, "A1@3 suspect");
    expect(f, "defunct");
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
}

/* Rules: P8.4, P8.7 */
ENGINE_TEST(suspicion_at_the_last_incarnation_is_as_good_as_down) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@65535 suspect");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "timer probe in 1500 ms", "active");
}

/* Rules: P8.2 */
ENGINE_TEST(a_suspicion_is_refuted_even_while_no_member_is_known) {
    struct fixture *f = *state;
    learn(f, "A1@2 suspect");
    expect_nothing(f);
    assert_int_equal(selkie_incarnation(f->engine), 3);
}

/* Rules: P8.8, P5.9 */
ENGINE_TEST(a_defunct_member_refutes_nothing_and_repeats_its_leave_update) {
    struct fixture *f = *state;
    f->config.max_transmissions = 2;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    learn(f, "A1@3 suspect");
    expect(f, "> gossip from A1@0 to B1 (A1@0 down left)");
    learn(f, "A1@3 suspect, A1@65535 suspect");
    expect_nothing(f); /* the leave update was sent its times */
    assert_int_equal(selkie_incarnation(f->engine), 0);
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
    assert_int_equal(counted(f, refutations), 0);
}

/* ---- down ---- */

/* Rules: P8.5, P8.7, P24.4, P5.10 */
ENGINE_TEST(a_member_that_is_declared_down_takes_a_renewed_identity) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (A1@40 down)");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "timer probe in 1500 ms", "active");
    assert_memory_equal(selkie_identity(f->engine), "A2", 2);
    assert_int_equal(selkie_incarnation(f->engine), 0);
}

static bool renew_nothing(void *ctx, void *identity) {
    (void)ctx, (void)identity;
    return true;
}

static bool renew_refuses(void *ctx, void *identity) {
    (void)ctx;
    ((char *)identity)[1]++;
    return false;
}

static bool renew_to_a_loser(void *ctx, void *identity) {
    (void)ctx;
    ((char *)identity)[1]--;
    return true;
}

/* Rules: P8.6, P8.5, P5.7 */
ENGINE_TEST(a_member_without_a_better_identity_does_not_rejoin) {
    struct fixture *f = *state;
    bool (*const renews[])(void *, void *) = {renew_nothing, renew_refuses, renew_to_a_loser};
    for (size_t i = 0; i < sizeof renews / sizeof *renews; i++) {
        f->type.renew = renews[i];
        restart(f);
        know(f, "B1@0 alive");
        learn(f, "A1@0 down");
        expect(f, "defunct");
        assert_memory_equal(selkie_identity(f->engine), "A1", 2);
        learn(f, "A1@0 down");
        expect_nothing(f);
    }
}

/* Rules: P8.12, P8.1 */
ENGINE_TEST(a_defunct_port_from_foca_can_rejoin_too) {
    struct fixture *f = *state;
    restart_like_foca(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    learn(f, "A1@0 alive");
    expect_nothing(f);
    learn(f, "A1@0 down");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down left)", "rejoin A1 to A2", "timer probe in 1500 ms", "active");
}

/* ---- leaving ---- */

/* Rules: P24.5, P21.3, P21.5, P21.13, P21.4, P5.7 */
ENGINE_TEST(leaving_tells_the_others_and_then_the_user) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@4 suspect");
    forget(f);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    expect(f, "> gossip from A1@5 to B1 (A1@0 down left)", "defunct");
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    expect_members(f, "B1@0 alive");
}

/* Rules: P21.3 */
ENGINE_TEST(a_member_may_leave_alone_and_twice) {
    struct fixture *f = *state;
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    expect(f, "defunct");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    expect(f, "defunct");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    learn(f, "B1@0 alive");
    expect(f, "member-up B1@0 alive");
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    expect(f, "> gossip from A1@0 to B1 (A1@0 down left)");
}

/* ---- another identity ---- */

/* Rules: P21.6, P21.8, P24.4 */
ENGINE_TEST(changing_identity_starts_anew_and_tells_the_former_one_down) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@4 suspect");
    forget(f);
    did(f, selkie_change_identity(f->engine, "A2"));
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    expect_members(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_nothing(f);
}

/* Rules: P21.6, P21.8 */
ENGINE_TEST(another_address_and_an_older_generation_are_identities_too) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    did(f, selkie_change_identity(f->engine, "X1"));
    did(f, selkie_change_identity(f->engine, "X0"));
    expect(f, "> gossip from X1@0 to B1 (A1@0 down)", "> gossip from X0@0 to B1 (X1@0 down, A1@0 down)");
}

/* Rules: P21.7, P23.2 */
ENGINE_TEST(changing_to_our_present_identity_is_refused) {
    struct fixture *f = *state;
    restart_in_place(f, 8);
    know(f, "B1@0 alive");
    unsigned char *before = remember(f);
    assert_int_equal(selkie_change_identity(f->engine, "A1"), SELKIE_E_SAME_IDENTITY);
    expect_unchanged(f, before);
    expect_nothing(f);
}

/* Rules: P21.8 */
ENGINE_TEST(a_defunct_member_does_not_repeat_that_its_former_identity_is_down) {
    struct fixture *f = *state;
    f->type.renew = never_renew;
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "A1@0 down");
    forget(f);
    did(f, selkie_change_identity(f->engine, "A2"));
    expect(f, "> gossip from A2@0 to B1 ()");
    learn(f, "");
    expect(f, "timer probe in 1500 ms", "active");
}

/* Rules: P21.9 */
ENGINE_TEST(going_on_under_the_down_identity_is_silent) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@4 suspect");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    expect_nothing(f);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    assert_int_equal(selkie_incarnation(f->engine), 0);
    expect_members(f, "B1@0 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    hear(f, "ping 1 from B1@0");
    expect(f, "timer probe in 1500 ms", "active", "> ack 1 from A1@0 to B1 (A1@0 down left)");
}

/* Rules: P21.10, P23.2 */
ENGINE_TEST(a_member_that_is_not_down_cannot_reuse_its_identity) {
    struct fixture *f = *state;
    restart_in_place(f, 8);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_E_NOT_UNDEAD);
    know(f, "B1@0 alive");
    unsigned char *before = remember(f);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_E_NOT_UNDEAD);
    expect_unchanged(f, before);
    expect_nothing(f);
}

/* Rules: P13.10 */
ENGINE_TEST(no_change_of_ours_empties_the_queues) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->type.renew = never_renew;
    restart(f);
    assert_int_equal(broadcast(f, "x"), 1);
    learn_and_tell(f, "B1@0 alive");
    learn_and_tell(f, "B1@0 down");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED); /* idle */
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    learn(f, "A1@0 down");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    assert_int_equal(selkie_updates_backlog(f->engine), 2);
    did(f, selkie_change_identity(f->engine, "A2"));
    assert_int_equal(selkie_updates_backlog(f->engine), 2);
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 1);
}

/* Rules: P13.11 */
ENGINE_TEST(we_never_queue_that_we_are_alive) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn_and_tell(f, "A1@3 suspect, A1@9 alive");
    expect(f, "> gossip from A1@4 to B1 ()");
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
}
