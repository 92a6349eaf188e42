/* The memory of messages: the limits count all of it, and a failed allocation loses no message unnoticed. */
#include "node/ledger.h"

#include "common/memory.h"

#include <string.h>

#include "common/test.h"

enum { LIMIT = 1 << 20, SLACK = 64 << 10, HEAP_OVERHEAD = 8 /* of each block, at least */ };

static struct memory memories[2]; /* of members 0 and 1 */
static struct selkie_allocator allocators[2];

static void start_with_allocators(void) {
    for (unsigned i = 0; i < 2; i++) {
        memories[i] = (struct memory){0};
        allocators[i] = memory_allocator(&memories[i]);
        ledger.network.options.allocator = &allocators[i];
        network_start(&ledger.network, i, "10.0.0.1");
    }
    ledger.network.options.allocator = NULL;
    ledger_start();
}

static size_t memory_of(unsigned member) {
    return memories[member].bytes + memories[member].blocks * HEAP_OVERHEAD;
}

static void finish(void) {
    ledger_free();
    assert_int_equal(memories[0].blocks + memories[1].blocks, 0);
}

/* ---- Limits ---- */

static void never_confirm(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
}

static void form_stuck(unsigned members, uint64_t max_outgoing_bytes, uint64_t max_incoming_bytes) {
    ledger_init(members);
    ledger.network.on_message = never_confirm;
    ledger.network.on_lost = NULL;
    ledger.network.options.max_outgoing_bytes = max_outgoing_bytes;
    ledger.network.options.max_incoming_bytes = max_incoming_bytes;
    start_with_allocators();
}

/* Sends tiny messages for all keys of a member, until it is BUSY. */
static void fill_owner(unsigned member) {
    static uint32_t key;
    struct selkie_inet owner;
    for (int error = 0; error != SELKIE_NODE_E_BUSY; key++) {
        assert_int_equal(selkie_node_owners(ledger_node(0), &key, sizeof key, NULL, &owner, 1), 1);
        if (selkie_inet_same_address(&owner, &ledger.network.members[member].address)) {
            error = ledger_send_to_owner(key, 1);
        }
    }
}

/* Rules: P34.22 */
TEST(tiny_messages_fill_the_sender_up_to_its_limit) {
    for (unsigned way = 0; way < 4; way++) { /* to another member and to itself, directly and by key */
        unsigned receiver = way % 2;
        form_stuck(2, LIMIT, LIMIT);
        size_t before = memory_of(0);
        if (way < 2) {
            while (ledger_send(receiver, 1) == 0) {
            }
        } else {
            fill_owner(receiver);
        }
        assert_in_range(memory_of(0) - before, LIMIT * 3 / 4, LIMIT + SLACK);
        finish();
    }
}

/* Rules: P34.22 */
TEST(tiny_messages_fill_the_receiver_up_to_its_limit) {
    form_stuck(2, 4 * LIMIT, LIMIT);
    size_t before = memory_of(1);
    while (ledger_send(1, 1) == 0) {
    }
    ledger_run(SELKIE_S(5));
    assert_in_range(memory_of(1) - before, LIMIT * 3 / 4, LIMIT + SLACK);
    finish();
}

/* Rules: P34.22 */
TEST(held_messages_have_a_limit) {
    form_stuck(4, LIMIT, LIMIT);
    uint32_t key = ledger_key("12");
    assert_int_equal(ledger_send_to_owner(key, 1), 0);
    assert_int_equal(selkie_node_set_tag(ledger_node(1), "weight", "0"), 0);
    ledger_run(SELKIE_S(2));
    size_t before = memory_of(0);
    while (ledger_send_to_owner(key, 1000) == 0) {
    }
    assert_in_range(memory_of(0) - before, LIMIT * 3 / 4, LIMIT + SLACK);
    finish();
}

/* Rules: P34.22 */
TEST(a_stuck_owner_does_not_inherit_without_bound) {
    form_stuck(3, LIMIT, LIMIT);
    assert_int_equal(selkie_node_set_tag(ledger_node(0), "weight", "0"), 0);
    size_t before = memory_of(0);
    for (unsigned round = 0; round < 6; round++) {
        fill_owner(2);
        network_crash(&ledger.network, 2);
        ledger_run(SELKIE_S(15));
        ledger_restart(2);
        ledger_run(SELKIE_S(2));
    }
    assert_in_range(memory_of(0) - before, 2 * LIMIT, 3 * (LIMIT + SLACK));
    finish();
}

/* ---- Failed allocations ---- */

static bool is_received(unsigned member, uint32_t number) {
    for (uint32_t i = 0; i < ledger.processes[member].count; i++) {
        if (ledger.processes[member].received[i].number == number) {
            return true;
        }
    }
    return false;
}

/* Rules: P34.11 */
TEST(a_message_to_all_reaches_all_or_is_refused) {
    for (uint32_t denied = 1, is_over = false; !is_over; denied++) {
        ledger_init(3);
        start_with_allocators();
        memories[0].fail_at = memories[0].asked + denied;
        int error = ledger_send_to_all(100);
        is_over = memories[0].denied == 0;
        ledger_run(SELKIE_S(3));
        assert_true(error == 0 || error == SELKIE_NODE_E_NO_MEMORY);
        assert_string_equal(ledger_received(1), error == 0 ? "1" : "");
        assert_string_equal(ledger_received(2), error == 0 ? "1" : "");
        finish();
    }
}

/* The key passes from member 1 to the sender, and from there to member 2. */
static void pass_key_around(void) {
    uint32_t key = ledger_key("102");
    ledger.processes[0].is_slow = ledger.processes[1].is_slow = true;
    for (unsigned i = 0; i < 4; i++) {
        (void)ledger_send_to_owner(key, 2000);
        ledger_run(SELKIE_MS(30));
        if (i == 1) {
            assert_int_equal(selkie_node_leave(ledger_node(1), SELKIE_S(5)), 0);
        }
    }
    ledger_run(SELKIE_S(3));
    while (selkie_node_leave(ledger_node(0), SELKIE_S(10)) == SELKIE_NODE_E_NO_MEMORY) {
    }
    ledger_run(SELKIE_S(10));
}

TEST(each_allocation_may_fail_while_a_key_changes_its_owner) {
    for (uint32_t denied = 1, is_over = false; !is_over; denied++) {
        ledger_init(3);
        start_with_allocators();
        memories[0].fail_at = memories[0].asked + denied;
        pass_key_around();
        is_over = memories[0].denied == 0;
        assert_int_equal(ledger.processes[2].count + ledger.lost_count, ledger.sent);
        for (uint32_t i = 0; i < ledger.lost_count; i++) {
            assert_int_equal(ledger.lost[i].why, SELKIE_NODE_E_NO_MEMORY);
            assert_false(is_received(2, ledger.lost[i].number));
        }
        for (uint32_t i = 1; i < ledger.processes[2].count; i++) {
            assert_true(ledger.processes[2].received[i - 1].number < ledger.processes[2].received[i].number);
        }
        assert_true(ledger.network.members[0].left);
        finish();
    }
}
