/* Tests of suspicions that end early, because the suspect plainly crashed. */
#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"

/* A suspicion lasts 8 s with three confirmations, or 5 s if it ends early. */
static void setup_cluster(struct fixture *f) {
    f->config.refutable_down = true;
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    f->config.awareness_max = 8;
    f->config.suspect_to_down_after_us = SELKIE_S(8);
    f->config.confirmed_down_after_us = SELKIE_S(5);
    f->config.confirmed_most_percent = 100;
    f->config.num_indirect_probes = 1;
    restart(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive, H1@0 alive, I1@0 alive");
}

#define ACCUSED_BY_FOUR "B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1, B1@0 suspect by F1"

static bool is_down(const struct fixture *f, const char *identity) {
    struct selkie_member member = {.struct_size = sizeof member};
    assert_true(selkie_find(f->engine, identity, &member));
    return member.state == SELKIE_DOWN;
}

/* Lets the timer of the suspicion come back, and the last call if there is one. Returns true if B is down then. */
static bool ends(struct fixture *f) {
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    while (in_flight(f, TIMER_LAST_CALL) > 0) {
        fire(f, TIMER_LAST_CALL);
    }
    return is_down(f, "B1");
}

/* ---- the time ---- */

/* Rules: P7.31 */
ENGINE_TEST(a_confirmed_suspicion_of_a_silent_member_ends_early) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, "B1@0 suspect by C1");
    expect(f, "timer suspect in 4500 ms");
    learn(f, "B1@0 suspect by D1, B1@0 suspect by E1, B1@0 suspect by F1");
    expect_nothing(f);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect(f, "timer suspect in 3000 ms", "timer last-call in 250 ms");
    while (in_flight(f, TIMER_LAST_CALL) > 0) {
        assert_false(is_down(f, "B1"));
        fire(f, TIMER_LAST_CALL);
    }
    assert_true(is_down(f, "B1"));
}

/* Rules: P7.31 */
ENGINE_TEST(the_time_is_at_least_two_round_trips_and_less_than_usual) {
    struct fixture *f = *state;
    f->config.confirmed_down_after_us = 1;
    setup_cluster(f);
    f->config.confirmed_down_after_us = 1;
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    learn(f, "B1@0 suspect by C1");
    expect(f, "timer suspect in 500 ms");
    f->config.confirmed_down_after_us = SELKIE_S(8);
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    learn(f, "C1@0 suspect by D1");
    expect(f, "timer suspect in 7500 ms");
}

/* Rules: P7.32 */
ENGINE_TEST(a_suspicion_that_lacks_confirmations_is_told_again) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, "B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1");
    forget(f);
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    expect(f, "timer suspect in 3000 ms");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    learn(f, "B1@0 suspect by F1"); /* the last one */
    expect(f, "timer last-call in 250 ms");
}

/* ---- life signs ---- */

/* Rules: P7.29 */
ENGINE_TEST(a_packet_from_a_suspect_is_told_to_the_others) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, "B1@0 suspect by C1");
    hear(f, "gossip from B1@0");
    forget(f);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "(B1@0 suspect by B1)"), 1);
    forget(f);
    struct selkie_member member = {.struct_size = sizeof member};
    assert_true(selkie_find(f->engine, "B1", &member));
    assert_memory_equal(member.accuser, "C1", 2); /* the program hears who accuses it */
}

/* Rules: P7.29 */
ENGINE_TEST(a_suspect_that_is_heard_is_told_of_the_suspicion) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    setup_cluster(f);
    learn(f, "B1@0 suspect by C1");
    forget(f);
    hear(f, "ping 1 from B1@0");
    hear(f, "ping 2 from B1@0"); /* once is enough */
    expect(f, "> gossip from A1@0 to B1 (B1@0 suspect by B1)", "> ack 1 from A1@0 to B1 (B1@0 suspect by B1)",
           "> ack 2 from A1@0 to B1 (B1@0 suspect by B1)");
}

