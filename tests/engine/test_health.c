/* Tests of our own health: what raises and lowers the score, what takes longer because of it, and the nacks that we ask
 * for. */
#include <string.h>

#include "common/test.h"

#include "engine/health.h"
#include "fixture.h"
#include "text.h"

static void doubt(struct fixture *f, uint8_t most) {
    f->config.awareness_max = most;
    restart(f);
}

static unsigned score(const struct fixture *f) {
    assert_int_equal(counted(f, awareness), selkie_awareness(f->engine));
    return selkie_awareness(f->engine);
}

/* Make it so, by a pause. */
static void set_awareness(struct fixture *f, unsigned to) {
    assert_int_equal(selkie_paused(f->engine, f->config.probe_period_us * to), SELKIE_OK);
    assert_int_equal(score(f), to);
}

/* ---- the score ---- */

/* Rules: P10.1 */
ENGINE_TEST(the_score_stays_between_zero_and_its_most) {
    struct fixture *f = *state;
    doubt(f, 3);
    assert_int_equal(score(f), 0);
    health_decrease_score(f->engine);
    assert_int_equal(score(f), 0);
    health_increase_score(f->engine, 2);
    assert_int_equal(score(f), 2);
    health_increase_score(f->engine, 2);
    assert_int_equal(score(f), 3);
    health_increase_score(f->engine, UINT64_MAX);
    assert_int_equal(score(f), 3);
    health_decrease_score(f->engine);
    assert_int_equal(score(f), 2);
}

/* Rules: P10.1, P22.4 */
ENGINE_TEST(the_score_stays_below_a_most_that_changes) {
    struct fixture *f = *state;
    doubt(f, 8);
    set_awareness(f, 7);
    static const uint8_t most[] = {8, 7, 4, 9, 0, 5};
    static const unsigned left[] = {7, 7, 4, 4, 0, 0};
    for (size_t i = 0; i < sizeof most; i++) {
        f->config.awareness_max = most[i];
        assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
        assert_int_equal(score(f), left[i]);
    }
}

/* Rules: P10.1 */
ENGINE_TEST(a_healthy_member_has_a_score_of_zero) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(selkie_paused(f->engine, SELKIE_S(1000)), SELKIE_OK);
    hear(f, "gossip from B1@0 (A1@0 suspect)");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(score(f), 0);
    assert_int_equal(count_lines(f, "timer indirect in 500 ms"), 2);
}

TEST(a_stretched_time_does_not_overflow) {
    assert_true(health_scale(7, 0) == 7);
    assert_true(health_scale(7, 8) == 63);
    assert_true(health_scale(UINT64_MAX / 9, 8) == UINT64_MAX / 9 * 9);
    assert_true(health_scale(UINT64_MAX / 9 + 1, 8) == UINT64_MAX);
    assert_true(health_scale(UINT64_MAX, 255) == UINT64_MAX);
}

/* ---- probes ---- */

/* Rules: P10.2 */
ENGINE_TEST(the_first_answer_makes_it_better_at_once_and_no_other_does) {
    struct fixture *f = *state;
    static const struct {
        const char *answers[3];
        unsigned left;
    } cases[] = {{{"ack 1 from B1@0", "ack 1 from B1@0", "forwarded-ack 1 for B1 from C1@0"}, 3},
                 {{"forwarded-ack 1 for B1 from C1@0", "ack 1 from B1@0", "forwarded-ack 1 for B1 from C1@0"}, 3},
                 {{"ack 2 from B1@0", "ack 1 from C1@0", "forwarded-ack 1 for B1 from D1@0"}, 4}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        doubt(f, 8);
        know(f, "B1@0 alive");
        set_awareness(f, 4);
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        know(f, "C1@0 alive");
        fire(f, TIMER_SEND_INDIRECT_PROBE);
        for (int answer = 0; answer < 3; answer++) {
            hear(f, cases[i].answers[answer]);
            assert_int_equal(score(f), cases[i].left);
        }
    }
}

