/* Tests of updates about members: precedence, conflicts, former identities, and the effects of a change in their order.
 * */
#include <string.h>

#include "common/test.h"

#include "fixture.h"
#include "text.h"

/* What the table says of B after news, if it was B1 in the state and incarnation of `known` before. */
static void expect_after(struct fixture *f, const char *known, const char *news, const char *expected) {
    restart(f);
    know(f, known);
    assert_int_equal(learn(f, news), SELKIE_OK);
    expect_members(f, expected);
    forget(f);
}

/* ---- precedence ---- */

/* Rules: P2.8 */
ENGINE_TEST(an_update_of_an_alive_member_is_applied) {
    struct fixture *f = *state;
    expect_after(f, "B1@5 alive", "B1@4 alive", "B1@5 alive");
    expect_after(f, "B1@5 alive", "B1@5 alive", "B1@5 alive");
    expect_after(f, "B1@5 alive", "B1@6 alive", "B1@6 alive");
    expect_after(f, "B1@5 alive", "B1@4 suspect", "B1@5 alive");
    expect_after(f, "B1@5 alive", "B1@5 suspect", "B1@5 suspect");
    expect_after(f, "B1@5 alive", "B1@6 suspect", "B1@6 suspect");
    expect_after(f, "B1@5 alive", "B1@4 down", "B1@4 down");
    expect_after(f, "B1@5 alive", "B1@5 down", "B1@5 down");
    expect_after(f, "B1@5 alive", "B1@6 down", "B1@6 down");
}

/* Rules: P2.8 */
ENGINE_TEST(an_update_of_a_suspect_is_applied) {
    struct fixture *f = *state;
    expect_after(f, "B1@5 suspect", "B1@4 alive", "B1@5 suspect");
    expect_after(f, "B1@5 suspect", "B1@5 alive", "B1@5 suspect");
    expect_after(f, "B1@5 suspect", "B1@6 alive", "B1@6 alive");
    expect_after(f, "B1@5 suspect", "B1@4 suspect", "B1@5 suspect");
    expect_after(f, "B1@5 suspect", "B1@6 suspect", "B1@6 suspect");
    expect_after(f, "B1@5 suspect", "B1@4 down", "B1@4 down");
    expect_after(f, "B1@5 suspect", "B1@6 down", "B1@6 down");
    restart(f);
    know(f, "B1@5 suspect");
    learn_and_tell(f, "B1@5 suspect");
    assert_int_equal(selkie_updates_backlog(f->engine), 0); /* no change, although it would look the same */
}

/* Rules: P2.8 */
ENGINE_TEST(an_update_of_a_down_member_changes_nothing) {
    struct fixture *f = *state;
    expect_after(f, "B1@5 down", "B1@6 alive", "B1@5 down");
    expect_after(f, "B1@5 down", "B1@65535 suspect", "B1@5 down");
    expect_after(f, "B1@5 down", "B1@6 down left", "B1@5 down");
}

/* Rules: P1.6, P2.8 */
ENGINE_TEST(the_largest_incarnation_is_one_like_any_other) {
    struct fixture *f = *state;
    expect_after(f, "B1@65534 alive", "B1@65535 alive", "B1@65535 alive");
    expect_after(f, "B1@65535 alive", "B1@65535 suspect", "B1@65535 suspect");
    expect_after(f, "B1@65535 alive", "B1@0 alive", "B1@65535 alive");
}

/* Rules: P2.3 */
ENGINE_TEST(a_change_takes_state_incarnation_and_flags) {
    struct fixture *f = *state;
    expect_after(f, "B1@5 alive", "B1@2 down left", "B1@2 down left");
    expect_after(f, "B1@5 suspect", "B1@7 down", "B1@7 down");
    expect_after(f, "B1@5 down left", "B2@1 alive", "B2@1 alive");
}

/* Rules: P2.4 */
ENGINE_TEST(an_unknown_address_is_taken_in_as_it_is) {
    struct fixture *f = *state;
    assert_int_equal(learn(f, "B1@5 alive, C1@6 suspect, D1@7 down, E1@8 down left"), SELKIE_OK);
    expect_members(f, "B1@5 alive, C1@6 suspect, D1@7 down, E1@8 down left");
}

/* Rules: P2.5, P1.3 */
ENGINE_TEST(an_identity_that_loses_changes_nothing) {
    struct fixture *f = *state;
    expect_after(f, "B2@0 alive", "B1@9 alive", "B2@0 alive");
    expect_after(f, "B2@0 suspect", "B1@9 down", "B2@0 suspect");
    expect_after(f, "B2@0 down", "B1@9 alive", "B2@0 down");
}

/* Rules: P2.6, P1.3, P1.4 */
ENGINE_TEST(an_identity_that_wins_replaces_the_whole_record) {
    struct fixture *f = *state;
    expect_after(f, "B1@9 alive", "B2@0 alive", "B2@0 alive");
    expect_after(f, "B1@9 suspect", "B2@0 alive", "B2@0 alive");
    expect_after(f, "B1@9 down", "B2@0 suspect", "B2@0 suspect");
    expect_after(f, "B1@9 alive", "B2@3 down left", "B2@3 down left");
}

/* ---- what follows from a change ---- */

