/* Requests between two members: responses, errors, deadlines, cancellation and limits. */
#include "node/core/state.h"
#include "node/exchange.h"
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static char large[SELKIE_NODE_MESSAGE_MAX + 1];

/* Member 1 is slow. */
static void form(unsigned members) {
    exchange_init(members);
    ledger_start();
    exchange.processes[1].is_slow = true;
}

static void ask(unsigned to, const char *text, uint64_t timeout_us) {
    assert_int_equal(exchange_ask(to, text, strlen(text), timeout_us), 0);
    ledger_run(SELKIE_MS(50));
}

static void respond(unsigned member, uint32_t number, int error, const char *text) {
    assert_int_equal(exchange_respond(member, number, error, text), 0);
    ledger_run(SELKIE_MS(50));
}

static void expect(uint32_t number, int error, const char *text) {
    assert_int_equal(exchange.requests[number].error, error);
    assert_string_equal(exchange.requests[number].text, text);
}

/* ---- Responses ---- */

/* Rules: P38.1 */
LEDGER_TEST(a_member_responds_at_once_or_later_in_any_order) {
    form(3);
    ask(1, "first", 0);
    ask(1, "second", 0);
    ask(2, "echo", 0);
    ask(0, "self", 0);
    const struct selkie_node_message *first = &exchange.processes[1].received[1];
    assert_string_equal(first->payload, "first");
    assert_null(first->key);
    assert_int_equal(first->timeout_us, SELKIE_S(5));
    assert_memory_equal(&first->sender, &ledger.network.members[0].address, sizeof first->sender);
    respond(1, 2, 0, "two");
    expect(1, STILL_OPEN, "");
    respond(1, 1, SELKIE_NODE_E_REJECTED, "no such user");
    expect(1, SELKIE_NODE_E_REJECTED, "no such user");
    expect(2, 0, "two");
    expect(3, 0, "echo");
    expect(4, 0, "self");
    assert_memory_equal(&exchange.requests[3].responder, &ledger.network.members[2].address, sizeof first->sender);
    assert_int_equal(exchange_respond(1, 1, 0, "again"), SELKIE_NODE_E_UNKNOWN_REQUEST);
    assert_int_equal(ledger_stats(0).requests_sent, 4);
    assert_int_equal(ledger_stats(0).requests_failed, 1);
    assert_int_equal(ledger_stats(0).messages_sent, 0);
    assert_int_equal(ledger_stats(1).requests_received, 2);
}

/* Rules: P38.1 */
LEDGER_TEST(the_receiver_gets_the_key) {
    const struct selkie_node_message empty = {.struct_size = sizeof empty, .number = 2};
    form(2);
    exchange.processes[0].is_slow = true;
    uint32_t key = ledger_key("1");
    assert_int_equal(exchange_ask_owner(key, 0), 0);
    assert_int_equal(selkie_node_set_tag(ledger_node(0), "mine", ""), 0);
    assert_int_equal(selkie_node_request_owner(ledger_node(0), NULL, 0, "mine", &empty, 0, NULL), 0);
    ledger_run(SELKIE_MS(50));
    const struct selkie_node_message *request = &exchange.processes[1].received[1];
    assert_string_equal(request->name, "get");
    assert_string_equal(request->payload, "echo");
    assert_int_equal(request->key_size, sizeof key);
    assert_memory_equal(request->key, &key, sizeof key);
    assert_string_equal(exchange.processes[0].received[2].key, "");
}

/* Rules: P38.2 */
LEDGER_TEST(an_open_request_holds_up_no_message_and_no_message_a_response) {
    exchange_init(2);
    ledger.network.options.max_incoming_bytes = ledger.network.options.max_outgoing_bytes = 128 << 10;
    ledger_start();
    exchange.processes[1].is_slow = true;
    ask(1, "slow", 0);
    assert_int_equal(ledger_send(1, 0), 0);
    ledger_run(SELKIE_MS(50));
    assert_int_equal(ledger_stats(0).messages_handled, 1);

    const struct selkie_node_message flood = {.struct_size = sizeof flood, .payload = large, .payload_size = 60000};
    ledger.network.on_message = ignore_message;
    for (unsigned i = 0; i < 3; i++) {
        while (selkie_node_send(ledger_node(1), &ledger.network.members[0].address, &flood) == 0) {
        }
        ledger_run(SELKIE_MS(100));
    }
    respond(1, 1, 0, "through");
    expect(1, 0, "through");
}

