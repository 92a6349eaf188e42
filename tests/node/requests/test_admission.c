/* Which requests a member with the option owns_among gives to its program, and what their requesters do otherwise. */
#include "node/keeper.h"

#include <string.h>

#include "common/test.h"

#include "selkie/bytes.h"

#define AT_ONCE_US SELKIE_MS(50)

static void set_tag_silently(unsigned member, const char *key, const char *value) {
    assert_int_equal(selkie_node_set_tag(ledger_node(member), key, value), 0);
}

/* Rules: P38.11 */
LEDGER_TEST(the_option_needs_a_handler_and_a_filter_that_is_text) {
    char filter[257] = "";
    keeper_init(1, "");
    exchange.processes[0].is_absent = true;
    assert_int_equal(network_try(&ledger.network, 0, ""), SELKIE_NODE_E_INVALID);
    exchange.processes[0].is_absent = false;
    ledger.network.options.owns_among = "role=\n";
    assert_int_equal(network_try(&ledger.network, 0, ""), SELKIE_NODE_E_INVALID);
    ledger.network.options.owns_among = memset(filter, 'x', 256);
    assert_int_equal(network_try(&ledger.network, 0, ""), SELKIE_NODE_E_INVALID);

    filter[255] = '\0'; /* the longest filter fits into a refusal, and into the warning */
    assert_int_equal(network_try(&ledger.network, 0, ""), 0);
    assert_int_equal(exchange_ask_owner(1, 0), 0);
    assert_int_equal(network_logged(&ledger.network, 0, filter), 1);
}

/* Rules: P38.12, P38.13 */
LEDGER_TEST(a_former_owner_sends_a_request_back_and_uses_up_no_delivery) {
    keeper_init(3, "");
    ledger.network.options.max_deliveries = 1;
    ledger_start();
    const uint32_t key = ledger_key("12");
    set_tag_silently(1, "weight", "0"); /* the requester has not heard of that */
    (void)keeper_time_request(key);
    assert_int_equal(exchange.processes[1].count, 0);
    assert_int_equal(exchange.processes[2].count, 1);
    assert_int_equal(exchange.processes[2].received[1].redeliveries, 0);
    assert_int_equal(network_logged(&ledger.network, 0, "owns_among"), 0);
}

/* Rules: P38.11 */
LEDGER_TEST(a_former_owner_without_the_option_handles_the_request) {
    keeper_init(3, NULL);
    ledger_start();
    const uint32_t key = ledger_key("12");
    set_tag_silently(1, "weight", "0");
    assert_in_range(keeper_time_request(key), 0, AT_ONCE_US);
    assert_int_equal(exchange.processes[1].count, 1);
}

/* Rules: P38.12, P38.13 */
LEDGER_TEST(requests_for_keys_wait_for_half_a_second_after_a_break) {
    keeper_form(2);
    for (unsigned owner = 0; owner <= 1; owner++) { /* member 0 is the requester itself */
        const uint32_t key = ledger_key(owner == 0 ? "0" : "1");
        assert_in_range(keeper_time_request(key), 0, AT_ONCE_US);
        set_tag_silently(owner, "weight", "2");
        assert_in_range(keeper_time_request(key), SELKIE_MS(500), SELKIE_MS(700));
        ledger_run(SELKIE_S(2));
    }
}

/* Rules: P38.12 */
LEDGER_TEST(a_new_owner_waits_for_half_a_second_while_the_former_may_still_take_writes) {
    keeper_form(2);
    const uint32_t key = ledger_key("0");
    keeper_set_tag(0, "weight", "0");
    set_tag_silently(0, "weight", "1"); /* it becomes a candidate */
    assert_in_range(keeper_time_request(key), SELKIE_MS(500), SELKIE_MS(700));
}

/* Rules: P38.12 */
LEDGER_TEST(a_break_holds_up_no_message_and_no_request_to_an_address) {
    keeper_form(2);
    set_tag_silently(1, "weight", "2");
    assert_int_equal(exchange_ask(1, "", 0, 0), 0);
    assert_int_equal(ledger_send_to_owner(ledger_key("1"), 0), 0);
    ledger_run(AT_ONCE_US);
    assert_int_equal(exchange.requests[1].error, 0);
    assert_string_equal(ledger_received(1), "1");
}

static bool hide_last_member_from_joiner(struct network *network, struct datagram *datagram) {
    static const char mark[] = "hidden";
    for (size_t i = 0; i + strlen(mark) <= datagram->size; i++) {
        if (memcmp(datagram->bytes + i, mark, strlen(mark)) == 0) {
            return !selkie_inet_same_address(&datagram->to, &network->members[1].address);
        }
    }
    return true;
}

/* Rules: P38.12 */
LEDGER_TEST(a_joining_member_sends_requests_back) {
    keeper_form(3);
    keeper_set_tag(2, "mark", "hidden");
    const uint32_t key = ledger_key("1");
    ledger.network.on_datagram = hide_last_member_from_joiner;
    exchange_restart(1);
    ledger_run(SELKIE_S(1));
    assert_int_equal(exchange_ask_owner(key, SELKIE_S(20)), 0);
    ledger_run(SELKIE_S(1));
    assert_int_equal(selkie_node_get_state(ledger_node(1)), SELKIE_NODE_STATE_JOINING);
    assert_int_equal(exchange.processes[1].count, 0);
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(5));
    assert_int_equal(exchange.processes[1].count, 1);
}

