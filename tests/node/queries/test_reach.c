/* The reachability query: members report which other members they cannot reach. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS = 5 };

static char answers[MEMBERS][200];
static unsigned answer_count;
static bool is_over;

static void note(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    is_over = reply->kind == SELKIE_REPLY_END;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        answer_count++;
    }
    for (unsigned i = 0; i < MEMBERS && reply->kind == SELKIE_REPLY_ANSWER; i++) {
        if (selkie_inet_same_address(&network.members[i].address, &reply->member)) {
            snprintf(answers[i], sizeof answers[i], "%.*s", (int)reply->answer_size, (const char *)reply->answer);
        }
    }
}

static void form(unsigned members, uint64_t seed) {
    network_init(&network, members, seed);
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
    network_run(&network, SELKIE_S(2));
    network.on_reply = note;
}

static void ask_with(const char *payload) {
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "selkie:reach",
                                            .payload = payload,
                                            .payload_size = strlen(payload),
                                            .timeout_us = SELKIE_S(15)};
    uint64_t number;
    memset(answers, 0, sizeof answers);
    answer_count = 0;
    is_over = false;
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
    for (unsigned i = 0; i < 15 && !is_over; i++) {
        network_run(&network, SELKIE_S(1));
    }
    assert_true(is_over);
}

static void ask(void) {
    ask_with("");
}

/* Packets from member 1 to member 2 are lost. */
static bool cut(struct network *where, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->from, &where->members[1].address) ||
           !selkie_inet_same_address(&datagram->to, &where->members[2].address);
}

NETWORK_TEST(both_ends_report_which_direction_is_cut) {
    form(MEMBERS, 1);
    ask();
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_string_equal(answers[i], "silent:");
    }
    network.on_datagram = cut;
    ask();
    for (unsigned i = 0; i < MEMBERS; i++) {
        const char *expected = i == 1 ? "silent: <10.0.0.3:7946" : i == 2 ? "silent: 10.0.0.2:7946" : "silent:";
        assert_string_equal(answers[i], expected);
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_null(network.members[i].node->queries.reach);
        assert_int_equal(network.members[i].answers, 0); /* the query is not delivered to the program */
    }
}

static bool cut_large(struct network *where, struct datagram *datagram) {
    return datagram->size < 1100 || cut(where, datagram);
}

NETWORK_TEST(only_an_asker_that_wants_it_learns_of_lost_full_size_packets) {
    form(MEMBERS, 4);
    network.on_datagram = cut_large;
    ask_with("full-size");
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_string_equal(answers[i], i == 1 ? "silent: full-size: 10.0.0.3:7946" : "silent: full-size:");
    }
    ask();
    assert_string_equal(answers[1], "silent:");
}

static void count_reply(void *ctx, const struct selkie_inet *address) {
    (void)ctx, (void)address;
    answer_count++;
}

/* Rules: P31.7 */
NETWORK_TEST(a_full_size_ping_tests_both_directions) {
    form(3, 5);
    network.on_datagram = cut_large;
    for (unsigned from = 0; from < 3; from++) {
        const struct selkie_inet *to = &network.members[from == 1 ? 2 : 1].address;
        answer_count = 0;
        node_of(from)->host.full_size_reply = count_reply;
        assert_int_equal(selkie_node_ping(node_of(from), to), 0);
        assert_int_equal(selkie_node_ping_full_size(node_of(from), to), 0);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(network.members[from].answers, 1);
        assert_int_equal(answer_count, from == 0);
    }
}

NETWORK_TEST(a_failed_member_is_pinged_and_a_left_member_is_not) {
    form(MEMBERS, 2);
    assert_int_equal(selkie_node_leave(network.members[3].node, SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(10));
    network_crash(&network, 4);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network_status(&network, 0, 4), SELKIE_MEMBER_FAILED);
    ask();
    for (unsigned i = 0; i < 3; i++) {
        assert_string_equal(answers[i], "silent: 10.0.0.5:7946");
    }
}

NETWORK_TEST(a_node_that_is_freed_during_the_test_leaks_nothing) {
    form(2, 3);
    network_crash(&network, 1);
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "selkie:reach"};
    uint64_t number;
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
    network_run(&network, SELKIE_MS(200));
    assert_non_null(network.members[0].node->queries.reach);
}
