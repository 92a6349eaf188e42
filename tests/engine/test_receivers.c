/* Tests of sending to several members: how many, which ones, and when it ends. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"
#include "text.h"

/* Rules: P21.2 */
ENGINE_TEST(gossip_goes_out_in_every_state_even_with_nothing_to_tell) {
    struct fixture *f = *state;
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    expect_nothing(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    expect(f, "> gossip from A1@0 to B1 ()");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
    forget(f);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK); /* Disconnected */
    assert_int_equal(count_lines(f, "> gossip from A1@0 to B1"), 1);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK); /* Undead */
    assert_int_equal(count_lines(f, "> gossip from A1@0 to B1"), 1);
}

/* Rules: P21.2, P13.13 */
ENGINE_TEST(a_fan_out_reaches_as_many_different_active_members_as_configured) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 suspect, D1@0 alive, E1@0 down, F1@0 alive, G1@0 alive");
    for (int i = 0; i < 100; i++) {
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
        assert_int_equal(f->line_count, 3);
        for (char address = 'B'; address <= 'G'; address++) {
            char to[TEXT_MAX] = "";
            text_add(to, "to %c1", address);
            assert_true(count_lines_with(f, to) <= (address == 'E' ? 0u : 1u));
        }
        forget(f);
    }
}

/* Each of five is one of three with chance 3/5: 1,800 of 3,000 times, deviation 27. The seed makes it a fact. */
/* Rules: P13.13 */
ENGINE_TEST(each_active_member_is_as_likely_as_any_other) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 suspect, D1@0 alive, E1@0 down, F1@0 alive, G1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* probing and sampling share one array: be in the middle of a round */
    unsigned counts['H'] = {0};
    for (int i = 0; i < 3000; i++) {
        forget(f);
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
        for (char address = 'B'; address <= 'G'; address++) {
            char to[TEXT_MAX] = "";
            text_add(to, "to %c1", address);
            counts[(unsigned char)address] += count_lines_with(f, to);
        }
    }
    for (char address = 'B'; address <= 'G'; address++) {
        if (address != 'E') {
            assert_in_range(counts[(unsigned char)address], 1800 - 135, 1800 + 135);
        }
    }
}

/* Rules: P14.11 */
ENGINE_TEST(broadcasting_stops_when_the_queue_runs_dry) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->config.max_transmissions = 2;
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
    expect_nothing(f);
    assert_int_equal(broadcast(f, "x"), 1);
    forget(f);
    assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
    assert_int_equal(f->line_count, 2);
    assert_int_equal(count_lines(f, "> broadcast"), 2);
}

/* Rules: P14.11 */
ENGINE_TEST(the_unwilling_do_not_count_among_those_sent_to) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->unwilling = 'B';
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive");
    assert_int_equal(broadcast(f, "x"), 1);
    for (int i = 0; i < 3; i++) {
        forget(f);
        assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
        assert_int_equal(f->line_count, 3);
        assert_int_equal(count_lines_with(f, "to B1"), 0);
    }
}

/* Rules: P14.20 */
ENGINE_TEST(a_withdrawn_broadcast_is_not_sent_and_the_others_are) {
    struct fixture *f = *state;
    assert_int_equal(selkie_withdraw_broadcast(f->engine, NULL), SELKIE_OK); /* it has no handler */
    f->with_broadcasts = f->trace_done = true;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_withdraw_broadcast(f->engine, "x"), SELKIE_OK);
    assert_int_equal(broadcast(f, "x-ray"), 1);
    assert_int_equal(broadcast(f, "yarn"), 1);
    forget(f);
    assert_int_equal(selkie_withdraw_broadcast(f->engine, "z"), SELKIE_OK);
    expect_nothing(f);
    assert_int_equal(selkie_withdraw_broadcast(f->engine, "x"), SELKIE_OK);
    expect(f, "done x replaced");
    assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "x-ray"), 0);
    assert_int_equal(count_lines_with(f, "yarn"), 1);
}
