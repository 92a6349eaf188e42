/* Tests of refutable down states: two sides of a partition hold each other for Down, and become one cluster again. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"
#include "text.h"

/* The engine has no confirmations: it believes others at once. */
static void refute(struct fixture *f) {
    f->config.refutable_down = true;
    f->config.notify_down_members = true;
    restart(f);
}

/* It does: a suspicion runs for 4 to 24 s, and three further accusers make it the shorter. */
static void refute_and_agree(struct fixture *f) {
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    f->config.suspect_to_down_after_us = SELKIE_S(4);
    refute(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
}

/* ---- precedence ---- */

/* Rules: P2.1 */
ENGINE_TEST(the_higher_incarnation_wins_and_then_the_later_state) {
    struct fixture *f = *state;
    static const char *const states[] = {"alive", "suspect", "down"};
    for (int held = 0; held < 9; held++) {
        for (int heard = 0; heard < 9; heard++) {
            char before[TEXT_MAX] = "", news[TEXT_MAX] = "";
            refute(f);
            text_add(before, "B1@%d %s", held / 3 + 1, states[held % 3]);
            text_add(news, "B1@%d %s", heard / 3 + 1, states[heard % 3]);
            know(f, before);
            know(f, news);
            expect_members(f, heard > held ? news : before);
        }
    }
}

/* Rules: P2.2 */
ENGINE_TEST(a_member_that_left_or_was_evicted_returns_only_under_another_identity) {
    struct fixture *f = *state;
    static const char *const leave_updates[] = {"B1@3 down left", "B1@65535 down", "B1@0 down left"};
    for (size_t i = 0; i < 3; i++) {
        refute(f);
        know(f, "B1@2 alive");
        know(f, leave_updates[i]);
        know(f, "B1@65535 alive, B1@65535 suspect, B1@65534 down");
        hear(f, "ping 1 from B1@65535");
        expect_members(f, i == 1 ? "B1@65535 down" : "B1@65535 down left");
        know(f, "B2@0 alive");
        expect_members(f, "B2@0 alive");
    }
}

/* Rules: P2.2 */
ENGINE_TEST(a_member_that_failed_may_turn_out_to_have_left) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 down");
    know(f, "B1@0 down left");
    expect_members(f, "B1@65535 down left");
}

/* Rules: P21.3, P21.8, P21.12 */
ENGINE_TEST(a_leave_update_a_renewal_and_an_eviction_are_final) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(selkie_evict(f->engine, "C1"), SELKIE_OK);
    expect_members(f, "B1@0 alive, C1@65535 down");
    forget(f);
    hear(f, "gossip from B1@0 (A1@65535 down)");
    assert_int_equal(count_lines_with(f, "A1@65535 down"), 2); /* to all, and as the answer */
    assert_string_equal("A2", selkie_identity(f->engine));
    know(f, "A1@0 alive"); /* a former identity of ours */
    expect_members(f, "B1@0 alive, C1@65535 down, A1@65535 down");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "A2@65535 down left"), 1);
}

/* Otherwise a partition a day after another would make both sides forget each other. */
/* Rules: P9.7 */
ENGINE_TEST(a_member_that_failed_twice_is_remembered_for_the_full_time) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 down, C1@0 down");
    know(f, "B1@1 alive");
    know(f, "B1@1 down");
    fire(f, TIMER_REMOVE_DOWN);
    expect(f, "timer remove in 86400000 ms");
    fire(f, TIMER_REMOVE_DOWN);
    expect_members(f, "B1@1 down");
    fire(f, TIMER_REMOVE_DOWN);
    expect_members(f, "");
}

/* ---- updates from others ---- */