LEDGER_TEST(many_requests_are_open_at_once_on_a_lossy_network) {
    form(2);
    ledger.network.loss_percent = 10;
    for (uint32_t number = 1; number <= EXCHANGE_REQUESTS; number++) {
        assert_int_equal(exchange_ask(1, "", 0, SELKIE_S(number % 3 == 0 ? 4 + number % 7 : 60)), 0);
    }
    ledger_run(SELKIE_S(15));
    assert_int_equal(exchange.processes[1].cancelled, EXCHANGE_REQUESTS / 3);
    for (uint32_t i = 0; i < EXCHANGE_REQUESTS; i++) {
        char text[12];
        uint32_t number = 1 + i * 7 % EXCHANGE_REQUESTS;
        snprintf(text, sizeof text, "%u", (unsigned)number);
        assert_int_equal(exchange_respond(1, number, 0, text), 0);
    }
    ledger_run(SELKIE_S(10));
    for (uint32_t number = 1; number <= EXCHANGE_REQUESTS; number++) {
        char text[12];
        snprintf(text, sizeof text, "%u", (unsigned)number);
        expect(number, number % 3 == 0 ? SELKIE_NODE_E_DEADLINE : 0, number % 3 == 0 ? "" : text);
    }
}

/* ---- Only the process that asked ---- */

/* Rules: P38.7 */
LEDGER_TEST(a_restarted_requester_does_not_get_its_predecessors_response) {
    for (uint64_t delay_us = 0; delay_us <= SELKIE_S(2); delay_us += SELKIE_S(1)) {
        form(2);
        ask(1, "alice", SELKIE_S(60));
        uint64_t alice = exchange.processes[1].received[1].id;
        exchange.processes[1].received[1].id = 0;
        exchange.count = 0;
        exchange_restart(0);
        ledger_run(delay_us);
        uint64_t former_id = exchange.requests[1].id;
        ledger_node(0)->requests.last_id = former_id - 1; /* even if it draws the same ID */
        ask(1, "bob", SELKIE_S(60));
        assert_int_equal(exchange.requests[1].id, former_id);
        assert_int_equal(selkie_node_respond(ledger_node(1), alice, 0, "alice's", 7), 0);
        ledger_run(SELKIE_S(3));
        respond(1, 1, 0, "bob's");
        expect(1, 0, "bob's");
        assert_int_equal(selkie_node_undelivered(ledger_node(1)), 0);
        ledger_free();
    }
}

/* Rules: P38.7 */
LEDGER_TEST(a_response_waits_while_the_requester_is_wrongly_considered_failed) {
    for (unsigned responds_first = 0; responds_first <= 1; responds_first++) {
        form(2);
        ask(1, "", SELKIE_S(60));
        ledger.network.partition = responds_first;
        ledger_pause(0, SELKIE_S(20));
        ledger_run(responds_first ? 0 : SELKIE_S(15));
        respond(1, 1, 0, "late");
        ledger_run(responds_first ? SELKIE_S(15) : 0);
        assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_FAILED);
        ledger.network.partition = 0;
        ledger_run(SELKIE_S(15));
        expect(1, 0, "late");
        ledger_free();
    }
}

/* Rules: P38.6 */
LEDGER_TEST(a_request_ends_when_the_requester_moves) {
    form(2);
    ask(1, "", 0);
    ledger_move(0, "10.0.0.99:7946");
    expect(1, SELKIE_NODE_E_RESET, "");
}

/* ---- Deadlines and cancellation ---- */

/* Rules: P38.3, P38.8 */
LEDGER_TEST(a_request_ends_at_its_deadline_and_a_late_response_is_dropped) {
    form(2);
    assert_int_equal(exchange_ask(1, "", 0, SELKIE_MS(300)), 0);
    ledger_run(SELKIE_MS(300) - 1);
    expect(1, STILL_OPEN, "");
    assert_int_equal(exchange.processes[1].cancelled, 0);
    ledger_run(1);
    expect(1, SELKIE_NODE_E_DEADLINE, "");
    respond(1, 1, 0, "on its way");
    ask(1, "still valid", SELKIE_MS(10));
    assert_int_equal(exchange.processes[1].cancelled, 1);
    assert_string_equal(exchange.processes[1].received[2].payload, "still valid");
    respond(1, 2, 0, "never sent");
}

