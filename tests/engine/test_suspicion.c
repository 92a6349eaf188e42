/* Tests of suspicions: the table of those whose time runs, and what happens when it is over. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "engine/suspicion.h"
#include "fixture.h"

/* The probe of B1, at incarnation 3, failed. */
static void suspect(struct fixture *f) {
    restart(f);
    know(f, "B1@3 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    know(f, "C1@0 alive");
    expect_members(f, "B1@3 suspect, C1@0 alive");
}

/* Rules: P7.19, P24.7, P7.20 */
ENGINE_TEST(a_suspect_that_does_not_refute_is_declared_down_and_told_so) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    suspect(f);
    assert_int_equal(fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN), SELKIE_OK);
    expect(f, "timer remove in 86400000 ms", "member-down B1@3 down", "> turn-undead from A1@0 to B1");
    f->config.notify_down_members = false;
    suspect(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect(f, "timer remove in 86400000 ms", "member-down B1@3 down");
}

/* Rules: P24.7, P7.19 */
ENGINE_TEST(the_connection_is_adjusted_before_turn_undead_is_sent) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    suspect(f);
    know(f, "C1@0 down");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect(f, "timer remove in 86400000 ms", "member-down B1@3 down", "idle", "> turn-undead from A1@0 to B1");
}

/* Rules: P7.19, P7.20, P7.6 */
ENGINE_TEST(a_suspect_that_refuted_in_time_stays_and_is_told_nothing) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    suspect(f);
    hear(f, "gossip from B1@4");
    expect_members(f, "B1@4 alive, C1@0 alive");
    forget(f);
    assert_int_equal(fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN), SELKIE_OK);
    expect_nothing(f);
    expect_members(f, "B1@4 alive, C1@0 alive");
}

/* Rules: P7.19 */
ENGINE_TEST(the_record_must_have_exactly_that_incarnation) {
    struct fixture *f = *state;
    suspect(f);
    know(f, "B1@4 suspect");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_nothing(f);
    expect_members(f, "B1@4 suspect, C1@0 alive");
}

/* Rules: P7.28 */
ENGINE_TEST(a_suspicion_ends_at_its_incarnation_whatever_state_the_record_has) {
    struct fixture *f = *state;
    suspect(f);
    know(f, "B1@3 down");
    fire(f, TIMER_REMOVE_DOWN);
    know(f, "B1@3 alive"); /* forgotten, and learned again from an old packet */
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_members(f, "B1@3 down, C1@0 alive");
}

/* Rules: P19.5, P7.19, P7.20 */
ENGINE_TEST(a_newer_identity_is_not_harmed) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    suspect(f);
    know(f, "B2@3 alive");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_nothing(f);
    expect_members(f, "B2@3 alive, C1@0 alive");
}

/* Rules: P7.19, P5.3 */
ENGINE_TEST(the_connection_is_adjusted_for_a_known_address_whatever_else_happened) {
    struct fixture *f = *state;
    static const char *const records[] = {"B1@4 alive", "B2@0 alive", "B1@3 down"};
    for (size_t i = 0; i < sizeof records / sizeof *records; i++) {
        suspect(f);
        know(f, records[i]);
        f->engine->connection = SELKIE_DISCONNECTED;
        fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
        expect(f, "timer probe in 1500 ms", "active");
    }
}

/* Rules: P7.19 */
ENGINE_TEST(the_connection_is_not_adjusted_for_an_address_that_was_removed) {
    struct fixture *f = *state;
    suspect(f);
    know(f, "B1@3 down");
    fire(f, TIMER_REMOVE_DOWN);
    f->engine->connection = SELKIE_DISCONNECTED;
    forget(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_nothing(f);
    expect_members(f, "C1@0 alive");
}

/* Rules: P7.20, P2.6 */
ENGINE_TEST(replacing_an_older_identity_by_the_suspect_counts_as_making_it_down) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B2@3 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    know(f, "B2@3 down, C1@0 alive");
    fire(f, TIMER_REMOVE_DOWN);
    know(f, "B1@3 alive");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect(f, "timer remove in 86400000 ms", "rename B1 to B2", "member-down B2@3 down",
           "> turn-undead from A1@0 to B2");
}

/* ---- the table ---- */

