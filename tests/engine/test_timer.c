/* Tests of what a timer is and of the order of timers that are due at once. What each leads to is tested with the files
 * that deal with it. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"

/* In the order in which they go. */
static const enum timer_kind order[] = {
    TIMER_SEND_INDIRECT_PROBE, TIMER_PROBE_RANDOM_MEMBER, TIMER_CHANGE_SUSPECT_TO_DOWN, TIMER_PERIODIC_ANNOUNCE,
    TIMER_PERIODIC_GOSSIP,     TIMER_REMOVE_DOWN,         TIMER_PERIODIC_ANNOUNCE_DOWN, TIMER_SEND_NACK};

enum { KINDS = sizeof order / sizeof *order };

/* One of each kind, taken from an engine that has all of them in flight. */
static void collect(struct fixture *f, struct selkie_timer timers[KINDS]) {
    f->config.periodic_announce = (struct selkie_periodic){SELKIE_MS(1000), 1};
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_MS(1000), 1};
    f->config.periodic_gossip = (struct selkie_periodic){SELKIE_MS(1000), 1};
    restart(f);
    know(f, "B1@0 alive, C1@0 down");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    hear(f, "ping-req 1 or nack for C1 from B1@0");
    for (size_t i = 0; i < KINDS; i++) {
        timers[i] = take_timer(f, order[i]);
    }
    forget(f);
}

/* Rules: P19.6 */
ENGINE_TEST(timers_of_different_kinds_have_the_order_of_their_kinds) {
    struct fixture *f = *state;
    struct selkie_timer timers[KINDS];
    collect(f, timers);
    for (int a = 0; a < KINDS; a++) {
        for (int b = 0; b < KINDS; b++) {
            int compared = selkie_timer_compare(&timers[a], &timers[b]);
            assert_int_equal(compared < 0, a < b);
            assert_int_equal(compared > 0, a > b);
        }
    }
}

/* Rules: P19.6 */
ENGINE_TEST(timers_of_the_same_kind_have_no_order) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 down, D1@0 down");
    struct selkie_timer first = take_timer(f, TIMER_REMOVE_DOWN), second = take_timer(f, TIMER_REMOVE_DOWN);
    assert_memory_not_equal(&first, &second, sizeof first);
    assert_int_equal(selkie_timer_compare(&first, &second), 0);
    assert_int_equal(selkie_timer_compare(&second, &first), 0);
}

ENGINE_TEST(a_timer_is_read_as_it_was_submitted) {
    struct fixture *f = *state;
    struct timer timer = {TIMER_REMOVE_DOWN, 0, UINT32_MAX - 1, UINT32_MAX - 2, {UINT64_MAX - 3}}, read;
    f->engine->timer_epoch = UINT32_MAX - 4;
    assert_true(timer_submit(f->engine, &timer, SELKIE_MS(5)));
    expect(f, "timer remove in 5 ms");
    struct selkie_timer packed = take_timer(f, TIMER_REMOVE_DOWN);
    assert_true(timer_read(&packed, &read));
    assert_int_equal(read.kind, TIMER_REMOVE_DOWN);
    assert_int_equal(read.epoch, UINT32_MAX - 4);
    assert_int_equal(read.number, UINT32_MAX - 1);
    assert_int_equal(read.serial, UINT32_MAX - 2);
    assert_true(read.identity_hash == UINT64_MAX - 3);
}

/* Rules: P23.2 */
/* Rules: P19.8 */
ENGINE_TEST(a_delay_can_be_added_to_the_time_of_any_clock) {
    struct fixture *f = *state;
    f->config.remove_down_after_us = UINT64_MAX;
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    learn(f, "B1@0 down");
    assert_int_equal(count_lines(f, "timer remove in 9223372036854775807 us"), 1); /* half of UINT64_MAX */
}

ENGINE_TEST(a_timer_of_no_kind_is_refused) {
    struct fixture *f = *state;
    restart_in_place(f, 8);
    know(f, "B1@0 alive");
    struct selkie_timer timer = take_timer(f, TIMER_PROBE_RANDOM_MEMBER);
    timer.opaque[2] = (uint64_t)TIMER_KINDS << 32;
    unsigned char *before = remember(f);
    assert_int_equal(selkie_handle_timer(f->engine, &timer), SELKIE_E_INVALID_CONFIG);
    expect_unchanged(f, before);
}

ENGINE_TEST(a_refused_timer_is_noted_for_the_result) {
    struct fixture *f = *state;
    struct timer timer = {TIMER_REMOVE_DOWN, 0, 0, 0, {0}};
    f->refuse_timers = true;
    assert_false(f->engine->timer_lost);
    assert_false(timer_submit(f->engine, &timer, SELKIE_MS(1)));
    assert_true(f->engine->timer_lost);
}
