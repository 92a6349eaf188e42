/* Tests of the connection: Disconnected, Connected, Undead, and when it changes. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"

/* Rules: P5.1 */
ENGINE_TEST(an_engine_starts_alone_and_silent) {
    struct fixture *f = *state;
    expect_nothing(f);
    expect_members(f, "");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    assert_int_equal(selkie_incarnation(f->engine), 0);
}

/* Rules: P5.2, P5.5 */
ENGINE_TEST(the_first_active_member_connects_and_a_down_one_does_not) {
    struct fixture *f = *state;
    learn(f, "B1@0 down");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    forget(f);
    learn(f, "C1@0 suspect");
    expect(f, "member-up C1@0 suspect", "timer probe in 1500 ms", "active");
    assert_int_equal(selkie_connection(f->engine), SELKIE_CONNECTED);
}

/* Rules: P5.2, P5.6, P19.1 */
ENGINE_TEST(losing_the_last_active_member_is_idle_and_ends_the_probe) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    forget(f);
    learn(f, "B1@0 down");
    assert_int_equal(count_lines(f, "idle"), 0);
    learn(f, "C1@0 down");
    assert_int_equal(count_lines(f, "idle"), 1);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    forget(f);
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
    assert_int_equal(fire(f, TIMER_SEND_INDIRECT_PROBE), SELKIE_OK);
    expect_nothing(f);
    know(f, "D1@0 alive");
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK); /* the probe was cleared */
}

/* Rules: P5.2, P5.7, P5.9 */
ENGINE_TEST(the_adjustment_does_not_change_undead) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    learn(f, "C1@0 alive, B1@0 down, C1@0 down");
    assert_int_equal(count_lines(f, "idle") + count_lines(f, "active"), 0);
    learn(f, "D1@0 alive");
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
    assert_int_equal(count_lines(f, "active"), 0);
    assert_int_equal(count_lines(f, "timer probe"), 0);
}

/* Rules: P5.7, P19.1 */
ENGINE_TEST(becoming_undead_makes_timers_stale_and_ends_the_probe) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
    assert_int_equal(fire(f, TIMER_SEND_INDIRECT_PROBE), SELKIE_OK);
    expect_nothing(f);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    know(f, "");
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
}

/* Our state is such that an adjustment would be heard: Disconnected, with an active member. */
static void be_out_of_adjustment(struct fixture *f) {
    restart(f);
    know(f, "B1@0 alive, C1@0 down");
    did(f, selkie_change_identity(f->engine, "A2"));
    forget(f);
}

/* Rules: P5.4 */
ENGINE_TEST(only_a_batch_and_a_suspicion_adjust_the_connection) {
    struct fixture *f = *state;
    be_out_of_adjustment(f);
    assert_int_equal(selkie_announce(f->engine, "B1"), SELKIE_OK);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    did(f, selkie_change_identity(f->engine, "A3"));
    assert_int_equal(fire(f, TIMER_REMOVE_DOWN), SELKIE_OK);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    be_out_of_adjustment(f);
    hear(f, "ping 1 from C1@0");      /* stops at an inactive source */
    hear(f, "turn-undead from C1@0"); /* so does this; the rejoin is not followed by one */
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    assert_int_equal(count_lines(f, "active"), 0);
}

/* Rules: P5.3 */
ENGINE_TEST(a_packet_without_updates_adjusts) {
    struct fixture *f = *state;
    be_out_of_adjustment(f);
    hear(f, "ping 1 from B1@0");
    assert_int_equal(count_lines(f, "active"), 1);
    assert_int_equal(count_lines(f, "> ack 1 from A2@0 to B1"), 1);
}

/* Rules: P5.3, P8.7 */
ENGINE_TEST(reconnect_at_once_adjusts_the_connection_in_the_call_of_the_rejoin) {
    struct fixture *f = *state;
    f->config.reconnect_at_once = true;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "timer probe in 1500 ms", "active");
    assert_int_equal(selkie_connection(f->engine), SELKIE_CONNECTED);
    learn(f, "A2@0 down, B1@0 down"); /* at the end: no member is left */
    assert_int_equal(count_lines(f, "active"), 0);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    know(f, "C1@0 alive");
    assert_int_equal(did(f, selkie_change_identity(f->engine, "A7")), SELKIE_OK); /* that is no rejoin */
    assert_int_equal(count_lines(f, "active"), 0);
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
}

/* Rules: P5.3, P5.4 */
ENGINE_TEST(otherwise_a_rejoin_waits_for_the_next_batch) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2");
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
    f->config.reconnect_at_once = true;
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK); /* this call is none in which we rejoined */
    assert_int_equal(selkie_connection(f->engine), SELKIE_DISCONNECTED);
}
