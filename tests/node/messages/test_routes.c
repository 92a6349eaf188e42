/* Messages for the owners of keys while owners leave, fail, restart and return: their order, and their redelivery. */
#include "node/ledger.h"

#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

#include "node/false_leave.h"
#include "selkie/codec.h"

#define UNTIL_FAILED SELKIE_S(15)

static uint32_t key;

/* Member 1 is slow. */
static void form(unsigned members, const char *owners) {
    ledger_init(members);
    ledger.network.options.never_impaired = true; /* an owner takes its keys back as soon as it returns */
    ledger_start();
    key = ledger_key(owners);
    ledger.processes[1].is_slow = true;
}

static void put(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(ledger_send_to_owner(key, 100), 0);
    }
    ledger_run(SELKIE_MS(20));
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(ledger_node(member), SELKIE_S(4)), 0);
}

static void set_weight(unsigned member, const char *weight) {
    assert_int_equal(selkie_node_set_tag(ledger_node(member), "weight", weight), 0);
    ledger_run(SELKIE_S(2));
}

/* ---- Order ---- */

/* Rules: P34.17 */
LEDGER_TEST(a_key_keeps_its_order_when_its_owner_leaves) {
    form(3, "12");
    put(2);
    leave(1);
    ledger_run(SELKIE_MS(20));
    assert_int_equal(network_status(&ledger.network, 0, 1), SELKIE_MEMBER_LEFT);
    put(1);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(2), "1 2 3");
}

static void put_on_failure(struct member *member, enum selkie_node_change change) {
    if (member == &ledger.network.members[0] && change == SELKIE_NODE_FAILED) {
        assert_int_equal(ledger_send_to_owner(key, 100), 0);
    }
}

/* Rules: P34.14, P34.17 */
LEDGER_TEST(a_message_sent_in_response_to_the_failure_comes_last) {
    form(3, "12");
    ledger.network.on_change = put_on_failure;
    put(1);
    assert_int_equal(ledger_send_to_owner(ledger_key("120"), 100), 0);
    put(1);
    network_crash(&ledger.network, 1);
    ledger_run(UNTIL_FAILED);
    assert_string_equal(ledger_received(2), "1 2 3 4");
}

/* Rules: P34.17 */
LEDGER_TEST(a_key_that_moves_waits_for_its_former_owner) {
    for (int fails = 0; fails < 2; fails++) {
        form(3, "12");
        put(2);
        set_weight(1, "0");
        put(2);
        assert_int_equal(ledger_send_to_owner(ledger_key("2"), 100), 0); /* other keys do not wait */
        ledger_run(SELKIE_S(1));
        assert_string_equal(ledger_received(2), "5");
        if (fails) {
            network_crash(&ledger.network, 1);
        } else {
            ledger_confirm(1, 2);
        }
        ledger_run(UNTIL_FAILED);
        assert_string_equal(ledger_received(2), fails ? "5 1 2 3 4" : "5 3 4");
        assert_int_equal(ledger.lost_count, 0);
        ledger_free();
    }
}

/* Rules: P34.17 */
LEDGER_TEST(a_key_that_moves_back_does_not_overtake_what_is_held) {
    form(3, "12");
    put(1);
    set_weight(1, "0");
    put(1);
    set_weight(1, NULL);
    put(1);
    ledger.processes[1].is_slow = false;
    ledger_confirm(1, 3);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "1 2 3");
}

static void declare_left_and_put(struct member *member, enum selkie_node_change change) {
    if (member == &ledger.network.members[0] && change == SELKIE_NODE_UPDATED) {
        ledger.network.on_change = NULL;
        assert_int_equal(announce_false_leave(member->node, &ledger.network.members[1].address), 0);
        assert_int_equal(ledger_send_to_owner(key, 100), 0);
    }
}

LEDGER_TEST(calls_inside_a_callback_keep_the_order) {
    form(3, "12");
    put(2);
    network_crash(&ledger.network, 1);
    ledger.network.on_change = declare_left_and_put;
    set_weight(2, "1");
    assert_string_equal(ledger_received(2), "1 2 3");
}

/* ---- Redelivery ---- */

/* Crashes each process that gets a message. Returns how many there were. */
static unsigned crash_receivers(bool restarts) {
    unsigned crashes = 0;
    for (unsigned second = 0; second < 100; second++) {
        ledger_run(SELKIE_S(1));
        for (unsigned member = 1; member < ledger.network.count; member++) {
            if (ledger_node(member) == NULL || ledger.processes[member].count == 0) {
                continue;
            }
            assert_int_equal(ledger.processes[member].received[0].redeliveries, crashes++);
            if (restarts) {
                ledger_restart(member);
            } else {
                network_crash(&ledger.network, member);
            }
        }
    }
    return crashes;
}