/* Rules: P7.16 */
ENGINE_TEST(a_member_that_is_down_for_others_is_a_fully_confirmed_suspect_here) {
    struct fixture *f = *state;
    refute_and_agree(f);
    learn_and_tell(f, "B1@0 down");
    expect(f, "timer suspect in 3500 ms", "> gossip from A1@0 to B1 (B1@0 suspect)");
    learn_and_tell(f, "B1@0 down"); /* nothing new */
    expect_nothing(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    for (int call = 0; call < 8; call++) {
        expect_members(f, "B1@0 suspect, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
        fire(f, TIMER_LAST_CALL);
    }
    expect_members(f, "B1@0 down, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
}

/* Rules: P7.16 */
ENGINE_TEST(a_suspicion_that_only_we_had_is_the_shorter_for_it) {
    struct fixture *f = *state;
    refute_and_agree(f);
    know(f, "B1@0 suspect by C1");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* after the shortest time: no other member confirmed */
    forget(f);
    learn(f, "B1@0 down");
    expect(f, "> gossip from A1@0 to B1 (B1@0 suspect)", "timer last-call in 250 ms");
}

/* Rules: P7.16 */
ENGINE_TEST(an_update_that_is_final_or_known_or_of_an_unknown_member_is_applied_unchanged) {
    struct fixture *f = *state;
    refute_and_agree(f);
    know(f, "B1@0 down left, C1@65535 down, D2@65535 down, H1@0 down");
    expect_members(f,
                   "B1@65535 down left, C1@65535 down, D2@65535 down, E1@0 alive, F1@0 alive, G1@0 alive, H1@0 down");
    refute(f);
    f->config.suspicion_confirmations = 0;
    restart(f);
    know(f, "B1@0 alive, B1@0 down");
    expect_members(f, "B1@0 down");
}

/* ---- notices ---- */

/* Rules: P4.8, P9.1 */
ENGINE_TEST(a_down_member_that_sends_a_packet_gets_a_notice) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@3 down, C2@5 alive, D1@0 down left, E1@0 alive, E1@0 suspect");
    hear(f, "ping 1 from B1@3");
    hear(f, "gossip from C1@0");
    hear(f, "gossip from D1@0 (B1@4 alive)");
    expect(f, "> gossip from A1@0 to B1 (B1@3 down)", "> gossip from A1@0 to C1 (C2@5 alive)",
           "> turn-undead from A1@0 to D1");
    hear(f, "turn-undead from B1@3");
    assert_int_equal(count_lines_with(f, "turn-undead"), 0);
    assert_int_equal(count_lines(f, "> gossip from A2@0 to B1 (B1@3 down)"), 1);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "ping 1 from B1@3");
    expect_nothing(f);
}

/* Rules: P9.12 */
ENGINE_TEST(a_ping_of_a_replaced_identity_also_gets_a_turn_undead) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B2@5 alive");
    hear(f, "ping 1 from B1@0");
    expect(f, "> gossip from A1@0 to B1 (B2@5 alive)", "> turn-undead from A1@0 to B1");
    hear(f, "announce from B1@0");
    expect(f, "> gossip from A1@0 to B1 (B2@5 alive)");
    f->config.notify_down_members = false;
    restart(f);
    know(f, "B2@5 alive");
    hear(f, "ping 1 from B1@0");
    expect_nothing(f);
}

/* Rules: P4.8 */
ENGINE_TEST(an_evicted_member_is_told_unless_notify_down_members_is_off) {
    struct fixture *f = *state;
    for (int notify = 1; notify >= 0; notify--) {
        refute(f);
        f->config.notify_down_members = notify != 0;
        restart(f);
        know(f, "B1@3 alive, C1@0 down");
        assert_int_equal(selkie_evict(f->engine, "B1"), SELKIE_OK);
        assert_int_equal(count_lines(f, "> turn-undead from A1@0 to B1"), notify);
        hear(f, "ping 1 from C1@0");
        assert_int_equal(count_lines(f, "> gossip from A1@0 to C1 (C1@0 down)"), notify);
        assert_int_equal(count_lines(f, "> "), 2 * notify);
    }
}

/* A member of an earlier version that left rejoins when an update says that it is down. It ignores a TurnUndead. */
/* Rules: P4.8, P9.1, P9.4, P13.7 */
ENGINE_TEST(a_member_that_left_gets_no_update_about_itself) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive, C1@0 alive");
    hear(f, "ping-req 7 or nack for C1 from B1@0");
    learn_and_tell(f, "B1@0 down left");
    forget(f);
    fire(f, TIMER_SEND_NACK);
    hear(f, "ping-req 8 for B1 from C1@0");
    hear(f, "indirect-ack 9 for B1 from C1@0");
    expect(f, "> nack 7 for C1 from A1@0 to B1 ()", "> indirect-ping 8 for C1 from A1@0 to B1 ()",
           "> forwarded-ack 9 for C1 from A1@0 to B1 ()");
    hear(f, "gossip from B1@0");
    hear(f, "gossip from B1@0 to A0");
    expect(f, "> turn-undead from A1@0 to B1", "> turn-undead from A1@0 to B1");
    hear(f, "ping 1 from C1@0");
    expect(f, "> ack 1 from A1@0 to C1 (B1@65535 down left)");
}