/* Rules: P24.1, P20.1, P20.2, P20.4 */
ENGINE_TEST(the_effects_of_a_change_come_in_order) {
    struct fixture *f = *state;
    know(f, "Z1@0 alive");
    learn(f, "B1@0 alive");
    expect(f, "member-up B1@0 alive");
    learn(f, "B2@0 suspect");
    expect(f, "rename B1 to B2");
    learn(f, "B3@0 down");
    expect(f, "timer remove in 86400000 ms", "rename B2 to B3", "member-down B3@0 down");
    learn(f, "B4@0 down");
    expect(f, "rename B3 to B4");
    learn(f, "B5@0 alive");
    expect(f, "rename B4 to B5", "member-up B5@0 alive");
    learn(f, "C1@0 down");
    expect(f, "timer remove in 86400000 ms");
}

static uint32_t queued_inside, members_inside;

static void look(selkie *engine) {
    queued_inside = selkie_updates_backlog(engine);
    members_inside = selkie_member_count(engine);
}

/* Rules: P24.1, P21.17 */
ENGINE_TEST(the_record_and_the_queue_change_before_any_callback) {
    struct fixture *f = *state;
    f->inside = look;
    learn_and_tell(f, "B1@0 down");
    expect(f, "timer remove in 86400000 ms");
    assert_int_equal(members_inside, 1);
    assert_int_equal(queued_inside, 1);
}

/* Rules: P13.1 */
ENGINE_TEST(only_a_change_is_spread) {
    struct fixture *f = *state;
    know(f, "B1@5 alive, C2@0 alive, D1@0 down");
    learn_and_tell(f, "B1@5 alive, B1@4 suspect, C1@9 down, D1@1 down");
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
    learn_and_tell(f, "B1@5 suspect, C2@0 down");
    assert_int_equal(selkie_updates_backlog(f->engine), 2);
}

/* Rules: P7.27 */
ENGINE_TEST(a_suspicion_that_we_heard_starts_no_timer) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (C1@0 suspect)");
    expect(f, "member-up C1@0 suspect");
    hear(f, "gossip from B1@0 (C1@1 suspect)");
    expect_nothing(f);
    assert_int_equal(in_flight(f, TIMER_CHANGE_SUSPECT_TO_DOWN), 0);
}

/* ---- batches ---- */

/* Rules: P12.1, P8.1, P8.2 */
ENGINE_TEST(an_update_of_our_exact_identity_is_about_us) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@7 alive");
    expect_nothing(f);
    assert_int_equal(selkie_incarnation(f->engine), 0);
    learn(f, "A1@0 suspect");
    expect(f, "> gossip from A1@1 to B1 ()");
    expect_members(f, "B1@0 alive");
}

/* Rules: P8.11, P21.13 */
ENGINE_TEST(our_address_under_another_identity_is_a_former_self_that_is_down) {
    struct fixture *f = *state;
    static const char *const heard[] = {"A0@9 alive", "A0@9 suspect", "A0@9 down left"};
    for (size_t i = 0; i < sizeof heard / sizeof *heard; i++) {
        restart(f);
        know(f, "B1@0 alive");
        learn(f, heard[i]);
        expect(f, "timer remove in 86400000 ms");
        expect_members(f, "B1@0 alive, A0@0 down");
    }
    assert_int_equal(selkie_active_count(f->engine), 1);
}

/* Rules: P12.2 */
ENGINE_TEST(updates_of_other_members_are_applied) {
    struct fixture *f = *state;
    hear(f, "gossip from B1@0 (C1@1 alive, D1@2 suspect, E1@3 down)");
    expect_members(f, "B1@0 alive, C1@1 alive, D1@2 suspect, E1@3 down");
}

/* Rules: P12.3, P5.3, P5.8 */
ENGINE_TEST(the_connection_is_adjusted_once_after_the_last_update) {
    struct fixture *f = *state;
    learn(f, "B1@0 alive, C1@0 alive");
    expect(f, "member-up B1@0 alive", "member-up C1@0 alive", "timer probe in 1500 ms", "active");
    learn(f, "B1@0 down, C1@0 down, D1@0 alive");
    expect(f, "timer remove in 86400000 ms", "member-down B1@0 down", "timer remove in 86400000 ms",
           "member-down C1@0 down", "member-up D1@0 alive");
    learn(f, "D1@0 down");
    expect(f, "timer remove in 86400000 ms", "member-down D1@0 down", "idle");
    learn(f, "E1@0 alive, E1@0 down");
    expect(f, "member-up E1@0 alive", "timer remove in 86400000 ms", "member-down E1@0 down");
}

/* Rules: P5.3 */
ENGINE_TEST(an_empty_batch_adjusts_the_connection_too) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    did(f, selkie_change_identity(f->engine, "A2"));
    forget(f);
    learn(f, "");
    expect(f, "timer probe in 1500 ms", "active");
}

/* Rules: P12.4 */
ENGINE_TEST(a_batch_that_is_not_to_be_spread_queues_nothing) {
    struct fixture *f = *state;
    f->type.renew = never_renew;
    restart_like_foca(f);
    learn(f, "B1@0 alive, C1@0 suspect, D1@0 down, A2@0 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
    forget(f);
    learn(f, "A1@0 suspect");
    assert_int_equal(count_lines(f, "> gossip from A1@1"), 2);
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
    learn_and_tell(f, "B1@1 alive, C1@1 suspect, D2@0 down, A3@0 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 4);
}

/* Rules: P12.4, P8.5, P21.8 */
ENGINE_TEST(an_update_about_us_has_its_effects_whether_or_not_it_is_spread) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    learn(f, "A1@0 down");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "timer probe in 1500 ms", "active");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
}

/* Rules: P20.3 */
ENGINE_TEST(member_down_distinguishes_members_that_left_and_failed) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    learn(f, "B1@0 down left, C1@0 down");
    expect(f, "timer remove in 86400000 ms", "member-down B1@0 down left", "timer remove in 86400000 ms",
           "member-down C1@0 down");
}
