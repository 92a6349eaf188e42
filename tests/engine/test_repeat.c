/* Tests of the four timers that repeat while we are connected, and their bound. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "engine/suspicion.h"
#include "fixture.h"

static void have_all_tasks(struct fixture *f) {
    f->config.periodic_announce = (struct selkie_periodic){SELKIE_MS(30000), 1};
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_MS(65000), 2};
    f->config.periodic_gossip = (struct selkie_periodic){SELKIE_MS(200), 3};
    restart(f);
}

/* Rules: P5.5 */
ENGINE_TEST(becoming_connected_submits_each_timer_after_its_period) {
    struct fixture *f = *state;
    have_all_tasks(f);
    learn(f, "B1@0 alive");
    expect(f, "member-up B1@0 alive", "timer probe in 1500 ms", "timer announce in 30000 ms",
           "timer announce-down in 65000 ms", "timer gossip in 200 ms", "active");
}

/* Rules: P5.5 */
ENGINE_TEST(tasks_that_are_off_submit_nothing) {
    struct fixture *f = *state;
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_MS(65000), 2};
    restart(f);
    learn(f, "B1@0 alive");
    expect(f, "member-up B1@0 alive", "timer probe in 1500 ms", "timer announce-down in 65000 ms", "active");
}

/* Become disconnected and connected again: one stale timer of each kind more. */
static void flap(struct fixture *f, int generation) {
    char up[] = "B1@0 alive", down[] = "B1@0 down";
    up[1] = down[1] = (char)('0' + generation);
    assert_int_equal(learn(f, up), SELKIE_OK);
    assert_int_equal(learn(f, down), SELKIE_OK);
}

/* Rules: P19.7 */
ENGINE_TEST(a_bounded_engine_never_has_more_than_eight_of_a_kind_in_flight) {
    struct fixture *f = *state;
    restart_in_place(f, 4);
    for (int i = 1; i <= REPEATS_MAX; i++) {
        flap(f, i);
        assert_int_equal(in_flight(f, TIMER_PROBE_RANDOM_MEMBER), i);
    }
    know(f, "C1@0 alive");
    assert_int_equal(in_flight(f, TIMER_PROBE_RANDOM_MEMBER), REPEATS_MAX);
    assert_int_equal(selkie_connection(f->engine), SELKIE_CONNECTED);
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* a stale one makes room, and probing starts */
    expect(f, "timer probe in 1500 ms");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_nothing(f);
}

/* Rules: P19.7 */
ENGINE_TEST(timers_stay_within_their_limit_whatever_other_members_send) {
    struct fixture *f = *state;
    have_all_tasks(f);
    restart_in_place(f, 3);
    uint32_t bound = selkie_timers_max(&f->options);
    assert_int_equal(bound, 4 * REPEATS_MAX + 2 + JOIN_TIMERS_MAX + RELAYS_MAX + suspicion_limit(3, 0) + 2 * 3);
    for (int i = 1; i < 60; i++) {
        flap(f, i);
        assert_true(f->timer_count <= bound); /* none has fired */
    }
}

ENGINE_TEST(a_stale_timer_that_comes_twice_does_not_upset_the_count) {
    struct fixture *f = *state;
    restart_in_place(f, 4);
    flap(f, 1);
    struct selkie_timer stale = take_timer(f, TIMER_PROBE_RANDOM_MEMBER);
    give_timer(f, &stale);
    give_timer(f, &stale);
    forget(f);
    learn(f, "C1@0 alive");
    expect(f, "member-up C1@0 alive", "timer probe in 1500 ms", "active");
}

ENGINE_TEST(an_unbounded_engine_starts_its_timers_at_once) {
    struct fixture *f = *state;
    for (int i = 1; i <= REPEATS_MAX + 3; i++) {
        flap(f, i);
    }
    assert_int_equal(in_flight(f, TIMER_PROBE_RANDOM_MEMBER), REPEATS_MAX + 3);
}

ENGINE_TEST(a_timer_that_waits_is_given_up_when_we_are_not_connected_any_more) {
    struct fixture *f = *state;
    restart_in_place(f, 4);
    for (int i = 1; i <= REPEATS_MAX + 1; i++) {
        flap(f, i);
    }
    forget(f);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_nothing(f);
}

/* Rules: P21.14, P23.4 */
ENGINE_TEST(restarting_timers_starts_all_timers_without_a_notification) {
    struct fixture *f = *state;
    have_all_tasks(f);
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    forget(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect(f, "timer probe in 1500 ms", "timer announce in 30000 ms", "timer announce-down in 65000 ms",
           "timer gossip in 200 ms");
    fire(f, TIMER_SEND_INDIRECT_PROBE); /* those of before are stale */
    fire(f, TIMER_PERIODIC_GOSSIP);
    expect_nothing(f);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_nothing(f);
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK); /* the probe was cleared: it is not incomplete */
    assert_int_equal(count_lines(f, "> ping 2"), 1);
}