/* Rules: P7.35 */
ENGINE_TEST(a_member_that_missed_a_refutation_is_told_of_it) {
    struct fixture *f = *state;
    setup_cluster(f);
    know(f, "B1@1 alive");
    hear(f, "gossip from C1@0 (B1@0 suspect by D1)");
    expect(f, "> gossip from A1@0 to C1 (B1@1 alive)");
    learn(f, "B1@0 suspect by D1"); /* from the program */
    expect_nothing(f);
}

/* Rules: P7.29, P7.31, P7.10 */
ENGINE_TEST(a_suspicion_with_a_life_sign_does_not_end_early) {
    struct fixture *f = *state;
    static const char *const signs[] = {"gossip from B1@0", "gossip from H1@0 (B1@0 suspect by B1)"};
    for (size_t i = 0; i < 2; i++) {
        setup_cluster(f);
        learn(f, ACCUSED_BY_FOUR);
        hear(f, signs[i]);
        assert_false(ends(f));
        assert_true(ends(f)); /* after the usual time */
    }
}

/* Rules: P7.32 */
ENGINE_TEST(a_life_sign_in_the_last_call_stops_the_early_end) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, ACCUSED_BY_FOUR);
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    fire(f, TIMER_LAST_CALL);
    hear(f, "gossip from B1@0");
    fire(f, TIMER_LAST_CALL);
    assert_int_equal(in_flight(f, TIMER_LAST_CALL), 0);
    assert_false(is_down(f, "B1"));
    assert_true(ends(f));
}

/* ---- doubt ---- */

/* Rules: P7.33 */
ENGINE_TEST(nobody_is_down_early_while_many_fail) {
    struct fixture *f = *state;
    setup_cluster(f);
    f->config.confirmed_most_percent = 12; /* one of eight members and ourselves */
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    learn(f, ACCUSED_BY_FOUR);
    assert_true(ends(f)); /* a single one may be any part of the cluster */
    know(f, "B1@1 alive");
    learn(f, "G1@0 suspect by C1, G1@0 suspect by D1, G1@0 suspect by E1, G1@0 suspect by F1");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* of B, which has ended */
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN);
    assert_int_equal(in_flight(f, TIMER_LAST_CALL), 0);
    assert_false(is_down(f, "G1"));
}

/* Rules: P7.33 */
ENGINE_TEST(a_member_that_refuted_lately_is_not_down_early) {
    struct fixture *f = *state;
    setup_cluster(f);
    know(f, "B1@1 alive"); /* it refuted a suspicion of which we never heard */
    learn(f, "B1@1 suspect by C1, B1@1 suspect by D1, B1@1 suspect by E1, B1@1 suspect by F1");
    assert_false(ends(f));
    know(f, "B1@2 alive");
    fire(f, TIMER_CHANGE_SUSPECT_TO_DOWN); /* of the suspicion that was refuted */
    for (int cycle = 0; cycle < 600; cycle++) {
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        forget(f);
    }
    learn(f, "B1@2 suspect by C1, B1@2 suspect by D1, B1@2 suspect by E1, B1@2 suspect by F1");
    assert_true(ends(f));
}

/* Rules: P7.33 */
ENGINE_TEST(nobody_is_down_early_where_suspicions_are_refuted_all_the_time) {
    struct fixture *f = *state;
    setup_cluster(f);
    know(f, "C1@1 alive, C1@2 alive, C1@3 alive, C1@4 alive, C1@5 alive, C1@6 alive, C1@7 alive, C1@8 alive");
    learn(f, ACCUSED_BY_FOUR);
    assert_true(ends(f)); /* eight refutations */
    setup_cluster(f);
    know(f, "C1@1 alive, C1@2 alive, C1@3 alive, C1@4 alive, C1@5 alive, C1@6 alive, C1@7 alive, C1@8 alive, "
            "C1@9 alive");
    learn(f, ACCUSED_BY_FOUR);
    assert_false(ends(f));
}