/* Rules: P38.8 */
LEDGER_TEST(a_cancelled_request_ends_at_once_and_its_receiver_is_told) {
    form(2);
    exchange.processes[0].is_slow = true;
    for (uint32_t to = 0; to < 2; to++) {
        ask(to, "", 0);
        selkie_node_cancel(ledger_node(0), exchange.requests[to + 1].id);
        expect(to + 1, SELKIE_NODE_E_CANCELLED, "");
        selkie_node_cancel(ledger_node(0), exchange.requests[to + 1].id);
        ledger_run(SELKIE_MS(50));
        assert_int_equal(exchange.processes[to].cancelled, 1);
        ledger_run(SELKIE_S(10));
        assert_int_equal(exchange.processes[to].cancelled, 1);
        respond(to, to + 1, 0, "");
    }
}

static void cancel_itself_and_free_the_node(const struct selkie_node_response *response) {
    selkie_node_cancel(ledger_node(0), response->request);
    network_crash(&ledger.network, 0);
    assert_string_equal(response->payload, "last");
}

LEDGER_TEST(the_callback_may_free_the_node) {
    for (unsigned to = 0; to <= 2; to += 2) {
        form(3);
        ask(1, "open", 0);
        exchange.on_response = cancel_itself_and_free_the_node;
        ask(to, "last", 0);
        assert_null(ledger_node(0));
        ledger_free();
    }
}

/* ---- Chains of requests to the requester itself ---- */

static uint64_t callback_us; /* how long each callback takes */

static void ask_itself_again(const struct selkie_node_response *response) {
    assert_int_equal(response->error, 0);
    ledger.network.now += callback_us;
    if (exchange.count < EXCHANGE_REQUESTS) {
        assert_int_equal(exchange_ask(0, "", 0, 0), 0);
    }
}

/* Returns how many requests of the chain have been handled when the first call returns. */
static uint32_t start_chain(uint64_t each_callback_us) {
    form(2);
    callback_us = each_callback_us;
    exchange.on_response = ask_itself_again;
    assert_int_equal(exchange_ask(0, "", 0, 0), 0);
    return exchange.processes[0].count;
}

/* Rules: P34.18 */
LEDGER_TEST(a_chain_of_requests_to_itself_returns_to_the_host_and_continues) {
    static const struct {
        uint64_t callback_us;
        uint32_t handled;
    } cases[] = {{0, 1024}, {SELKIE_MS(1), 10}, {SELKIE_MS(20), 1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(start_chain(cases[i].callback_us), cases[i].handled);
        callback_us = 0;
        ledger_run(SELKIE_MS(1));
        assert_int_equal(exchange.requests[EXCHANGE_REQUESTS].error, 0);
        assert_int_equal(exchange.count, EXCHANGE_REQUESTS);
        ledger_free();
    }
}

enum { BURST = 3 };

static void send_burst_to_itself_and_leave(const struct selkie_node_response *response) {
    (void)response;
    for (unsigned i = 0; i < BURST; i++) {
        assert_int_equal(ledger_send(0, 0), 0);
    }
    ledger.network.now += SELKIE_MS(20); /* the call has used up its time */
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(1)), 0);
}

/* Rules: P34.18 */
LEDGER_TEST(a_member_gets_its_own_messages_before_it_has_left) {
    form(1);
    exchange.on_response = send_burst_to_itself_and_leave;
    assert_int_equal(exchange_ask(0, "", 0, 0), 0);
    assert_true(ledger.network.members[0].left);
    assert_int_equal(ledger.processes[0].count, BURST);
}

/* ---- Members that cannot respond ---- */

/* Rules: P38.4 */
LEDGER_TEST(a_member_without_a_handler_fails_clearly) {
    exchange_init(4);
    exchange.processes[0].is_absent = exchange.processes[1].is_absent = true;
    ledger_start();
    exchange.processes[2].is_absent = true;
    ledger.network.on_message = NULL;
    ledger_restart(2);
    network_crash(&ledger.network, 3);
    ledger_run(SELKIE_S(20));
    ask(1, "", 0);
    expect(1, SELKIE_NODE_E_NO_REQUESTS, "");
    assert_int_equal(exchange_ask(0, "", 0, 0), SELKIE_NODE_E_NO_REQUESTS);
    assert_int_equal(exchange_ask(2, "", 0, 0), SELKIE_NODE_E_NO_REQUESTS);
    assert_int_equal(exchange_ask(3, "", 0, 0), SELKIE_NODE_E_UNKNOWN_MEMBER);
}

