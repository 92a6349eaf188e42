/* Tests of what follows from a change of the table: RemoveDown, room in a full table, and memory. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"
#include "text.h"

/* ---- RemoveDown ---- */

/* Rules: P9.6, P22.4 */
ENGINE_TEST(a_down_member_is_forgotten_when_its_timer_comes) {
    struct fixture *f = *state;
    f->config.remove_down_after_us = SELKIE_S(60);
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "C1@0 down");
    expect(f, "timer remove in 60000 ms");
    fire(f, TIMER_REMOVE_DOWN);
    expect_nothing(f);
    expect_members(f, "B1@0 alive");
}

/* Rules: P9.6, P19.5 */
ENGINE_TEST(a_member_that_came_back_is_not_forgotten) {
    struct fixture *f = *state;
    know(f, "C1@0 down");
    know(f, "C2@0 alive");
    fire(f, TIMER_REMOVE_DOWN);
    expect_nothing(f);
    expect_members(f, "C2@0 alive");
    assert_int_equal(in_flight(f, TIMER_REMOVE_DOWN), 0);
}

/* Rules: P9.7 */
ENGINE_TEST(a_newer_identity_that_goes_down_waits_for_the_timer_on_its_way_and_then_the_full_time) {
    struct fixture *f = *state;
    know(f, "C1@0 down");
    learn(f, "C2@0 alive, C2@0 down, C3@0 down");
    assert_int_equal(count_lines(f, "timer remove"), 0);
    assert_int_equal(in_flight(f, TIMER_REMOVE_DOWN), 1);
    forget(f);
    fire(f, TIMER_REMOVE_DOWN);
    expect(f, "timer remove in 86400000 ms");
    expect_members(f, "C3@0 down");
    fire(f, TIMER_REMOVE_DOWN);
    expect_members(f, "");
}

/* Rules: P13.8 */
ENGINE_TEST(forgetting_a_member_drops_its_update) {
    struct fixture *f = *state;
    learn_and_tell(f, "C1@0 down");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    fire(f, TIMER_REMOVE_DOWN);
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
}