/* Rules: P7.33 */
ENGINE_TEST(a_member_in_bad_health_declares_nobody_down_early) {
    struct fixture *f = *state;
    setup_cluster(f);
    hear(f, "gossip from C1@0 (A1@0 suspect by C1)"); /* we had to refute */
    assert_int_equal(selkie_awareness(f->engine), 1);
    learn(f, ACCUSED_BY_FOUR);
    assert_false(ends(f));
}

/* ---- witnesses and reports ---- */

/* Rules: P7.30, P10.6 */
ENGINE_TEST(a_helper_confirms_a_suspicion_if_it_could_not_reach_the_member_either) {
    struct fixture *f = *state;
    setup_cluster(f);
    hear(f, "ping-req 7 for B1 from C1@0");
    fire(f, TIMER_SEND_NACK);
    learn(f, "B1@0 suspect by C1, B1@0 suspect by D1, B1@0 suspect by E1"); /* we are the fourth */
    assert_true(ends(f));
    assert_int_equal(counted(f, suspicions_confirmed), 3);
    setup_cluster(f);
    hear(f, "ping-req 7 for B1 from C1@0");
    learn(f, "B1@0 suspect by C1");
    forget(f);
    fire(f, TIMER_SEND_NACK); /* the suspicion came first */
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "(B1@0 suspect by A1)"), 1);
}

/* Rules: P20.13 */
ENGINE_TEST(the_accuser_of_a_new_suspicion_is_notified_before_the_one_that_confirms_it) {
    struct fixture *f = *state;
    f->config.observe = SELKIE_OBSERVE_MEMBER_SUSPECT | SELKIE_OBSERVE_MEMBER_ACCUSED;
    setup_cluster(f);
    hear(f, "ping-req 7 for B1 from C1@0");
    fire(f, TIMER_SEND_NACK);
    forget(f);
    learn(f, "B1@0 suspect by C1");
    expect(f, "member-suspect B1@0 suspect by A1", "member-accused B1@0 suspect by A1",
           "member-accused B1@0 suspect by C1", "timer suspect in 4500 ms");
}

/* Rules: P7.30 */
ENGINE_TEST(a_helper_that_got_an_answer_or_heard_the_member_since_confirms_nothing) {
    struct fixture *f = *state;
    static const char *const packets[] = {"indirect-ack 7 for C1 from B1@0", "gossip from B1@0"};
    for (size_t i = 0; i < 2; i++) {
        setup_cluster(f);
        hear(f, "ping-req 7 for B1 from C1@0");
        if (i == 0) {
            hear(f, packets[i]);
        }
        fire(f, TIMER_SEND_NACK);
        if (i == 1) {
            hear(f, packets[i]);
        }
        learn(f, "B1@0 suspect by C1");
        assert_int_equal(counted(f, suspicions_confirmed), 0);
    }
}

/* Rules: P7.30 */
ENGINE_TEST(a_helper_forgets_that_there_was_no_answer_after_three_cycles) {
    struct fixture *f = *state;
    for (unsigned cycles = 2; cycles <= 3; cycles++) {
        setup_cluster(f);
        hear(f, "ping-req 7 for B1 from C1@0");
        fire(f, TIMER_SEND_NACK);
        for (unsigned cycle = 0; cycle < cycles; cycle++) {
            fire(f, TIMER_PROBE_RANDOM_MEMBER);
        }
        learn(f, "B1@0 suspect by D1");
        assert_int_equal(counted(f, suspicions_confirmed), cycles < 3);
    }
}

/* Rules: P7.14 */
ENGINE_TEST(an_accuser_names_itself) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, "B1@0 suspect by A1, B1@0 suspect by C1");
    forget(f);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    learn_and_tell(f, "B1@0 suspect by D1");
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    assert_int_equal(count_lines_with(f, "(B1@0 suspect by A1)"), 1);
}