/* A node that leaves repeats its leave update until it gets such notices. */
/* Rules: P9.10 */
ENGINE_TEST(a_member_that_repeats_its_leave_update_gets_a_notice) {
    struct fixture *f = *state;
    for (int notify = 1; notify >= 0; notify--) {
        refute(f);
        f->config.notify_down_members = notify != 0;
        restart(f);
        know(f, "B1@0 alive, C1@0 alive, B1@0 down left");
        hear(f, "gossip from B1@0 (C1@0 alive, B1@65535 down left)");
        assert_int_equal(count_lines(f, "> gossip from A1@0 to B1 (B1@65535 down left)"), notify);
        forget(f);
        hear(f, "gossip from B1@0 (B1@0 down left)"); /* one without refutable_down */
        assert_int_equal(count_lines(f, "> turn-undead from A1@0 to B1"), notify);
        assert_int_equal(count_lines(f, "> "), notify);
    }
}

/* Rules: P9.2, P8.3 */
ENGINE_TEST(two_that_hold_each_other_for_down_agree_after_a_notice) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@3 down");
    hear(f, "gossip from B1@3 (A1@0 down)");
    expect(f, "rejoin A1 to A1", "> gossip from A1@1 to B1 (B1@3 down)");
    hear(f, "gossip from B1@4 (A1@0 down)");
    expect_members(f, "B1@4 alive");
    forget(f);
    know(f, "B1@4 down");
    hear(f, "gossip from B1@4 (A1@1 alive)"); /* no notice: nothing is wrong about it */
    hear(f, "gossip from B1@4 (A1@9 down, C1@0 alive)");
    hear(f, "ping 1 from B1@4 (A1@9 down)");
    assert_int_equal(selkie_incarnation(f->engine), 1);
    expect_members(f, "B1@4 down");
}

/* Rules: P9.3 */
ENGINE_TEST(a_notice_of_an_active_member_is_answered_with_our_header) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    f->config.num_indirect_probes = 1;
    hear(f, "gossip from B1@0 (A1@0 suspect)");
    assert_int_equal(count_lines(f, "> gossip from A1@1 to B1"), 2); /* the refutation, and the answer */
    forget(f);
    hear(f, "gossip from B1@0 (A1@1 alive)");
    hear(f, "gossip from B1@0 (A1@0 down, B1@0 alive)");
    hear(f, "gossip from B1@0 (B1@0 alive)");
    assert_int_equal(count_lines(f, "> "), 1); /* what is refuted already is gossip to all */
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    know(f, "");
    while (selkie_leave_pending(f->engine)) {
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    }
    forget(f);
    hear(f, "gossip from B1@0 (A1@1 suspect)");
    expect_nothing(f);
}

/* Rules: P8.3 */
ENGINE_TEST(being_called_down_is_refuted_unless_it_is_final) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    hear(f, "ack 9 from B1@0 (A1@4 down)");
    expect(f, "> gossip from A1@5 to B1 ()", "rejoin A1 to A1", "active");
    static const char *const final[] = {"ack 9 from B1@0 (A1@65535 down)", "ack 9 from B1@0 (A1@0 down left)",
                                        "ack 9 from B1@0 (A1@65535 suspect)"};
    for (size_t i = 0; i < 3; i++) {
        refute(f);
        know(f, "B1@0 alive");
        hear(f, final[i]);
        assert_int_equal(count_lines(f, "rejoin A1 to A2"), 1);
    }
}

