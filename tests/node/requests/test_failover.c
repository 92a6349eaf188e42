/* Requests for the owners of keys while members join, leave, fail, restart and stall. */
#include "node/exchange.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "node/false_leave.h"

static uint32_t key;

/* Member 1 is slow. */
static void form(unsigned members, const char *owners, uint32_t max_deliveries) {
    exchange_init(members);
    ledger.network.options.max_deliveries = max_deliveries;
    ledger.network.options.never_impaired = true; /* an owner takes its keys back as soon as it returns */
    ledger_start();
    key = ledger_key(owners);
    exchange.processes[1].is_slow = true;
}

static void get(void) {
    assert_int_equal(exchange_ask_owner(key, SELKIE_S(60)), 0);
    ledger_run(SELKIE_MS(50));
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(ledger_node(member), SELKIE_S(10)), 0);
}

static void set_available(unsigned member, bool is_available) {
    assert_int_equal(selkie_node_set_available(ledger_node(member), is_available), 0);
    ledger_run(SELKIE_S(1));
}

static bool is_at(const struct selkie_inet *address, unsigned member) {
    return selkie_inet_same_address(address, &ledger.network.members[member].address);
}

static void expect_response(uint32_t number, unsigned member, uint64_t redeliveries) {
    assert_int_equal(exchange.requests[number].error, 0);
    assert_true(is_at(&exchange.requests[number].responder, member));
    assert_int_equal(exchange.processes[member].received[number].redeliveries, redeliveries);
}

static bool owns_key(unsigned view, unsigned member) {
    struct selkie_inet owner;
    return selkie_node_owners(ledger_node(view), &key, sizeof key, NULL, &owner, 1) == 1 && is_at(&owner, member);
}

/* ---- Failures ---- */

/* Rules: P38.5 */
LEDGER_TEST(a_request_goes_to_the_next_owner_when_the_first_fails) {
    form(3, "12", 0);
    get();
    assert_int_equal(exchange_ask(1, "", 0, SELKIE_S(60)), 0);
    network_crash(&ledger.network, 1);
    ledger_run(SELKIE_S(15));
    expect_response(1, 2, 1);
    assert_in_range(exchange.processes[2].received[1].timeout_us, SELKIE_S(45), SELKIE_S(58));
    assert_int_equal(exchange.requests[2].error, SELKIE_NODE_E_MEMBER_DOWN);
}

/* Rules: P38.5 */
LEDGER_TEST(a_restarted_owner_gets_the_request_again) {
    form(3, "12", 0);
    get();
    exchange_restart(1);
    ledger_run(SELKIE_S(3));
    expect_response(1, 1, 1);
}

/* Rules: P38.5 */
LEDGER_TEST(a_request_that_crashes_its_handlers_is_given_up) {
    form(4, "123", 2);
    exchange.processes[2].is_slow = true;
    get();
    for (unsigned member = 1; member <= 2; member++) {
        assert_int_equal(exchange.processes[member].count, 1);
        network_crash(&ledger.network, member);
        ledger_run(SELKIE_S(15));
    }
    assert_int_equal(exchange.requests[1].error, SELKIE_NODE_E_DELIVERY_LIMIT);
    assert_int_equal(exchange.processes[3].count, 0);
}

/* Rules: P38.5 */
LEDGER_TEST(an_owner_that_returns_does_not_get_the_request_twice) {
    form(3, "12", 0);
    exchange.processes[2].is_slow = true;
    get();
    ledger_pause(1, SELKIE_S(15));
    ledger_run(SELKIE_S(20));
    assert_int_equal(exchange.processes[2].count, 1);
    assert_true(owns_key(0, 1));
    network_crash(&ledger.network, 2);
    ledger_run(SELKIE_S(15));
    assert_int_equal(exchange.requests[1].error, SELKIE_NODE_E_MEMBER_DOWN);
}

/* Rules: P38.5 */
LEDGER_TEST(an_owner_that_moves_does_not_get_the_request_twice) {
    form(3, "12", 0);
    exchange.processes[2].is_slow = true;
    assert_int_equal(selkie_node_set_tag(ledger_node(0), "weight", "0"), 0);
    get();
    ledger_move(1, "10.0.0.99:7946");
    ledger_run(SELKIE_S(2));
    network_crash(&ledger.network, 2);
    ledger_run(SELKIE_S(15));
    assert_int_equal(exchange.processes[1].count, 1);
    assert_true(exchange.requests[1].error < 0);
}