/* Rules: P7.16 */
ENGINE_TEST(a_report_of_failure_ends_no_suspicion_before_our_own_time) {
    struct fixture *f = *state;
    static const char *const known[] = {ACCUSED_BY_FOUR, "B1@0 suspect by C1", "B1@0 alive"};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        setup_cluster(f);
        learn(f, known[i]);
        learn(f, "B1@0 down");
        learn(f, "B1@0 down"); /* from a second member */
        assert_false(is_down(f, "B1"));
        assert_true(ends(f));
    }
}

/* Rules: P7.16 */
ENGINE_TEST(a_report_of_failure_after_a_missed_restart_only_begins_a_suspicion) {
    struct fixture *f = *state;
    setup_cluster(f);
    learn(f, "B2@0 down");
    assert_false(is_down(f, "B2"));
    assert_int_equal(count_lines_with(f, "to B2"), 1);
    learn(f, "B1@0 down"); /* the former identity */
    assert_int_equal(count_lines_with(f, "to B2"), 1);
    assert_true(ends(f));
}

/* ---- news ---- */

/* Rules: P15.5 */
ENGINE_TEST(news_is_gossiped_at_once_in_the_place_of_the_next_periodic_gossip) {
    struct fixture *f = *state;
    f->config.periodic_gossip = (struct selkie_periodic){.every_us = SELKIE_MS(200), .members = 2};
    setup_cluster(f);
    forget(f);
    learn_and_tell(f, "J1@0 alive");
    assert_int_equal(count_lines(f, "> gossip"), 2);
    learn_and_tell(f, "K1@0 alive"); /* that waits */
    assert_int_equal(count_lines(f, "> gossip"), 2);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> gossip"), 2);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> gossip"), 4);
}

/* Begins a gossip round, and queues an update that changes no active member. */
static void cause_early_gossip(struct fixture *f, char former) {
    char update[20];
    fire(f, TIMER_PERIODIC_GOSSIP);
    forget(f);
    snprintf(update, sizeof update, "%c1@0 down", former);
    learn_and_tell(f, update);
}

static unsigned count_gossip_to(const struct fixture *f, char member) {
    char line[40];
    snprintf(line, sizeof line, "> gossip from A1@0 to %c1", member);
    return count_lines(f, line);
}

/* All but one member get the Gossip, so a random choice would often omit the neighbour, or repeat it.
 * Rules: P15.5 */
ENGINE_TEST(early_gossip_goes_to_the_neighbour_and_to_different_other_members) {
    struct fixture *f = *state;
    f->config.periodic_gossip = (struct selkie_periodic){.every_us = SELKIE_MS(200), .members = 7};
    f->config.neighbour_probes = 1;
    setup_cluster(f);
    const char *neighbour = members_identity(&f->engine->members, neighbour_find(f->engine));
    for (char former = 'J'; former <= 'Z'; former++) {
        cause_early_gossip(f, former);
        assert_int_equal(count_lines(f, "> gossip"), 7);
        for (char member = 'B'; member <= 'I'; member++) {
            assert_in_range(count_gossip_to(f, member), 0, 1);
        }
        assert_int_equal(count_gossip_to(f, neighbour[0]), 1);
    }
}

/* Rules: P15.5 */
ENGINE_TEST(without_neighbour_probes_early_gossip_goes_to_random_members) {
    struct fixture *f = *state;
    f->config.periodic_gossip = (struct selkie_periodic){.every_us = SELKIE_MS(200), .members = 1};
    setup_cluster(f);
    const char *neighbour = members_identity(&f->engine->members, neighbour_find(f->engine));
    unsigned to_neighbour = 0;
    for (char former = 'J'; former <= 'Z'; former++) {
        cause_early_gossip(f, former);
        assert_int_equal(count_lines(f, "> gossip"), 1);
        to_neighbour += count_gossip_to(f, neighbour[0]);
    }
    assert_in_range(to_neighbour, 0, 'Z' - 'J'); /* not every time */
}
