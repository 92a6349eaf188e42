/* Members that do not come back after a restart of the whole cluster. */
#include "common/memory.h"
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS = 6, ABSENT = 4, SPARE = 5 /* it does not run at first */ };

static void start(unsigned member, unsigned name, const char *seeds) {
    char text[20];
    snprintf(text, sizeof text, "node %u", name);
    network.options.name = text;
    network_date(&network, member);
    memset(network.members[member].changes, 0, sizeof network.members[member].changes);
    network_start(&network, member, seeds);
}

static void stop(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(60));
}

/* The power fails, and all but the last member come back. */
static void form_and_restart(uint64_t seed) {
    network_init(&network, MEMBERS, seed);
    for (unsigned i = 0; i <= ABSENT; i++) {
        start(i, i, "10.0.0.1");
    }
    assert_int_equal(selkie_node_set_tag(network.members[ABSENT].node, "role", "web"), 0);
    network_run(&network, SELKIE_S(30));
    stop(ABSENT + 1);
    for (unsigned i = 0; i < ABSENT; i++) {
        start(i, i, "");
    }
    network_run(&network, SELKIE_S(20));
}

static void expect_failed(unsigned told) {
    struct selkie_node_member member;
    for (unsigned i = 0; i < ABSENT; i++) {
        assert_true(selkie_node_find(network.members[i].node, &network.members[ABSENT].address, &member));
        assert_int_equal(member.status, SELKIE_MEMBER_FAILED);
        assert_string_equal(member.name, "node 4");
        assert_string_equal(selkie_node_tag(&member, "role"), "web");
        assert_in_range(member.since_us, 1, network.now);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], told);
    }
}

/* Rules: P33.9 */
static void a_member_that_does_not_come_back_has_failed(void **state) {
    (void)state;
    form_and_restart(1);
    assert_int_equal(network_status(&network, 0, ABSENT), -1);
    network_run(&network, SELKIE_S(60));
    expect_failed(1);
    stop(ABSENT);
    for (unsigned i = 0; i < ABSENT; i++) {
        start(i, i, "");
    }
    network_run(&network, SELKIE_S(60));
    expect_failed(0); /* already reported in the previous run */
    start(ABSENT, ABSENT, "10.0.0.1");
    network_run(&network, SELKIE_S(10));
    for (unsigned i = 0; i < ABSENT; i++) {
        assert_int_equal(network_status(&network, i, ABSENT), SELKIE_MEMBER_ALIVE);
    }
}

static void a_member_that_left_is_not_listed(void **state) {
    (void)state;
    network_init(&network, MEMBERS, 2);
    for (unsigned i = 0; i <= ABSENT; i++) {
        start(i, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_S(30));
    assert_int_equal(selkie_node_leave(network.members[ABSENT].node, SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(30));
    stop(ABSENT + 1);
    for (unsigned i = 0; i < ABSENT; i++) {
        start(i, i, "");
    }
    network_run(&network, SELKIE_S(300));
    assert_int_equal(network_status(&network, 0, ABSENT), -1);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
}

/* Rules: P31.8, P33.9 */
static void a_member_that_left_while_the_node_was_down_is_not_marked_failed(void **state) {
    (void)state;
    struct selkie_node_member member;
    network_init(&network, MEMBERS, 2);
    for (unsigned i = 0; i <= ABSENT; i++) {
        start(i, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_S(30));
    network_crash(&network, 0);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(selkie_node_leave(network.members[ABSENT].node, SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(30));
    start(0, 0, "");
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    assert_true(selkie_node_find(network.members[0].node, &network.members[ABSENT].address, &member));
    assert_int_equal(member.status, SELKIE_MEMBER_LEFT);
    assert_string_equal(member.name, "node 4");
    assert_int_equal(network.members[0].answers, 0);
}

/* Rules: P33.9 */
static void a_node_that_stays_alone_lists_all_others(void **state) {
    (void)state;
    form_and_restart(3);
    stop(ABSENT);
    start(0, 0, "");
    network_run(&network, SELKIE_S(100));
    assert_int_equal(network_status(&network, 0, 1), -1);
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 1; i <= ABSENT; i++) {
        assert_int_equal(network_status(&network, 0, i), SELKIE_MEMBER_FAILED);
    }
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], ABSENT);
}

static void a_member_that_returns_at_another_address_is_replaced(void **state) {
    (void)state;
    form_and_restart(4);
    start(SPARE, ABSENT, "10.0.0.1");
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 0; i < ABSENT; i++) {
        assert_int_equal(network_status(&network, i, ABSENT), -1);
        assert_int_equal(network_status(&network, i, SPARE), SELKIE_MEMBER_ALIVE);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 1);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FORGOTTEN], 1);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_UPDATED], 1);
    }
}

/* Each allocation of one of the nodes fails in turn. */
static void an_absent_member_is_listed_despite_a_failed_allocation(void **state) {
    (void)state;
    uint32_t asked = 1;
    for (uint32_t denied = 0; denied <= asked; denied++) {
        struct memory memory = {0};
        struct selkie_allocator allocator = memory_allocator(&memory);
        form_and_restart(5);
        network_crash(&network, 0);
        network.options.allocator = &allocator;
        start(0, 0, "");
        network_run(&network, SELKIE_S(20));
        memory.fail_at = denied == 0 ? 0 : memory.asked + denied;
        uint32_t before = memory.asked;
        network_run(&network, SELKIE_S(60));
        asked = denied == 0 ? memory.asked - before : asked;
        assert_int_equal(network_status(&network, 0, ABSENT), SELKIE_MEMBER_FAILED);
        assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 1);
        network_free(&network);
        assert_int_equal(memory.blocks, 0);
    }
    assert_true(asked > 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        NETWORK_TEST(a_member_that_does_not_come_back_has_failed),
        NETWORK_TEST(a_member_that_left_is_not_listed),
        NETWORK_TEST(a_member_that_left_while_the_node_was_down_is_not_marked_failed),
        NETWORK_TEST(a_node_that_stays_alone_lists_all_others),
        NETWORK_TEST(a_member_that_returns_at_another_address_is_replaced),
        NETWORK_TEST(an_absent_member_is_listed_despite_a_failed_allocation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