/* Rules: P38.13 */
LEDGER_TEST(a_requester_with_another_filter_asks_at_intervals_and_warns) {
    keeper_init(2, "role=cache");
    ledger_start();
    const uint64_t sent_before = ledger.network.members[0].sent;
    assert_int_equal(exchange_ask_owner(ledger_key("1"), SELKIE_S(5)), 0);
    ledger_run(SELKIE_S(6));
    assert_int_equal(exchange.requests[1].error, SELKIE_NODE_E_DEADLINE);
    /* 33 to 50 attempts, each with up to one ack, and the probes. */
    assert_in_range(ledger.network.members[0].sent - sent_before, 33, 130);
    assert_int_equal(network_logged(&ledger.network, 0, "\"role=cache\""), 1);
}

/* Responds to request 1 at member 1 with a refusal, as its node would. */
static void refuse(uint64_t timeout_us, const char *filter) {
    unsigned char payload[64];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, 0xff);
    selkie_put_u64(&writer, timeout_us);
    selkie_put(&writer, filter, strlen(filter));
    struct selkie_node_message *request = &exchange.processes[1].received[1];
    assert_int_equal(
        selkie_node_respond(ledger_node(1), request->id, SELKIE_NODE_E_LEAVING, payload, sizeof payload - writer.left),
        0);
    request->id = 0; /* it may arrive again */
    ledger_run(SELKIE_S(1));
}

/* Rules: P38.13 */
LEDGER_TEST(only_a_refusal_of_the_latest_attempt_counts_and_its_filter_stays_text) {
    keeper_form(2);
    exchange.processes[1].is_slow = true;
    assert_int_equal(exchange_ask_owner(ledger_key("1"), SELKIE_S(60)), 0);
    ledger_run(AT_ONCE_US);
    const uint64_t first_timeout_us = exchange.processes[1].received[1].timeout_us;
    refuse(first_timeout_us, "a\nforged line");
    assert_int_equal(exchange.processes[1].count, 2);
    assert_int_equal(network_logged(&ledger.network, 0, "owns_among"), 1);
    assert_int_equal(network_logged(&ledger.network, 0, "forged"), 0);
    refuse(first_timeout_us, "");
    assert_int_equal(exchange.processes[1].count, 2);
}

/* ---- Lone members ---- */

/* Member 0 starts without the others. Returns a key that stays its own. */
static uint32_t start_alone(const char *seeds) {
    keeper_form(3);
    const uint32_t key = ledger_key("0");
    for (unsigned member = 0; member < 3; member++) {
        network_crash(&ledger.network, member);
        ledger.network.members[member].snapshot_size = 0;
    }
    ledger.network.partition = 1;
    network_date(&ledger.network, 0);
    network_start(&ledger.network, 0, seeds);
    return key;
}

static void start_the_others(void) {
    ledger_run(SELKIE_S(1));
    for (unsigned member = 1; member < 3; member++) {
        network_date(&ledger.network, member);
        network_start(&ledger.network, member, "10.0.0.1,10.0.0.2");
    }
    ledger_run(SELKIE_S(5));
}

static void meet(void) {
    ledger.network.partition = 0;
    assert_true(network_until_agreed(&ledger.network, SELKIE_S(90)) <= SELKIE_S(90));
    ledger_run(SELKIE_S(5));
}

/* Returns true if member 1 has a break when member 0 appears. */
static bool meeting_breaks_the_others(void) {
    const uint32_t any_key = 0; /* no candidate has gone, so all keys have one tenure */
    const uint64_t tenure = keeper_tenure(1, any_key);
    meet();
    return keeper_tenure(1, any_key) != tenure;
}

/* Rules: P38.18 */
LEDGER_TEST(a_member_that_has_served_with_silent_seeds_breaks_all_tenures_when_it_meets_the_cluster) {
    const uint32_t key = start_alone("10.0.0.2");
    assert_in_range(keeper_time_request(key), SELKIE_S(3), SELKIE_MS(3100)); /* the join timeout */
    const uint64_t tenure = keeper_tenure(0, key);
    start_the_others();
    assert_true(meeting_breaks_the_others());
    assert_int_not_equal(keeper_tenure(0, key), tenure);
}

/* Rules: P38.18 */
LEDGER_TEST(a_member_that_has_served_nothing_joins_late_without_a_break) {
    (void)start_alone("10.0.0.2");
    start_the_others();
    assert_false(meeting_breaks_the_others());
}

/* Rules: P38.18 */
LEDGER_TEST(the_first_member_of_a_cluster_keeps_its_tenures_when_others_join) {
    const uint32_t key = start_alone("");
    (void)keeper_time_request(key);
    const uint64_t tenure = keeper_tenure(0, key);
    start_the_others();
    assert_false(meeting_breaks_the_others());
    assert_int_equal(keeper_tenure(0, key), tenure);
}

/* Rules: P38.18 */
LEDGER_TEST(a_restarted_member_without_seeds_breaks_all_tenures_when_its_cluster_finds_it) {
    const uint32_t key = start_alone("");
    start_the_others();
    network_crash(&ledger.network, 0);
    network_date(&ledger.network, 0);
    network_start(&ledger.network, 0, "");
    (void)keeper_time_request(key);
    const uint64_t tenure = keeper_tenure(0, key);
    assert_true(meeting_breaks_the_others());
    assert_int_not_equal(keeper_tenure(0, key), tenure);
}