/* Rules: P38.4 */
LEDGER_TEST(a_request_waits_until_the_data_of_its_receiver_is_known) {
    exchange_init(2);
    network_start(&ledger.network, 0, NULL);
    ledger.network.options.name = "newcomer";
    ledger.network.on_datagram = newcomer_is_hidden;
    exchange.processes[1].is_absent = true;
    ledger.network.on_message = NULL;
    network_start(&ledger.network, 1, "10.0.0.1");
    ledger_run(SELKIE_S(1));
    ask(1, "", SELKIE_S(60));
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(20));
    expect(1, SELKIE_NODE_E_NO_REQUESTS, "");
    assert_int_equal(exchange.processes[1].count, 0);
}

LEDGER_TEST(a_program_that_takes_only_requests_rejects_messages) {
    exchange_init(2);
    ledger.network.on_message = NULL;
    ledger_start();
    assert_int_equal(ledger_send(1, 0), 0);
    assert_int_equal(ledger_send_to_all(0), 0);
    assert_int_equal(exchange_ask_owner(ledger_key("1"), 0), 0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_REJECTED), "1");
    expect(1, 0, "echo");
}

/* ---- Limits ---- */

LEDGER_TEST(invalid_arguments_have_no_effect) {
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .payload = large, .payload_size = SELKIE_NODE_MESSAGE_MAX};
    form(2);
    selkie_node *node = ledger_node(0), *other = ledger_node(1);
    assert_int_equal(exchange_ask(1, "", 0, SELKIE_NODE_REQUEST_TIMEOUT_MAX + 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(exchange_ask(1, large, sizeof large, 0), SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    assert_int_equal(selkie_node_request_owner(node, "k", 1, NULL, &request, 0, NULL), SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    assert_int_equal(selkie_node_request_owner(node, NULL, 1, NULL, &request, 0, NULL), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_request_owner(node, "", 0, "a=b,c=d", &request, 0, NULL), SELKIE_NODE_E_NO_OWNER);
    assert_non_null(strstr(selkie_node_strerror(SELKIE_NODE_E_NO_OWNER), "not a list"));
    assert_int_equal(exchange_ask(1, large, SELKIE_NODE_MESSAGE_MAX, 0), 0);
    ledger_run(SELKIE_MS(100));
    uint64_t id = exchange.processes[1].received[1].id;
    assert_int_equal(selkie_node_respond(other, id, SELKIE_NODE_E_DEADLINE, "", 0), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_respond(other, id, 0, NULL, 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_respond(other, id, 0, large, sizeof large), SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    assert_int_equal(selkie_node_respond(other, id, 0, large, SELKIE_NODE_MESSAGE_MAX), 0);
    ledger_run(SELKIE_MS(100));
    assert_int_equal(exchange.requests[1].size, SELKIE_NODE_MESSAGE_MAX);
    ledger_free();

    ledger_init(1); /* without host.response */
    ledger_start();
    assert_int_equal(exchange_ask(0, "", 0, 0), SELKIE_NODE_E_INVALID);
}

/* Rules: P38.9 */
LEDGER_TEST(unanswered_requests_fill_the_receivers_buffer_and_then_the_requesters) {
    exchange_init(2);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger.network.options.max_outgoing_bytes = 256 << 10;
    ledger_start();
    exchange.processes[1].is_slow = true;
    while (exchange_ask(1, large, 10000, SELKIE_S(60)) == 0) {
        ledger_run(SELKIE_MS(20));
    }
    assert_int_equal(exchange.count, 25);
    assert_int_equal(exchange.processes[1].count, 13);
    for (uint32_t number = 1; number <= exchange.count; number++) {
        respond(1, number, 0, "done");
        expect(number, 0, "done");
    }
}

/* Rules: P38.9 */
LEDGER_TEST(a_response_that_does_not_fit_becomes_an_error) {
    exchange_init(2);
    ledger.network.options.max_outgoing_bytes = 128 << 10;
    ledger_start();
    exchange.processes[1].is_slow = true;
    for (uint32_t number = 1; number <= 3; number++) {
        ask(1, "", 0);
    }
    for (uint32_t number = 1; number <= 3; number++) {
        uint64_t id = exchange.processes[1].received[number].id;
        assert_int_equal(selkie_node_respond(ledger_node(1), id, 0, large, SELKIE_NODE_MESSAGE_MAX),
                         number < 3 ? 0 : SELKIE_NODE_E_BUSY);
    }
    ledger_run(SELKIE_S(1));
    expect(2, 0, "");
    expect(3, SELKIE_NODE_E_BUSY, "");
}