/* Rules: P38.3 */
LEDGER_TEST(the_first_response_of_any_owner_counts) {
    form(3, "12", 0);
    exchange.processes[2].is_slow = true;
    get();
    ledger_pause(1, SELKIE_S(15));
    ledger_run(SELKIE_S(20));
    assert_int_equal(exchange_respond(1, 1, 0, "first"), 0);
    ledger_run(SELKIE_S(1));
    assert_int_equal(exchange_respond(2, 1, 0, "second"), 0);
    ledger_run(SELKIE_S(1));
    expect_response(1, 1, 0);
}

/* ---- Joining and leaving ---- */

/* Rules: P38.4 */
LEDGER_TEST(requests_wait_for_the_join_even_if_the_node_leaves) {
    form(3, "21", 0);
    exchange_restart(0);
    assert_int_equal(exchange_ask_owner(key, 0), 0);
    assert_int_equal(exchange_ask(2, "", 0, 0), 0);
    leave(0);
    ledger_run(SELKIE_S(2));
    expect_response(1, 2, 0);
    expect_response(2, 2, 0);
    assert_true(ledger.network.members[0].left);
    assert_int_equal(selkie_node_undelivered(ledger_node(0)), 0);
}

/* Member 0 owns no keys, and its only seed is down for longer than the join timeout. */
static void start_before_the_seed(void) {
    form(2, "10", 0);
    network_crash(&ledger.network, 1);
    exchange_restart(0);
    assert_int_equal(selkie_node_set_tag(ledger_node(0), "weight", "0"), 0);
}

/* Rules: P38.4 */
LEDGER_TEST(requests_wait_for_a_late_seed_until_their_deadline) {
    start_before_the_seed();
    assert_int_equal(exchange_ask_owner(key, SELKIE_S(60)), 0);
    assert_int_equal(exchange_ask_owner(key, SELKIE_S(5)), 0);
    ledger_run(SELKIE_S(6));
    assert_int_equal(selkie_node_get_state(ledger_node(0)), SELKIE_NODE_STATE_ALONE);
    assert_int_equal(exchange.requests[1].error, STILL_OPEN);
    assert_int_equal(exchange.requests[2].error, SELKIE_NODE_E_DEADLINE);
    assert_int_equal(exchange_ask(1, "", 0, SELKIE_S(60)), 0);
    exchange_restart(1);
    ledger_run(SELKIE_S(5));
    expect_response(1, 1, 0);
    expect_response(3, 1, 0);

    network_crash(&ledger.network, 1); /* the seed has answered, so nothing waits for it any more */
    ledger_run(SELKIE_S(30));
    assert_int_equal(exchange_ask_owner(key, 0), SELKIE_NODE_E_NO_OWNER);
    assert_int_equal(exchange_ask(1, "", 0, 0), SELKIE_NODE_E_UNKNOWN_MEMBER);
}

/* Rules: P38.4 */
LEDGER_TEST(a_request_that_waits_for_a_late_seed_does_not_delay_the_leave) {
    start_before_the_seed();
    ledger_run(SELKIE_S(4));
    get();
    leave(0);
    ledger_run(SELKIE_S(1));
    assert_int_equal(exchange.requests[1].error, SELKIE_NODE_E_NO_OWNER);
    assert_true(ledger.network.members[0].left);
}

/* Rules: P37.6, P38.10 */
LEDGER_TEST(a_leaving_owner_gives_up_its_keys_and_finishes_its_requests) {
    form(3, "12", 1);
    get();
    leave(1);
    assert_int_equal(exchange_ask(1, "", 0, 0), 0);
    get(); /* before the requester knows */
    ledger_run(SELKIE_S(1));
    assert_true(owns_key(0, 2));
    assert_int_equal(network_status(&ledger.network, 0, 1), SELKIE_MEMBER_ALIVE);
    assert_int_equal(exchange.requests[2].error, SELKIE_NODE_E_LEAVING);
    expect_response(3, 2, 0);
    assert_int_equal(exchange_respond(1, 1, 0, ""), 0);
    ledger_run(SELKIE_MS(500));
    expect_response(1, 1, 0);
    assert_true(ledger.network.members[1].left);
    assert_int_equal(selkie_node_undelivered(ledger_node(1)), 0);
}

