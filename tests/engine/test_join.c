/* Tests of joining through seeds: which seeds we announce to, when we repeat it, and when we stop. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"

static int join(struct fixture *f, const char *seeds) {
    return did(f, selkie_join(f->engine, seeds, strlen(seeds) / 2));
}

/* The pause before the next round, of which up to a quarter is chance. */
static uint64_t pause_ms(const struct fixture *f) {
    struct timer timer;
    for (unsigned i = f->timer_count; i > 0; i--) {
        if (timer_read(&f->timers[i - 1].timer, &timer) && timer.kind == TIMER_JOIN) {
            return f->timers[i - 1].delay_us / 1000;
        }
    }
    return 0;
}

/* Rules: P16.1, P16.2 */
ENGINE_TEST(seeds_get_an_announce_at_once_and_we_do_not) {
    struct fixture *f = *state;
    char seeds[] = "A1B1C1";
    assert_int_equal(join(f, seeds), SELKIE_OK);
    assert_int_equal(count_lines(f, "> announce from A1@0 to B1"), 1);
    assert_int_equal(count_lines(f, "> announce from A1@0 to C1"), 1);
    assert_int_equal(count_lines(f, "> "), 2);
    assert_int_equal(in_flight(f, TIMER_JOIN), 1);
    assert_int_equal(selkie_seed_count(f->engine), 3);
    memset(seeds, 'x', sizeof seeds - 1); /* they were copied */
    forget(f);
    assert_int_equal(fire(f, TIMER_JOIN), SELKIE_OK);
    assert_int_equal(count_lines(f, "> announce from A1@0 to C1"), 1);
    assert_int_equal(count_lines(f, "> "), 2);
}

/* Rules: P16.1 */
ENGINE_TEST(a_member_whose_only_seed_is_itself_waits_for_others) {
    struct fixture *f = *state;
    assert_int_equal(join(f, "A9"), SELKIE_OK);
    expect_nothing(f);
}

/* Rules: P16.2 */
ENGINE_TEST(the_pause_doubles_up_to_a_bound_that_is_lower_while_we_are_alone) {
    struct fixture *f = *state;
    static const uint64_t alone[] = {250, 500, 1000, 2000, 4000, 4000}, connected[] = {4000, 8000, 16000, 30000, 30000};
    assert_int_equal(join(f, "B1"), SELKIE_OK);
    for (unsigned i = 0; i < 6; i++, fire(f, TIMER_JOIN)) {
        assert_in_range(pause_ms(f), alone[i], alone[i] * 5 / 4);
    }
    know(f, "C1@0 alive");
    fire(f, TIMER_JOIN);
    for (unsigned i = 0; i < 5; i++, fire(f, TIMER_JOIN)) {
        assert_in_range(pause_ms(f), connected[i], connected[i] * 5 / 4);
    }
}

/* Rules: P16.2 */
ENGINE_TEST(a_member_that_a_seed_answered_gives_it_a_second) {
    struct fixture *f = *state;
    assert_int_equal(join(f, "B1C1"), SELKIE_OK);
    know(f, "B1@0 alive");
    forget(f);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce"), 0);
    assert_in_range(pause_ms(f), 1000, 1250);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A1@0 to C1"), 1);
    assert_in_range(pause_ms(f), 2000, 2500);
}

/* Rules: P16.3 */
ENGINE_TEST(seeds_that_are_active_here_get_no_more_announces) {
    struct fixture *f = *state;
    assert_int_equal(join(f, "B1C1"), SELKIE_OK);
    know(f, "B7@0 alive");
    fire(f, TIMER_JOIN); /* only after a second */
    forget(f);
    fire(f, TIMER_JOIN);
    expect(f, "> announce from A1@0 to C1", f->lines[f->line_count - 1]);
    know(f, "C1@0 suspect");
    fire(f, TIMER_JOIN);
    expect_nothing(f);
    assert_int_equal(in_flight(f, TIMER_JOIN), 0);
}

/* Rules: P16.3 */
ENGINE_TEST(a_member_with_repair_announces_until_its_view_agrees_with_another) {
    struct fixture *f = *state;
    f->config.repair = true;
    restart(f);
    assert_int_equal(join(f, "B1"), SELKIE_OK);
    know(f, "B1@0 alive");
    fire(f, TIMER_JOIN); /* only after a second */
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A1@0 to B1"), 1);
    f->engine->repair.initial_sync_done = true;
    forget(f);
    fire(f, TIMER_JOIN);
    expect_nothing(f);
}