/* Rules: P10.3, P10.4 */
ENGINE_TEST(a_probe_that_fails_makes_it_worse_and_the_next_cycle_is_longer) {
    struct fixture *f = *state;
    doubt(f, 8);
    know(f, "B1@0 alive");
    for (unsigned failed = 0; failed <= 10; failed++) {
        char indirect[TEXT_MAX] = "", probe[TEXT_MAX] = "";
        unsigned times = failed < 8 ? failed + 1 : 9;
        forget(f);
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        assert_int_equal(score(f), times - 1);
        text_add(indirect, "timer indirect in %u ms", 500 * times);
        text_add(probe, "timer probe in %u ms", 1500 * times);
        assert_int_equal(count_lines(f, indirect), 1);
        assert_int_equal(count_lines(f, probe), 1);
        fire(f, TIMER_SEND_INDIRECT_PROBE);
    }
}

/* Rules: P10.4, P5.5 */
ENGINE_TEST(every_probe_timer_follows_the_score) {
    struct fixture *f = *state;
    doubt(f, 8);
    set_awareness(f, 2);
    learn(f, "B1@0 alive");
    expect(f, "member-up B1@0 alive", "timer probe in 4500 ms", "active");
    set_awareness(f, 8);
    assert_int_equal(selkie_restart_timers(f->engine), SELKIE_OK);
    expect(f, "timer probe in 13500 ms");
}

/* Rules: P10.3, P8.2 */
ENGINE_TEST(refuting_makes_it_worse) {
    struct fixture *f = *state;
    doubt(f, 8);
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (A1@0 suspect)");
    assert_int_equal(score(f), 1);
    hear(f, "gossip from B1@0 (A1@0 suspect)"); /* refuted already */
    assert_int_equal(score(f), 1);
    hear(f, "gossip from B1@0 (A1@5 suspect)");
    assert_int_equal(score(f), 2);
    hear(f, "gossip from B1@0 (A1@65535 suspect)"); /* cannot be refuted */
    assert_int_equal(score(f), 2);
}

/* Rules: P21.18 */
ENGINE_TEST(a_pause_makes_it_worse_by_one_for_each_whole_period) {
    struct fixture *f = *state;
    static const struct {
        uint64_t pause_us;
        unsigned score;
    } cases[] = {{SELKIE_MS(200), 0},      {SELKIE_MS(1500) - 1, 0}, {SELKIE_MS(1500), 1},
                 {SELKIE_MS(3000) - 1, 1}, {SELKIE_MS(3000), 2},     {UINT64_MAX, 8}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        doubt(f, 8);
        assert_int_equal(selkie_paused(f->engine, cases[i].pause_us), SELKIE_OK);
        assert_int_equal(score(f), cases[i].score);
        assert_int_equal(counted(f, pauses), 1);
    }
}

/* Rules: P21.18 */
ENGINE_TEST(a_program_that_reports_every_late_wake_up_still_suspects_a_silent_member) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    assert_int_equal(selkie_paused(f->engine, SELKIE_MS(200) - 1), SELKIE_OK);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_members(f, "B1@0 suspect");
    assert_int_equal(counted(f, pauses), 0);
}

/* Rules: P21.18, P6.2, P20.8 */
ENGINE_TEST(a_pause_ends_the_probe_without_a_suspicion) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_PROBE_FAILED;
    doubt(f, 8);
    know(f, "B1@0 alive");
    for (int stage = 0; stage <= 1; stage++) {
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        if (stage == 1) {
            fire(f, TIMER_SEND_INDIRECT_PROBE);
        }
        assert_int_equal(selkie_paused(f->engine, SELKIE_MS(200)), SELKIE_OK);
        assert_int_equal(counted(f, probes_void), stage + 1);
        forget(f);
        assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK); /* not incomplete, either */
        assert_int_equal(count_lines(f, "probe-failed"), 0);
        hear(f, "ack 2 from B1@0");
        fire(f, TIMER_SEND_INDIRECT_PROBE);
    }
    expect_members(f, "B1@0 alive");
    assert_int_equal(selkie_paused(f->engine, SELKIE_MS(200)), SELKIE_OK); /* an answered one is dropped as well */
    assert_int_equal(counted(f, probes_void), 3);
    assert_int_equal(selkie_paused(f->engine, SELKIE_MS(200)), SELKIE_OK);
    assert_int_equal(counted(f, probes_void), 3);
}