/* Rules: P38.10 */
LEDGER_TEST(a_program_that_stops_passes_unread_requests_on) {
    for (unsigned member = 0; member <= 1; member++) {
        form(3, member == 0 ? "02" : "12", 1);
        exchange.processes[0].is_slow = true;
        get();
        assert_int_equal(exchange_respond(member, 1, SELKIE_NODE_E_LEAVING, ""), 0);
        ledger_run(SELKIE_MS(200));
        leave(member);
        ledger_run(SELKIE_S(1));
        expect_response(1, 2, 0);
        ledger_free();
    }
}

/* Rules: P38.10 */
LEDGER_TEST(open_requests_end_before_the_node_has_left) {
    form(2, "1", 0);
    get();
    leave(0);
    assert_int_equal(exchange_ask_owner(key, 0), SELKIE_NODE_E_LEAVING);
    ledger_run(SELKIE_S(5) - 1);
    assert_int_equal(exchange.requests[1].error, STILL_OPEN);
    ledger_run(SELKIE_S(1));
    assert_int_equal(exchange.requests[1].error, SELKIE_NODE_E_LEAVING);
    assert_int_equal(selkie_node_undelivered(ledger_node(0)), 1);
}

/* ---- Programs that have stopped reading ---- */

/* Rules: P37.6, P37.7 */
LEDGER_TEST(the_next_owner_takes_over_from_a_stalled_member) {
    for (unsigned member = 0; member <= 1; member++) {
        form(3, member == 0 ? "02" : "12", 0);
        exchange.processes[member].is_slow = ledger.processes[member].is_slow = true;
        get();
        assert_int_equal(ledger_send_to_owner(key, 0), 0);
        ledger_run(SELKIE_MS(50));
        set_available(member, false);
        assert_int_equal(ledger_send_to_owner(key, 0), 0);
        ledger_run(SELKIE_MS(50));
        assert_true(owns_key(0, 2) && owns_key(1, 2));
        expect_response(1, 2, 1);
        assert_string_equal(ledger_received(2), "1 2");
        ledger_confirm(member, 1);
        set_available(member, true);
        assert_int_equal(ledger_send_to_owner(key, 0), 0);
        ledger_run(SELKIE_MS(50));
        assert_string_equal(ledger_received(member), "1 3");
        assert_int_equal(ledger.lost_count, 0);
        ledger_free();
    }
}

/* Rules: P37.6, P37.7 */
LEDGER_TEST(a_stalled_member_keeps_the_keys_that_nobody_else_can_own) {
    for (unsigned member = 0; member <= 1; member++) {
        form(2, member == 0 ? "0" : "1", 0);
        exchange.processes[member].is_slow = ledger.processes[member].is_slow = true;
        assert_int_equal(selkie_node_set_tag(ledger_node(1 - member), "weight", "0"), 0);
        ledger_run(SELKIE_S(1));
        get();
        assert_int_equal(ledger_send_to_owner(key, 0), 0);
        set_available(member, false);
        assert_int_equal(exchange_respond(member, 1, 0, ""), 0);
        ledger_confirm(member, 1);
        ledger_run(SELKIE_S(1));
        expect_response(1, member, 0);
        assert_int_equal(ledger.lost_count, 0);
        ledger_free();
    }
}

/* Rules: P34.15, P38.5 */
LEDGER_TEST(what_a_member_has_passed_on_does_not_return_to_it_under_a_new_identity) {
    form(2, "01", 0);
    exchange.processes[0].is_slow = ledger.processes[0].is_slow = ledger.processes[1].is_slow = true;
    get();
    assert_int_equal(ledger_send_to_owner(key, 0), 0);
    set_available(0, false);
    assert_string_equal(ledger_received(1), "1");
    assert_int_equal(announce_false_leave(ledger_node(1), &ledger.network.members[0].address), 0);
    ledger_run(SELKIE_S(2)); /* member 0 comes back with a new generation */
    network_crash(&ledger.network, 1);
    ledger_run(SELKIE_S(15));
    assert_string_equal(ledger_received(0), "1");
    assert_int_equal(ledger.lost_count, 1);
}