/* Programs wait for REJOIN, and then for ACTIVE, after others held their member for down. */
/* Rules: P8.3 */
ENGINE_TEST(each_failure_that_we_refute_is_told_once) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive, C1@0 alive");
    hear(f, "gossip from B1@0 (A1@0 suspect)");
    assert_int_equal(count_lines(f, "rejoin"), 0);
    hear(f, "gossip from B1@0 (A1@0 down)"); /* it had not heard the refutation */
    hear(f, "gossip from C1@0 (A1@0 down)");
    assert_int_equal(count_lines(f, "rejoin A1 to A1"), 1);
    hear(f, "gossip from C1@0 (A1@1 down)");
    assert_int_equal(count_lines(f, "rejoin A1 to A1"), 2);
    assert_int_equal(count_lines(f, "active"), 2);
}

/* Rules: P8.9 */
ENGINE_TEST(a_member_that_left_does_not_rejoin_when_told_that_it_is_down) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "gossip from B1@0 (A1@65535 down left)");
    hear(f, "turn-undead from B1@0");
    hear(f, "gossip from B1@0 (A7@0 alive)");
    expect_nothing(f);
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
}

/* Rules: P8.10 */
ENGINE_TEST(a_member_with_an_old_generation_learns_which_one_to_exceed) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (A6@2 down)");
    assert_int_equal(count_lines(f, "rejoin A1 to A7"), 1);
    assert_true(count_lines(f, "> gossip from A7@0 to B1 (A6@65535 down)") > 0); /* the others know A6, not A1 */
    expect_members(f, "B1@0 alive");
    know(f, "A3@0 alive"); /* one that loses is a former identity */
    expect_members(f, "B1@0 alive, A3@65535 down");
    f->type.renew = never_renew;
    refute(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (A6@2 alive)");
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
}

/* Rules: P9.4 */
ENGINE_TEST(a_packet_to_our_former_identity_is_answered_with_the_current_one) {
    struct fixture *f = *state;
    refute(f);
    hear(f, "ping 1 from B1@0 to A0 (C1@0 alive)");
    expect(f, "> gossip from A1@0 to B1 ()");
    expect_members(f, "");
    hear(f, "ping 1 from B1@0 to C1");
    expect_nothing(f);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "ping 1 from B1@0 to A0");
    expect_nothing(f);
}

/* ---- the last call ---- */

static void expect_last_call(struct fixture *f) {
    static const char *const waits[] = {"timer last-call in 250 ms",   "timer last-call in 125 ms",
                                        "timer last-call in 62500 us", "timer last-call in 31250 us",
                                        "timer last-call in 15625 us", "timer last-call in 7813 us",
                                        "timer last-call in 3906 us",  "timer last-call in 3906 us"};
    for (int call = 0; call < 8; call++) {
        assert_int_equal(count_lines(f, "> gossip from A1@0 to B1 (B1@0 suspect"), 1);
        assert_int_equal(count_lines(f, waits[call]), 1);
        assert_int_equal(f->line_count, 2);
        forget(f);
        fire(f, TIMER_LAST_CALL);
    }
    assert_int_equal(count_lines(f, "member-down B1@0 down"), 1);
    assert_int_equal(count_lines(f, "> gossip from A1@0 to B1 (B1@0 down)"), 1);
}

/* Rules: P7.7 */
ENGINE_TEST(a_suspect_gets_eight_notices_in_the_last_moments) {
    struct fixture *f = *state;
    refute_and_agree(f);
    learn(f, "B1@0 suspect, B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1");
    expect(f, "timer suspect in 3500 ms");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_last_call(f);
}

/* Rules: P7.7 */
ENGINE_TEST(the_last_call_is_part_of_the_suspicion_also_without_confirmations) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    forget(f);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(count_lines(f, "timer suspect in 2500 ms"), 1);
    forget(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect_last_call(f);
}