/* ---- nacks that we want ---- */

/* B1 is probed, and C1 and D1 are there to help. */
static void probe(struct fixture *f, uint8_t most) {
    doubt(f, most);
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    know(f, "C1@0 alive, D1@0 alive");
}

/* Rules: P10.5 */
ENGINE_TEST(a_nack_is_wanted_if_awareness_is_on_and_the_codec_has_nacks) {
    struct fixture *f = *state;
    static const struct {
        uint8_t most;
        uint32_t can;
        bool wanted;
    } cases[] = {{1, SELKIE_CAN_NACK, true},
                 {8, SELKIE_CAN_NACK | SELKIE_CAN_ACCUSER, true},
                 {0, SELKIE_CAN_NACK, false},
                 {8, SELKIE_CAN_LEFT | SELKIE_CAN_ACCUSER, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        f->codec.can = cases[i].can;
        probe(f, cases[i].most);
        fire(f, TIMER_SEND_INDIRECT_PROBE);
        assert_int_equal(count_lines(f, "> ping-req 1 or nack for B1 from A1@0 to"), cases[i].wanted ? 2 : 0);
        assert_int_equal(count_lines(f, "> ping-req 1 for B1 from A1@0 to"), cases[i].wanted ? 0 : 2);
    }
}

/* Rules: P10.5 */
ENGINE_TEST(a_nack_is_wanted_only_if_it_can_be_back_before_the_cycle_ends) {
    struct fixture *f = *state;
    static const struct {
        uint64_t rtt_us, period_us;
        unsigned score;
        bool wanted;
    } cases[] = {{500000, 900001, 0, true},  /* 400,000 and 400,001 us */
                 {500000, 900000, 0, false}, /* 400,000 both */
                 {500000, 700001, 1, true},  /* 200,001 us, twice */
                 {500000, 700000, 1, false}, {500000, 600000, 3, false},
                 {500000, 600001, 3, true},  {500000, 501000, 8, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        f->config.probe_rtt_us = cases[i].rtt_us;
        f->config.probe_period_us = cases[i].period_us;
        doubt(f, 8);
        know(f, "B1@0 alive");
        set_awareness(f, cases[i].score);
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        know(f, "C1@0 alive, A1@0 suspect"); /* the score that counts is that of the cycle's beginning */
        forget(f);
        fire(f, TIMER_SEND_INDIRECT_PROBE);
        assert_int_equal(count_lines(f, "> ping-req 1 or nack for B1"), cases[i].wanted);
        assert_int_equal(count_lines(f, "> ping-req 1 "), 1);
    }
}

/* Rules: P10.11, P10.3, P10.10 */
ENGINE_TEST(helpers_that_keep_silent_make_it_worse_once) {
    struct fixture *f = *state;
    static const struct {
        const char *heard[3];
        unsigned score; /* from 3 on */
    } cases[] = {
        {{"gossip from B1@0", "gossip from C1@0", "gossip from D1@0"}, 5}, /* silent, and failed */
        {{"nack 1 for B1 from C1@0", "gossip from C1@0", "gossip from D1@0"}, 5},
        {{"nack 1 for B1 from C1@0", "nack 1 for B1 from C1@0", "gossip from D1@0"}, 5},
        {{"nack 1 for B1 from C1@0", "nack 2 for B1 from D1@0", "nack 1 for B1 from D2@0"}, 5},
        {{"nack 1 for B1 from C1@0", "nack 1 for B1 from D1@0", "gossip from D1@0"}, 4}, /* failed */
        {{"nack 1 for X1 from C1@0", "nack 1 for X1 from D1@0", "gossip from D1@0"}, 4}, /* that is not looked at */
        {{"nack 1 for B1 from C1@0", "forwarded-ack 1 for B1 from D1@0", "gossip from D1@0"}, 2},
        {{"nack 1 for B1 from C1@0", "nack 1 for B1 from D1@0", "forwarded-ack 1 for B1 from C1@0"}, 2},
        {{"ack 1 from B1@0", "nack 1 for B1 from C1@0", "gossip from D1@0"}, 3}, /* D1 is silent all the same */
        {{"ack 1 from B1@0", "nack 1 for B1 from C1@0", "nack 1 for B1 from D1@0"}, 2}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        probe(f, 8);
        fire(f, TIMER_SEND_INDIRECT_PROBE);
        assert_int_equal(count_lines(f, "> ping-req 1 or nack"), 2);
        health_increase_score(f->engine, 3);
        for (int heard = 0; heard < 3; heard++) {
            forget(f);
            assert_int_equal(hear(f, cases[i].heard[heard]), SELKIE_OK);
            assert_int_equal(count_lines(f, "> "), 0); /* nothing of it is answered */
        }
        assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
        assert_int_equal(score(f), cases[i].score);
        assert_int_equal(counted(f, nacks_missed), i < 4 || i == 8);
    }
}

/* Rules: P10.11, P6.2 */
ENGINE_TEST(a_probe_without_its_second_stage_says_nothing_about_helpers) {
    struct fixture *f = *state;
    probe(f, 8);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    hear(f, "nack 1 for B1 from C1@0");
    hear(f, "nack 1 for B1 from D1@0");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(score(f), 1);
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_E_INCOMPLETE_PROBE_CYCLE);
    assert_int_equal(score(f), 1);
}

static bool encode_nothing_to_c(const struct selkie_codec *codec, struct selkie_writer *writer,
                                const struct selkie_header *header) {
    struct selkie_codec packed;
    selkie_codec_packed(&packed, codec->identity_size);
    return *(const char *)header->destination != 'C' && packed.encode_header(&packed, writer, header);
}

/* Rules: P10.11 */
ENGINE_TEST(a_helper_that_could_not_be_asked_owes_no_nack) {
    struct fixture *f = *state;
    f->codec.encode_header = encode_nothing_to_c;
    probe(f, 8);
    assert_int_equal(fire(f, TIMER_SEND_INDIRECT_PROBE), SELKIE_E_ENCODE);
    hear(f, "nack 1 for B1 from D1@0");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(counted(f, nacks_missed), 0);
}

/* Rules: P10.10, P4.5 */
ENGINE_TEST(a_nack_about_ourselves_is_an_error) {
    struct fixture *f = *state;
    probe(f, 8);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    hear(f, "nack 1 for B1 from C1@0");
    forget(f);
    assert_int_equal(hear(f, "nack 1 for A1 from D1@0"), SELKIE_E_INDIRECT_FOR_OURSELVES);
    expect(f, "= INDIRECT_FOR_OURSELVES");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(counted(f, nacks_missed), 1); /* and does not count */
}

/* Rules: P10.12, P11.2 */
ENGINE_TEST(a_codec_without_nacks_gets_none) {
    struct fixture *f = *state;
    f->codec.can = SELKIE_CAN_LEFT;
    doubt(f, 8);
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "nack 1 for C1 from B1@0"), SELKIE_E_DECODE);
    assert_int_equal(hear(f, "ping-req 1 or nack for C1 from B1@0"), SELKIE_E_DECODE);
    expect(f, "= DECODE", "= DECODE");
    assert_int_equal(hear(f, "ping-req 1 for C1 from B1@0"), SELKIE_OK);
}