ENGINE_TEST(a_timer_ends_its_own_suspicion_and_no_later_one_in_its_place) {
    struct fixture *f = *state;
    know(f, "B1@7 alive, C1@8 alive");
    suspicion_start_without_accusers(f->engine, "B1", 7);
    struct selkie_timer first = take_timer(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    give_timer(f, &first);
    expect_members(f, "B1@7 down, C1@8 alive");
    suspicion_start_without_accusers(f->engine, "C1", 8);
    struct selkie_timer second = take_timer(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    assert_int_equal((uint32_t)first.opaque[1], (uint32_t)second.opaque[1]); /* the place is used again */
    give_timer(f, &first);
    expect_members(f, "B1@7 down, C1@8 alive");
    give_timer(f, &second);
    expect_members(f, "B1@7 down, C1@8 down");
}

ENGINE_TEST(a_stale_timer_gives_its_place_back) {
    struct fixture *f = *state;
    restart_in_place(f, 1);
    for (int i = 0; i < 3; i++) {
        know(f, "B1@0 alive");
        suspicion_start_without_accusers(f->engine, "B1", 0);
        f->engine->timer_epoch++;
        fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    }
    expect_members(f, "B1@0 alive");
    assert_int_equal(counted(f, suspicions_untracked), 0);
}

ENGINE_TEST(a_refused_timer_gives_its_place_back) {
    struct fixture *f = *state;
    restart_in_place(f, 1);
    know(f, "B1@0 alive");
    f->refuse_timers = true;
    suspicion_start_without_accusers(f->engine, "B1", 0);
    f->refuse_timers = false;
    suspicion_start_without_accusers(f->engine, "B1", 0);
    assert_int_equal(in_flight(f, TIMER_CHANGE_SUSPECT_TO_DOWN), 1);
}

/* Rules: P7.21 */
ENGINE_TEST(a_bounded_engine_has_a_bounded_number_of_suspicions) {
    struct fixture *f = *state;
    assert_int_equal(suspicion_limit(1, 0), 1);
    assert_int_equal(suspicion_limit(63, 0), 63);
    assert_int_equal(suspicion_limit(64, 0), 64);
    assert_int_equal(suspicion_limit(256, 0), 64);
    assert_int_equal(suspicion_limit(1000, 0), 250);
    assert_int_equal(suspicion_limit(1000, 3), 3);
    assert_int_equal(suspicion_limit(0, 3), 3);
    assert_int_equal(suspicion_limit(0, 0), UINT32_MAX);
    restart_in_place(f, 5);
    know(f, "B1@0 alive");
    for (int i = 0; i < 7; i++) {
        suspicion_start_without_accusers(f->engine, "B1", 0);
    }
    assert_int_equal(in_flight(f, TIMER_CHANGE_SUSPECT_TO_DOWN), 5 + 1); /* one for the slot */
    assert_int_equal(counted(f, suspicions_untracked), 2);
}

/* Rules: P7.23 */
ENGINE_TEST(a_suspicion_without_a_place_has_a_timer_for_the_slot_and_is_counted) {
    struct fixture *f = *state;
    f->options.max_members = 1;
    restart(f);
    know(f, "B1@0 alive");
    for (int i = 0; i < 3; i++) {
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        fire(f, TIMER_SEND_INDIRECT_PROBE);
    }
    assert_int_equal(in_flight(f, TIMER_CHANGE_SUSPECT_TO_DOWN), 2);
    assert_int_equal(counted(f, suspicions_untracked), 1);
}

/* Most of so many have really failed. Other members tell those that we do not. */
/* Rules: P9.11 */
ENGINE_TEST(of_many_suspects_only_some_get_a_notice) {
    struct fixture *f = *state;
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    f->config.refutable_down = true;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
    know(f, "B1@0 down, C1@0 down, D1@0 down, E1@0 down, F1@0 down"); /* five notices */
    for (int i = 0; i < 5; i++) {
        fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* five more */
    }
    forget(f);
    for (int i = 0; i < 5 * 8; i++) {
        fire(f, TIMER_LAST_CALL);
    }
    assert_int_equal(count_lines_with(f, "> gossip"), 32 - 10);
    assert_int_equal(count_lines_with(f, "member-down"), 5);
    forget(f);
    learn(f, "G1@0 down");
    assert_int_equal(count_lines_with(f, "> gossip"), 0);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    forget(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    assert_int_equal(count_lines(f, "> gossip from A1@0 to G1 (G1@0 suspect)"), 1);
}