/* Rules: P7.7 */
ENGINE_TEST(an_accusation_that_comes_late_begins_the_last_call) {
    struct fixture *f = *state;
    refute_and_agree(f);
    know(f, "B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* one more is missing */
    forget(f);
    learn(f, "B1@0 suspect by F1");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* it is on its way still, and means nothing */
    expect_last_call(f);
}

/* Rules: P7.7 */
ENGINE_TEST(a_member_that_refutes_in_the_last_call_stays) {
    struct fixture *f = *state;
    refute_and_agree(f);
    know(f, "B1@0 down");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    fire(f, TIMER_LAST_CALL);
    hear(f, "gossip from B1@1 ()");
    forget(f);
    fire(f, TIMER_LAST_CALL);
    expect_nothing(f);
    assert_int_equal(in_flight(f, TIMER_LAST_CALL), 0);
}

/* Rules: P7.7 */
ENGINE_TEST(a_suspicion_no_longer_than_a_probe_has_no_last_call) {
    struct fixture *f = *state;
    f->config.suspect_to_down_after_us = f->config.probe_rtt_us;
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    refute(f);
    learn(f, "B1@0 suspect");
    assert_int_equal(count_lines(f, "timer suspect in 500 ms"), 1);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    assert_int_equal(count_lines(f, "member-down B1@0 down"), 1);
}

/* ---- the reunion ---- */

static void be_split(struct fixture *f) {
    f->config.periodic_gossip = (struct selkie_periodic){SELKIE_MS(200), 2};
    refute(f);
    know(f, "Z1@0 alive, B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
    know(f, "B1@0 down, C1@0 down left, D1@0 down, E1@0 down, F1@0 down");
}

/* Rules: P9.5 */
ENGINE_TEST(a_member_that_returns_makes_us_notify_all_other_failed_members) {
    struct fixture *f = *state;
    be_split(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines_with(f, " down)"), 0);
    know(f, "F1@1 alive");
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> gossip from A1@0 to E1 (E1@0 down)"), 1);
    assert_int_equal(count_lines(f, "> gossip from A1@0 to D1 (D1@0 down)"), 1);
    assert_int_equal(count_lines_with(f, " down)"), 2);
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> gossip from A1@0 to B1 (B1@0 down)"), 1);
    assert_int_equal(count_lines_with(f, " down)"), 1);
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines_with(f, " down)"), 0);
}

/* Rules: P9.5 */
ENGINE_TEST(after_a_return_sixteen_failed_members_are_told) {
    struct fixture *f = *state;
    unsigned told = 0;
    be_split(f);
    for (char address = 'a'; address <= 'z'; address++) {
        char failed[TEXT_MAX] = "";
        text_add(failed, "%c1@0 down", address);
        know(f, failed);
    }
    know(f, "F1@1 alive");
    forget(f);
    for (int i = 0; i < 20; i++) {
        fire(f, TIMER_PERIODIC_GOSSIP);
        told += count_lines_with(f, " down)");
        forget(f);
    }
    assert_int_equal(told, 16);
}

/* Rules: P9.5 */
ENGINE_TEST(a_member_that_had_to_refute_notifies_failed_members_and_suspects) {
    struct fixture *f = *state;
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    be_split(f);           /* only suspects by now */
    know(f, "B1@1 alive"); /* one refutes, but its suspicion runs on */
    hear(f, "ack 9 from Z1@0 (A1@0 down)");
    forget(f);
    for (int i = 0; i < 4; i++) {
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
    for (char address = 'B'; address <= 'G'; address++) {
        char notice[TEXT_MAX] = "";
        text_add(notice, "> gossip from A1@1 to %c1 (%c1@0 suspect)", address, address);
        assert_int_equal(count_lines(f, notice), address >= 'D' && address <= 'F');
    }
}

/* Rules: P6.4 */
ENGINE_TEST(a_failed_member_gets_an_announce_before_the_next_probe) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive, C1@0 down, D1@0 down left");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect(f, "> announce from A1@0 to C1", "> ping 1 from A1@0 to B1 ()", "timer indirect in 500 ms",
           "timer probe in 1500 ms");
    know(f, "E1@0 alive, F1@0 alive, G1@0 alive, H1@0 alive, I1@0 alive, J1@0 alive, K1@0 alive");
    unsigned announced = 0;
    for (int i = 0; i < 900; i++) { /* with 2 in 9: 200 times, deviation 12.5 */
        assert_int_equal(selkie_paused(f->engine, SELKIE_MS(200)), SELKIE_OK);
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        announced += count_lines(f, "> announce from A1@0 to C1");
        assert_int_equal(count_lines(f, "> announce from A1@0 to D1"), 0);
        forget(f);
    }
    assert_in_range(announced, 140, 260);
}

/* Rules: P15.3 */
ENGINE_TEST(a_member_that_left_gets_no_periodic_announce) {
    struct fixture *f = *state;
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_S(65), 9};
    refute(f);
    know(f, "B1@0 alive, C1@0 down, D1@0 down left, E1@65535 down");
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    expect(f, "timer announce-down in 65000 ms", "> announce from A1@0 to C1");
}