/* Rules: P34.14, P34.16 */
LEDGER_TEST(a_message_that_crashes_its_owners_is_given_up) {
    static const struct {
        uint32_t option, expected;
        bool restarts;
    } cases[] = {{0, 3, false}, {0, 3, true}, {1, 1, false}, {SELKIE_NODE_DELIVERIES_MAX, 16, true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ledger_init(6);
        ledger.network.options.max_deliveries = cases[i].option;
        ledger_start();
        for (unsigned member = 1; member < 6; member++) {
            ledger.processes[member].is_slow = true;
        }
        key = ledger_key("1234");
        put(1);
        assert_int_equal(crash_receivers(cases[i].restarts), cases[i].expected);
        assert_string_equal(ledger_lost(SELKIE_NODE_E_DELIVERY_LIMIT), "1");
        assert_int_equal(ledger_stats(0).messages_redelivered, cases[i].expected - 1);
        ledger_free();
    }
}

/* Rules: P34.16 */
LEDGER_TEST(a_message_that_was_never_sent_is_no_redelivery) {
    form(3, "12");
    network_crash(&ledger.network, 1);
    assert_int_equal(ledger_send_to_owner(key, 60000), 0); /* more than the first window */
    put(1);
    ledger_run(UNTIL_FAILED);
    assert_string_equal(ledger_received(2), "1 2");
    assert_int_equal(ledger.processes[2].received[0].redeliveries, 1);
    assert_int_equal(ledger.processes[2].received[1].redeliveries, 0);
}

/* Rules: P34.15 */
LEDGER_TEST(an_owner_that_returns_does_not_get_its_messages_again) {
    form(4, "12");
    ledger.processes[2].is_slow = true;
    put(2);
    ledger_pause(1, UNTIL_FAILED);
    ledger_run(UNTIL_FAILED - SELKIE_S(1));
    put(1);
    assert_string_equal(ledger_received(2), "1 2 3");
    ledger_run(SELKIE_S(10));
    assert_int_equal(network_status(&ledger.network, 0, 1), SELKIE_MEMBER_ALIVE);
    put(1);
    network_crash(&ledger.network, 2);
    ledger_run(UNTIL_FAILED);
    assert_string_equal(ledger_received(1), "1 2 3 4");
    assert_string_equal(ledger_lost(SELKIE_NODE_E_MEMBER_DOWN), "1 2");
}

/* Rules: P34.15 */
LEDGER_TEST(an_owner_with_a_new_identity_does_not_get_its_messages_again) {
    for (int moves = 0; moves < 2; moves++) {
        form(3, "12");
        set_weight(0, "0");
        ledger.processes[2].is_slow = true;
        put(1);
        assert_int_equal(ledger_send_to_owner(key, 60000), 0);
        ledger_run(SELKIE_S(1));
        if (moves) {
            ledger_move(1, "10.0.0.99:7946");
        } else { /* it comes back as restarted */
            assert_int_equal(announce_false_leave(ledger_node(2), &ledger.network.members[1].address), 0);
        }
        ledger_run(SELKIE_S(5));
        network_crash(&ledger.network, 2); /* now it is the only owner, under any address */
        ledger_run(UNTIL_FAILED);
        assert_string_equal(ledger_lost(SELKIE_NODE_E_RESET), "1 2");
        put(1);
        assert_string_equal(ledger_received(1), "1 2 3");
        ledger_free();
    }
}

/* Rules: P34.15 */
LEDGER_TEST(a_member_that_moved_earlier_takes_redeliveries) {
    form(3, "12");
    assert_int_equal(ledger_send(2, 100), 0);
    ledger_run(SELKIE_S(1));
    ledger_move(2, "10.0.0.99:7946");
    ledger_run(SELKIE_S(5));
    key = ledger_key("12");
    put(1);
    network_crash(&ledger.network, 1);
    ledger_run(UNTIL_FAILED);
    assert_string_equal(ledger_received(2), "1 2");
}

static bool pass_only_messages_to_the_sender(struct network *network, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->to, &network->members[0].address) ||
           ledger_is_payload(datagram, PAYLOAD_SEGMENT_ACK);
}

/* Rules: P34.7 */
LEDGER_TEST(a_restarted_owner_that_resets_the_channel_gets_the_messages) {
    form(3, "12");
    put(2);
    ledger.network.on_datagram = pass_only_messages_to_the_sender;
    ledger_restart(1);
    ledger_run(SELKIE_S(2));
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(5));
    assert_string_equal(ledger_received(1), "1 2");
    assert_int_equal(ledger.lost_count, 0);
}

