/* Failed allocations, and hosts that call the node from its callbacks. */
#include "node/fixture.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static unsigned char key[SELKIE_KEY_SIZE] = {1};

/* ---- Memory ---- */

static struct {
    unsigned asked, fail_from, fail_to; /* allocations by their number, from 1 */
    size_t used;
} memory;

static void *resize(void *ctx, void *old, size_t old_size, size_t new_size) {
    (void)ctx;
    if (new_size == 0) {
        free(old);
        memory.used -= old_size;
        return NULL;
    }
    memory.asked++;
    if (memory.asked >= memory.fail_from && memory.asked < memory.fail_to) {
        return NULL;
    }
    memory.used += new_size;
    return malloc(new_size);
}

/* Four members with a key join and lose one member while these allocations fail; afterwards allocations succeed.
 * Returns the number of allocations. */
static unsigned survive(unsigned fail_from, unsigned fail_to) {
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    memset(&memory, 0, sizeof memory);
    memory.fail_from = fail_from;
    memory.fail_to = fail_to;
    network_init(&network, 4, 1);
    network.options.allocator = &allocator;
    network.options.keys = key;
    network.options.key_count = 1;
    for (unsigned i = 0; i < 4; i++) {
        for (int error; (error = network_try(&network, i, "10.0.0.1,10.0.0.2")) != 0;) {
            assert_int_equal(error, SELKIE_NODE_E_NO_MEMORY);
        }
    }
    network_run(&network, SELKIE_S(3));
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(30));
    memory.fail_from = memory.fail_to = 0;
    unsigned asked = memory.asked;
    if (network_until_agreed(&network, SELKIE_S(30)) > SELKIE_S(30)) {
        fail_msg("allocations %u to %u failed, and the members do not agree", fail_from, fail_to - 1);
    }
    network_free(&network);
    assert_int_equal(memory.used, 0);
    return asked;
}

NETWORK_TEST(each_allocation_may_fail) {
    unsigned count = survive(0, 0);
    assert_true(count > 50);
    for (unsigned i = 1; i <= count; i++) {
        survive(i, i + 1);
    }
}

NETWORK_TEST(several_allocations_may_fail) {
    for (unsigned i = 1, count = survive(0, 0); i <= count; i += 7) {
        survive(i, i + 20);
    }
}

NETWORK_TEST(a_node_recovers_from_lost_timers) {
    form_cluster(2, 6);
    network_refuses_timers = true;
    network_run(&network, SELKIE_S(10));
    network_refuses_timers = false;
    network_run(&network, SELKIE_S(5));
    assert_int_not_equal(network_logged(&network, 0, "out of memory: the runtime could not keep a timer"), 0);
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
}

NETWORK_TEST(a_failed_member_is_remembered_for_as_long_as_configured) {
    struct selkie_config config;
    selkie_config_lan(&config, 2);
    config.remove_down_after_us = UINT64_MAX;
    network_init(&network, 2, 7);
    network.options.config = &config;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
}

/* ---- Calls from callbacks ---- */

static void free_node(struct member *member, enum selkie_node_change change) {
    (void)change;
    selkie_node_free(member->node);
    member->node = NULL;
}

NETWORK_TEST(a_node_can_be_freed_in_a_callback) {
    network_init(&network, 3, 2);
    network_start_all(&network, "10.0.0.1");
    network.on_change = free_node;
    network_run(&network, SELKIE_S(10));
    assert_null(network.members[0].node);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_JOINED], 1); /* and no callback came after that */
}

NETWORK_TEST(a_lone_node_can_be_freed_when_it_left) {
    network_init(&network, 1, 3);
    network_start(&network, 0, "");
    network.on_change = free_node;
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(1)), 0);
    assert_null(network.members[0].node);
}

NETWORK_TEST(a_node_can_be_freed_while_it_resolves_names) {
    network_init(&network, 1, 5);
    network_start(&network, 0, "a,b,10.0.0.2,c");
    unsigned lookups = network.lookups;
    network.on_change = free_node;
    network_run(&network, SELKIE_S(10));
    assert_null(network.members[0].node);
    assert_int_equal(network.lookups, lookups + 1);
}

/* Makes every possible call on each change. */
static void call(struct member *member, enum selkie_node_change change) {
    selkie_node *node = member->node;
    struct selkie_node_member other;
    struct selkie_cursor cursor = {0};
    if (node == NULL || change == SELKIE_NODE_CHANGE_COUNT) { /* inside selkie_node_new, or it left */
        return;
    }
    while (selkie_node_next(node, &cursor, &other)) {
        selkie_node_receive(node, &other.address, "junk", 4);
    }
    selkie_node_wake(node);
    selkie_node_resolved(node, 1, NULL, 0);
    int error = selkie_node_join(node, "10.0.0.2");
    assert_true(error == 0 || error == SELKIE_NODE_E_LEAVING);
    if (change == SELKIE_NODE_FAILED) {
        assert_int_equal(selkie_node_leave(node, SELKIE_S(5)), 0);
    }
}

NETWORK_TEST(everything_can_be_called_in_a_callback) {
    network_init(&network, 4, 4);
    network.on_change = call;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(60));
    assert_true(network.members[0].left || network.members[1].left || network.members[2].left);
}