/* Rules: P21.14, P9.7 */
ENGINE_TEST(restarting_timers_submits_only_the_removals_that_were_refused) {
    struct fixture *f = *state;
    f->refuse_timers = true;
    assert_int_equal(learn(f, "B1@0 down, C1@0 down"), SELKIE_E_TIMER_LOST);
    f->refuse_timers = false;
    learn(f, "D1@0 down");
    forget(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect(f, "timer remove in 86400000 ms", "timer remove in 86400000 ms");
    fire(f, TIMER_REMOVE_DOWN);
    fire(f, TIMER_REMOVE_DOWN);
    fire(f, TIMER_REMOVE_DOWN);
    expect_members(f, "");
}

/* ---- a full table ---- */

/* Rules: P25.1 */
ENGINE_TEST(a_new_active_member_takes_a_down_ones_place_in_silence) {
    struct fixture *f = *state;
    f->options.max_members = 3;
    restart(f);
    learn_and_tell(f, "B1@0 alive, C1@0 down");
    know(f, "D1@0 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 2);
    learn(f, "E1@0 alive");
    expect(f, "member-up E1@0 alive");
    expect_members(f, "B1@0 alive, E1@0 alive, D1@0 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    assert_int_equal(stats_of(f).members_displaced, 1);
    learn(f, "F1@0 alive");
    expect_nothing(f);
    assert_int_equal(stats_of(f).members_refused, 1);
    fire(f, TIMER_REMOVE_DOWN); /* of C1, whose slot is E1's now */
    assert_int_equal(selkie_member_count(f->engine), 3);
}

/* Rules: P25.1 */
ENGINE_TEST(the_down_member_that_is_replaced_is_random) {
    struct fixture *f = *state;
    unsigned replaced[4] = {0};
    f->options.max_members = 5;
    for (uint8_t seed = 1; seed <= 60; seed++) {
        f->options.seed[5] = seed;
        restart(f);
        know(f, "B1@0 down, C1@0 down, D1@0 down, E1@0 down, F1@0 alive, G1@0 alive");
        struct selkie_member newcomer = {.struct_size = sizeof newcomer};
        assert_true(selkie_find(f->engine, "G1", &newcomer));
        assert_in_range(newcomer.slot, 0, 3);
        replaced[newcomer.slot]++;
    }
    assert_true(replaced[0] > 0 && replaced[1] > 0 && replaced[2] > 0 && replaced[3] > 0);
}

/* Rules: P25.1 */
ENGINE_TEST(a_member_that_a_batch_displaces_is_unknown_to_the_rest_of_it) {
    struct fixture *f = *state;
    f->options.max_members = 3;
    restart(f);
    know(f, "B1@0 alive, C1@3 down, D1@0 alive");
    learn(f, "E1@0 alive, C2@0 alive, E1@0 alive, C1@3 down, E1@1 alive");
    expect_members(f, "B1@0 alive, E1@1 alive, D1@0 alive");
    assert_int_equal(stats_of(f).members_displaced, 1);
    assert_int_equal(stats_of(f).members_refused, 2); /* C, twice */
}

/* Rules: P1.4 */
ENGINE_TEST(a_member_that_a_batch_brings_is_known_to_the_rest_of_it) {
    struct fixture *f = *state;
    learn(f, "B1@0 alive, B1@2 suspect, B1@1 alive, C1@0 alive, B1@2 suspect, C2@0 down");
    expect_members(f, "B1@2 suspect, C2@0 down");
    assert_int_equal(selkie_member_count(f->engine), 2);
    assert_int_equal(stats_of(f).updates_applied, 4);
    assert_int_equal(stats_of(f).updates_ignored, 2);
}

/* Rules: P25.2 */
ENGINE_TEST(an_unknown_down_member_never_takes_the_last_place) {
    struct fixture *f = *state;
    f->options.max_members = 3;
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "C1@0 down");
    expect(f, "timer remove in 86400000 ms");
    learn(f, "D1@0 down");
    expect_nothing(f);
    expect_members(f, "B1@0 alive, C1@0 down");
    assert_int_equal(stats_of(f).members_refused, 1);
    know(f, "D1@0 alive"); /* now it is full */
    learn(f, "E1@0 down");
    expect_nothing(f);
    expect_members(f, "B1@0 alive, C1@0 down, D1@0 alive");
    assert_int_equal(stats_of(f).members_refused, 2);
    assert_int_equal(stats_of(f).members_displaced, 0);
}

/* Rules: P25.3 */
ENGINE_TEST(a_stranger_to_a_full_table_is_answered_as_far_as_that_needs_no_record) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->config.notify_down_members = true;
    f->options.max_members = 1;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping 1 from C1@0 (B1@0 down, A1@0 suspect) \"x\""), SELKIE_OK);
    hear(f, "ping-req 2 for D1 from C1@0");
    hear(f, "indirect-ping 3 for D1 from C1@0");
    hear(f, "announce from C1@0");
    expect(f, "> ack 1 from A1@0 to C1 ()", "> indirect-ping 2 for C1 from A1@0 to D1 ()",
           "> indirect-ack 3 for D1 from A1@0 to C1 ()", "> feed from A1@0 to C1 (B1@0 alive)");
    hear(f, "ack 1 from C1@0");
    hear(f, "indirect-ack 4 for D1 from C1@0");
    hear(f, "gossip from C1@0 () \"y\"");
    expect_nothing(f);
    hear(f, "turn-undead from C1@0");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2");
    hear(f, "ping 1 from C1@0"); /* not connected: no adjustment has followed */
    expect_nothing(f);
}

/* ---- memory ---- */

/* Rules: P23.5 */
ENGINE_TEST(calls_without_memory_have_no_effect) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(learn(f, "B1@0 alive"), SELKIE_E_NO_MEMORY);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(broadcast(f, "x"), SELKIE_E_NO_MEMORY);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(did(f, selkie_leave(f->engine)), SELKIE_E_NO_MEMORY);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(did(f, selkie_change_identity(f->engine, "A2")), SELKIE_E_NO_MEMORY);
    f->config.max_packet_size = 9000;
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(did(f, selkie_set_config(f->engine, &f->config)), SELKIE_E_NO_MEMORY);
    expect(f, "= NO_MEMORY", "= NO_MEMORY", "= NO_MEMORY", "= NO_MEMORY", "= NO_MEMORY");
    expect_members(f, "");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 0);
    struct selkie_config config;
    SELKIE_INIT(&config);
    selkie_get_config(f->engine, &config);
    assert_int_equal(config.max_packet_size, 1400);
    assert_int_equal(broadcast(f, "x"), 1); /* it works the next time */
}