/* Rules: P16.4 */
ENGINE_TEST(a_seed_that_goes_down_is_looked_for_again) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    assert_int_equal(join(f, "B1"), SELKIE_OK);
    expect_nothing(f);
    know(f, "C1@0 down");
    assert_int_equal(in_flight(f, TIMER_JOIN), 0);
    know(f, "B1@0 down");
    assert_int_equal(in_flight(f, TIMER_JOIN), 1);
    assert_in_range(pause_ms(f), 1000, 1250);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A1@0 to B1"), 1);
}

/* Rules: P16.4 */
ENGINE_TEST(a_member_that_is_alone_or_renamed_joins_again) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(join(f, "B1"), SELKIE_OK);
    assert_int_equal(selkie_change_identity(f->engine, "A2"), SELKIE_OK);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A2@0 to B1"), 1);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    fire(f, TIMER_JOIN);
    expect_nothing(f); /* a member that left does not return */
    assert_int_equal(in_flight(f, TIMER_JOIN), 0);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    assert_int_equal(in_flight(f, TIMER_JOIN), 1);
}

/* Rules: P16.1 */
ENGINE_TEST(a_new_list_takes_the_place_of_the_former_and_an_empty_one_ends_joining) {
    struct fixture *f = *state;
    assert_int_equal(join(f, "B1C1"), SELKIE_OK);
    assert_int_equal(join(f, "D1"), SELKIE_OK);
    forget(f);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A1@0 to D1"), 1);
    assert_int_equal(count_lines(f, "> "), 1);
    assert_int_equal(selkie_join(f->engine, NULL, 0), SELKIE_OK);
    forget(f);
    fire(f, TIMER_JOIN);
    expect_nothing(f);
    assert_int_equal(in_flight(f, TIMER_JOIN), 0);
}

static bool is_letter(void *ctx, const void *identity) {
    (void)ctx;
    return *(const char *)identity >= 'A';
}

/* Rules: P16.5 */
ENGINE_TEST(a_list_that_is_refused_changes_nothing) {
    struct fixture *f = *state;
    static const char many[] = "B1C1D1E1F1G1H1I1J1K1L1M1N1O1P1Q1R1";
    f->type.is_valid_address = is_letter;
    restart(f);
    assert_int_equal(join(f, many), SELKIE_OK);
    assert_int_equal(selkie_seed_count(f->engine), SELKIE_SEEDS_MAX + 1);
    forget(f);
    assert_int_equal(join(f, "B1?1"), SELKIE_E_INVALID_CONFIG);
    assert_int_equal(selkie_join(f->engine, NULL, 1), SELKIE_E_INVALID_CONFIG);
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(selkie_join(f->engine, many, SIZE_MAX / 2), SELKIE_E_NO_MEMORY);
    assert_int_equal(selkie_seed_count(f->engine), SELKIE_SEEDS_MAX + 1);
    expect(f, "= INVALID_CONFIG");
    restart_in_place(f, 4);
    assert_int_equal(join(f, many), SELKIE_E_INVALID_CONFIG);
    assert_int_equal(selkie_join(f->engine, many, SELKIE_SEEDS_MAX), SELKIE_OK);
}

/* Rules: P16.4, P21.14 */
ENGINE_TEST(timers_that_were_lost_are_submitted_again_by_revive) {
    struct fixture *f = *state;
    f->refused_kind = TIMER_JOIN;
    assert_int_equal(join(f, "B1"), SELKIE_E_TIMER_LOST);
    f->refused_kind = TIMER_KINDS;
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    forget(f);
    fire(f, TIMER_JOIN);
    assert_int_equal(count_lines(f, "> announce from A1@0 to B1"), 1);
}

/* Rules: P19.7 */
ENGINE_TEST(no_more_than_two_timers_are_in_flight) {
    struct fixture *f = *state;
    char seed[] = "B?@0 alive, B?@0 down";
    know(f, "C1@0 alive");
    assert_int_equal(join(f, "B1D1"), SELKIE_OK);
    for (int i = 0; i < 50; i++) {
        if (i % 5 != 4) {
            fire(f, TIMER_JOIN);
        }
        seed[1] = seed[13] = (char)('0' + i);
        know(f, seed);
        assert_in_range(in_flight(f, TIMER_JOIN), 1, JOIN_TIMERS_MAX);
    }
}