/* ---- A sender that owns keys, and leaves ---- */

static void form_with_own_key(void) {
    ledger_init(3);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger_start();
    key = ledger_key("012");
    ledger.processes[0].is_slow = true;
}

/* Rules: P34.18 */
LEDGER_TEST(a_member_hands_its_own_messages_over_before_it_leaves) {
    form_with_own_key();
    put(3);
    ledger_confirm(0, 1);
    ledger.processes[1].is_slow = true;
    leave(0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "2 3");
    assert_int_equal(ledger.processes[1].received[0].redeliveries, 1);
    assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_ALIVE);
    assert_false(ledger.network.members[0].left);
    ledger_confirm(0, 2); /* too late, and harmless */
    ledger_confirm(1, 2);
    ledger_run(SELKIE_MS(300));
    assert_true(ledger.network.members[0].left && ledger.network.members[0].heard);
    assert_int_equal(ledger.lost_count, 0);
}

/* Rules: P34.18 */
LEDGER_TEST(a_handover_goes_on_when_the_next_owner_leaves_too) {
    form_with_own_key();
    ledger.processes[1].is_slow = true;
    put(2);
    leave(0);
    ledger_run(SELKIE_MS(50));
    leave(1);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(2), "1 2");
    assert_true(ledger.network.members[0].left);
}

static bool drop_member_data(struct network *network, struct datagram *datagram) {
    (void)network;
    return datagram->bytes[SELKIE_CLUSTER_PREFIX] != SELKIE_MEMBER_DATA;
}

/* Each hands over to the other, and neither has announced its leave yet. Only their acks tell that they are leaving. */
/* Rules: P34.18, P34.26 */
LEDGER_TEST(two_members_that_leave_together_hand_over_to_a_third) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .number = 99};
    form_with_own_key();
    ledger.processes[1].is_slow = true;
    uint32_t other_key = ledger_key("102");
    assert_int_equal(selkie_node_send_to_owner(ledger_node(1), &other_key, sizeof other_key, NULL, &message), 0);
    put(2);
    ledger.network.on_datagram = drop_member_data;
    leave(0);
    leave(1);
    ledger_run(SELKIE_S(1));
    assert_int_equal(ledger.processes[2].count, 3);
    assert_int_equal(ledger.lost_count, 0);
    ledger_run(SELKIE_S(2));
    assert_true(ledger.network.members[0].left && ledger.network.members[1].left);
}

/* Rules: P34.18 */
LEDGER_TEST(a_member_that_leaves_waits_for_its_messages_to_other_owners) {
    form(3, "12");
    put(1);
    leave(0);
    ledger_run(SELKIE_S(1));
    assert_false(ledger.network.members[0].left);
    ledger_confirm(1, 1);
    ledger_run(SELKIE_MS(300));
    assert_true(ledger.network.members[0].left);
}

/* Rules: P34.18 */
LEDGER_TEST(a_handover_takes_at_most_half_of_the_timeout) {
    form_with_own_key();
    ledger.processes[1].is_slow = true;
    put(1);
    leave(0);
    ledger_run(SELKIE_MS(1990));
    assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_ALIVE);
    ledger_run(SELKIE_MS(300));
    assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_LEFT);
    assert_true(ledger.network.members[0].left && ledger.network.members[0].heard);
}

/* Rules: P34.18, P34.22 */
LEDGER_TEST(inherited_messages_wait_for_a_full_queue_and_are_handed_over_too) {
    form_with_own_key();
    key = ledger_key("102");
    network_crash(&ledger.network, 1);
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(ledger_send_to_owner(key, 60000), 0);
    }
    ledger_run(UNTIL_FAILED);
    assert_string_equal(ledger_received(0), "1 2 3");
    assert_int_equal(ledger_send_to_owner(key, 1), SELKIE_NODE_E_BUSY);
    ledger_confirm(0, 1);
    assert_string_equal(ledger_received(0), "1 2 3 4");
    leave(0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(2), "2 3 4 5 6");
}

LEDGER_TEST(the_last_member_is_told_that_nobody_takes_over) {
    ledger_init(1);
    ledger_start();
    ledger.processes[0].is_slow = true;
    put(2);
    leave(0);
    assert_string_equal(ledger_lost(SELKIE_NODE_E_NO_OWNER), "1 2");
    assert_true(ledger.network.members[0].left);
}