/* Rules: P23.5 */
ENGINE_TEST(a_timer_needs_no_memory_to_queue_an_update) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    hear(f, "ack 1 from B1@0");
    hear(f, "ack 1 from C1@0");
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    while (selkie_updates_backlog(f->engine) > 0) {
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    }
    forget(f);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
    assert_int_equal(count_lines(f, "timer suspect in 3000 ms"), 1);
    assert_int_equal(count_lines(f, "> ping 3"), 1);
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    assert_int_equal(stats_of(f).updates_untold, 0);
}

/* ---- suspicion, refutation and removal, if the program observes them ---- */

enum { ALL_OF_THEM = SELKIE_OBSERVE_MEMBER_SUSPECT | SELKIE_OBSERVE_MEMBER_REFUTED | SELKIE_OBSERVE_MEMBER_REMOVED };

/* Rules: P20.9, P20.5 */
ENGINE_TEST(the_beginning_of_a_suspicion_is_notified) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_SUSPECT;
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "B1@0 suspect");
    expect(f, "member-suspect B1@0 suspect");
    learn(f, "B1@0 suspect");
    expect_nothing(f);
    learn(f, "B1@1 suspect"); /* at an incarnation at which it was not */
    expect(f, "member-suspect B1@1 suspect");
    learn(f, "B2@0 suspect, C1@0 suspect");
    expect(f, "rename B1 to B2", "member-suspect B2@0 suspect", "member-up C1@0 suspect",
           "member-suspect C1@0 suspect");
    learn(f, "B2@1 alive, C1@0 down");
    assert_int_equal(count_lines(f, "member-refuted"), 0);
}

/* Rules: P20.10 */
ENGINE_TEST(a_suspect_that_is_alive_again_has_refuted) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_REFUTED;
    restart(f);
    know(f, "B1@0 suspect, C1@0 suspect, D1@0 suspect, E1@0 alive");
    hear(f, "gossip from B1@1");
    expect(f, "member-refuted B1@1 alive");
    learn(f, "C2@0 alive, D1@1 suspect, E1@1 alive"); /* another identity; still suspect; never was */
    expect(f, "rename C1 to C2");
    assert_int_equal(counted(f, suspicions_refuted), 1);
}

/* Where the member was whose removal is notified, seen from inside. */
static uint32_t members_inside, slots_inside;

static void look_for_members(selkie *engine) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member = {.struct_size = sizeof member};
    members_inside = selkie_member_count(engine);
    slots_inside = 0;
    while (selkie_next(engine, &cursor, &member)) {
        slots_inside |= 1u << member.slot;
    }
}

/* Rules: P20.11 */
ENGINE_TEST(a_member_that_is_forgotten_is_notified_when_its_slot_is_free) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_REMOVED;
    f->options.max_members = 3;
    restart(f);
    know(f, "B1@0 alive, C1@5 down left");
    f->inside = look_for_members;
    fire(f, TIMER_REMOVE_DOWN);
    expect(f, "member-removed C1@5 down left");
    assert_int_equal(members_inside, 1);
    assert_int_equal(slots_inside, 1);
    know(f, "D1@7 down, E1@0 alive");
    learn(f, "F1@0 alive"); /* D1 makes room: it is removed first */
    expect(f, "member-removed D1@7 down", "member-up F1@0 alive");
}

/* Rules: P20.14 */
ENGINE_TEST(a_member_that_is_first_heard_of_as_down_is_notified) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_ADDED_DOWN;
    restart(f);
    know(f, "B1@0 alive");
    learn(f, "C1@0 down");
    assert_int_equal(count_lines(f, "member-added-down C1@0 down"), 1);
    forget(f);
    learn(f, "C1@0 down left, B1@0 down, D1@0 alive"); /* each is known or active, and nobody has asked for leaves */
    assert_int_equal(count_lines(f, "member-added-down"), 0);
    assert_int_equal(count_lines(f, "member-marked-left"), 0);
}