/* ---- which members are told ---- */

/* Rules: P13.14 */
ENGINE_TEST(suspects_get_gossip_only_where_others_do_not_suffice) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive, C1@0 suspect, D1@0 suspect, E1@0 alive, F1@0 alive");
    for (int i = 0; i < 50; i++) {
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
        assert_int_equal(count_lines_with(f, "to C1") + count_lines_with(f, "to D1"), 0);
        assert_int_equal(f->line_count, 3);
        forget(f);
    }
    know(f, "E1@0 suspect, F1@0 down");
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "to B1"), 1);
    assert_int_equal(f->line_count, 3);
}

/* Rules: P13.14 */
ENGINE_TEST(twelve_suspects_are_passed_over_at_most) {
    struct fixture *f = *state;
    refute(f);
    know(f, "B1@0 alive");
    for (char address = 'a'; address <= 'z'; address++) {
        char suspect[TEXT_MAX] = "";
        text_add(suspect, "%c1@0 suspect", address);
        know(f, suspect);
    }
    for (int i = 0; i < 100; i++) {
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    }
    assert_int_equal(f->line_count, 300);
    assert_in_range(count_lines_with(f, "to B1"), 30, 80); /* 15 of 27 */
}

/* Rules: P13.14, P10.5 */
ENGINE_TEST(helpers_are_no_suspects_and_owe_no_nack) {
    struct fixture *f = *state;
    f->config.awareness_max = 8;
    f->config.num_indirect_probes = 1;
    refute(f);
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    know(f, "C1@0 suspect, D1@0 alive, E1@0 suspect, F1@0 suspect");
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    expect(f, "> ping-req 1 for B1 from A1@0 to D1 ()");
}

/* Rules: P13.3 */
ENGINE_TEST(a_leave_update_is_sent_three_times_as_often) {
    struct fixture *f = *state;
    static const uint8_t configured[] = {2, 84, 85, 86, 255};
    static const unsigned sent[] = {6, 252, 255, 255, 255};
    for (size_t i = 0; i < sizeof configured; i++) {
        f->config.max_transmissions = configured[i];
        refute(f);
        know(f, "B1@0 alive");
        assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
        while (selkie_leave_pending(f->engine)) {
            assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
        }
        assert_int_equal(count_lines_with(f, "A1@65535 down left"), sent[i]);
    }
}

/* ---- health ---- */

static void fail_a_probe(struct fixture *f, const char *packet) {
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    if (packet) {
        hear(f, packet);
    }
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
}

/* Rules: P10.3 */
ENGINE_TEST(a_failed_probe_lowers_our_health_only_if_no_packet_arrived) {
    struct fixture *f = *state;
    f->config.awareness_max = 8;
    refute(f);
    know(f, "B1@0 alive");
    fail_a_probe(f, "gossip from C1@0 ()");
    assert_int_equal(selkie_awareness(f->engine), 0);
    refute(f);
    know(f, "B1@0 alive");
    fail_a_probe(f, NULL);
    assert_int_equal(selkie_awareness(f->engine), 1);
}

/* Rules: P10.3 */
ENGINE_TEST(an_answer_that_comes_late_lowers_our_health) {
    struct fixture *f = *state;
    f->config.awareness_max = 8;
    refute(f);
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* the number is 1 */
    hear(f, "ack 2 from B1@0");
    hear(f, "ack 241 from B1@0");
    assert_int_equal(selkie_awareness(f->engine), 0);
    hear(f, "ack 242 from B1@0");
    hear(f, "ack 0 from B1@0");
    assert_int_equal(selkie_awareness(f->engine), 2);
}

/* ---- when it is off ---- */

ENGINE_TEST(down_states_are_final_without_a_codec_that_has_sync) {
    struct fixture *f = *state;
    f->codec.can &= ~(uint32_t)SELKIE_CAN_SYNC;
    refute(f);
    know(f, "B1@0 down, B1@5 alive");
    expect_members(f, "B1@0 down");
    hear(f, "ping 1 from B1@5");
    expect(f, "> turn-undead from A1@0 to B1");
}