/* Rules: P21.14 */
ENGINE_TEST(restarting_timers_while_disconnected_starts_nothing) {
    struct fixture *f = *state;
    have_all_tasks(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect_nothing(f);
}

/* ---- going on while alone ---- */

static void turn_on_idle_announcing(struct fixture *f) {
    f->config.announce_while_idle = true;
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_MS(65000), 2};
    restart(f);
}

/* Rules: P5.11 */
ENGINE_TEST(a_member_that_lost_all_others_keeps_announcing_to_them) {
    struct fixture *f = *state;
    turn_on_idle_announcing(f);
    know(f, "B1@0 alive");
    learn(f, "B1@0 down");
    expect(f, "timer remove in 86400000 ms", "member-down B1@0 down", "idle", "timer announce-down in 65000 ms");
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN); /* the stale one */
    expect_nothing(f);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN), SELKIE_OK);
        expect(f, "timer announce-down in 65000 ms", "> announce from A1@0 to B1");
    }
}

/* Rules: P5.11, P21.6, P21.9 */
ENGINE_TEST(a_member_with_another_identity_keeps_announcing_too) {
    struct fixture *f = *state;
    turn_on_idle_announcing(f);
    know(f, "B1@0 alive");
    did(f, selkie_change_identity(f->engine, "A2"));
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "timer announce-down in 65000 ms");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    expect(f, "> gossip from A2@0 to B1 (A2@0 down left)", "defunct"); /* Undead is not Disconnected */
    did(f, selkie_reuse_down_identity(f->engine));
    expect(f, "timer announce-down in 65000 ms");
    hear(f, "turn-undead from B1@0"); /* connects us, and ends that */
    assert_int_equal(count_lines(f, "timer announce-down"), 1);
}

/* Rules: P5.11 */
ENGINE_TEST(a_member_that_reconnects_in_the_same_call_starts_no_idle_announcing) {
    struct fixture *f = *state;
    f->config.reconnect_at_once = true;
    turn_on_idle_announcing(f);
    know(f, "B1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "timer probe in 1500 ms",
           "timer announce-down in 65000 ms", "active"); /* P5.5's, and no other */
}

/* Rules: P5.12, P5.5 */
ENGINE_TEST(becoming_connected_does_not_submit_it_a_second_time) {
    struct fixture *f = *state;
    turn_on_idle_announcing(f);
    know(f, "B1@0 alive");
    know(f, "B1@0 down");
    learn(f, "C1@0 alive");
    expect(f, "member-up C1@0 alive", "timer probe in 1500 ms", "active");
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN); /* stale */
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    expect(f, "timer announce-down in 65000 ms", "> announce from A1@0 to B1");
    know(f, "C1@0 down");
    f->refused_kind = TIMER_PERIODIC_ANNOUNCE_DOWN;
    did(f, selkie_change_identity(f->engine, "A2"));
    f->refused_kind = TIMER_KINDS;
    forget(f);
    learn(f, "D1@0 alive");
    expect(f, "member-up D1@0 alive", "timer probe in 1500 ms", "active"); /* it was refused: revive is for that */
}

/* Rules: P5.11, P15.1 */
ENGINE_TEST(turned_off_it_ends_with_its_timer) {
    struct fixture *f = *state;
    for (int which = 0; which <= 1; which++) {
        turn_on_idle_announcing(f);
        know(f, "B1@0 alive, B1@0 down");
        know(f, "C1@0 alive");
        know(f, "C1@0 down");
        fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN); /* stale */
        struct selkie_config config = f->config;
        config.announce_while_idle = which == 0;
        config.periodic_announce_to_down_members.every_us = which == 0 ? 0 : SELKIE_S(9);
        assert_int_equal(selkie_set_config(f->engine, &config), SELKIE_OK);
        assert_int_equal(fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN), SELKIE_OK);
        expect_nothing(f);
        know(f, "D1@0 alive");
        know(f, "D1@0 down");
        assert_int_equal(in_flight(f, TIMER_PERIODIC_ANNOUNCE_DOWN), which); /* that of the connection, if any */
    }
}

/* Rules: P5.11 */
ENGINE_TEST(a_member_without_announce_while_idle_or_its_task_does_not_announce_while_disconnected) {
    struct fixture *f = *state;
    for (int which = 0; which <= 1; which++) {
        f->config.announce_while_idle = which == 0;
        f->config.periodic_announce_to_down_members = (struct selkie_periodic){which == 0 ? 0 : SELKIE_S(65), 2};
        restart(f);
        know(f, "B1@0 alive");
        forget(f);
        learn(f, "B1@0 down");
        expect(f, "timer remove in 86400000 ms", "member-down B1@0 down", "idle");
    }
}

/* Rules: P5.13, P21.14 */
ENGINE_TEST(revive_submits_it_anew_if_it_was_out) {
    struct fixture *f = *state;
    turn_on_idle_announcing(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect_nothing(f); /* no member was lost yet */
    know(f, "B1@0 alive");
    know(f, "B1@0 down");
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect(f, "timer announce-down in 65000 ms", "timer remove in 86400000 ms");
    take_timer(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    take_timer(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    expect(f, "timer announce-down in 65000 ms", "> announce from A1@0 to B1");
    f->config.announce_while_idle = false;
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect(f, "timer remove in 86400000 ms");
}