/* Rules: P20.14 */
ENGINE_TEST(a_failed_member_that_is_marked_as_left_is_notified_once) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_MARKED_LEFT;
    f->config.refutable_down = true; /* otherwise a failure is as final as a leave */
    restart(f);
    know(f, "B1@0 alive, C1@0 down, D1@0 down, E1@0 down, F1@0 alive");
    learn(f, "C1@65535 down left");
    assert_int_equal(count_lines(f, "member-marked-left C1@65535 down left"), 1);
    forget(f);
    /* A repetition, a later failure, another identity, an active member and an unknown member. */
    learn(f, "C1@65535 down left, D1@1 down, E2@65535 down left, F1@65535 down left, G1@65535 down left");
    assert_int_equal(count_lines(f, "member-marked-left"), 0);
    assert_int_equal(count_lines(f, "member-added-down"), 0);
}

/* Rules: P20.5 */
ENGINE_TEST(notifications_that_were_not_asked_for_do_not_come) {
    struct fixture *f = *state;
    for (int asked = 0; asked <= 1; asked++) {
        f->config.observe = asked ? ALL_OF_THEM : SELKIE_OBSERVE_PROBE_FAILED;
        restart(f);
        learn(f, "B1@0 suspect, B1@1 alive, C1@0 down");
        fire(f, TIMER_REMOVE_DOWN);
        assert_int_equal(count_lines(f, "member-suspect"), asked);
        assert_int_equal(count_lines(f, "member-refuted"), asked);
        assert_int_equal(count_lines(f, "member-removed"), asked);
    }
}

/* Rules: P25.3 */
ENGINE_TEST(a_notice_from_a_stranger_to_a_full_table_is_refuted) {
    struct fixture *f = *state;
    f->config.refutable_down = true;
    f->options.max_members = 1;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from C1@0 (B1@0 down)"); /* not about us */
    expect_nothing(f);
    hear(f, "gossip from C1@0 (A1@0 down)");
    assert_int_equal(count_lines(f, "> gossip from A1@1 to C1"), 1);
    expect_members(f, "B1@0 alive");

    f->config.refutable_down = false; /* only a new identity helps then */
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from C1@0 (A1@0 down)");
    assert_int_equal(count_lines(f, "> gossip from A2@0 to B1"), 1);
}

/* The stranger would answer each reply with the same notice, as fast as the network allows. */
/* Rules: P25.3 */
ENGINE_TEST(a_notice_that_a_full_table_cannot_refute_gets_no_reply) {
    struct fixture *f = *state;
    f->config.refutable_down = false;
    f->options.max_members = 1;
    restart_like_foca(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from C1@0 (A2@0 alive)");
    expect_nothing(f);
}

/* The runtime accepts every pending timer, and never fires it. */
static void lose_timers(struct fixture *f) {
    for (unsigned i = 0; i < f->timer_count; i++) {
        f->timers[i].fired = true;
    }
}

/* Rules: P21.14 */
ENGINE_TEST(restarting_timers_replaces_removals_that_were_accepted_and_lost) {
    struct fixture *f = *state;
    f->refuse_timers = true;
    assert_int_equal(learn(f, "B1@0 down"), SELKIE_E_TIMER_LOST);
    f->refuse_timers = false;
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK); /* so the rejection is dealt with */
    lose_timers(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    assert_int_equal(in_flight(f, TIMER_REMOVE_DOWN), 1);
    fire(f, TIMER_REMOVE_DOWN);
    expect_members(f, "");
}

/* Rules: P21.14 */
ENGINE_TEST(restarting_timers_replaces_the_lost_timer_of_an_untracked_suspicion) {
    struct fixture *f = *state;
    f->config.suspicion_confirmations = 1;
    f->config.suspicion_max_factor = 2;
    f->options.max_suspicions = 1;
    restart(f);
    know(f, "B1@0 suspect, C1@0 suspect");
    assert_int_equal(counted(f, suspicions_untracked), 1);
    lose_timers(f);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    assert_int_equal(in_flight(f, TIMER_CHANGE_SUSPECT_TO_DOWN), 2);
}
