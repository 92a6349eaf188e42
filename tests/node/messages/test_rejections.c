/* Messages that their receiver rejects. */
#include "node/ledger.h"

#include "node/core/state.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

/* Member 1 is slow. */
static void form(unsigned members) {
    ledger_init(members);
    ledger_start();
    ledger.processes[1].is_slow = true;
}

static void reject(unsigned member, uint32_t index) {
    selkie_node_reject(ledger_node(member), ledger.processes[member].received[index].id);
}

/* Rules: P34.27 */
LEDGER_TEST(the_sender_is_told_and_the_next_owner_gets_nothing) {
    for (unsigned owner = 0; owner <= 1; owner++) {
        form(3);
        ledger.processes[0].is_slow = true;
        uint32_t key = ledger_key(owner == 0 ? "02" : "12");
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(ledger_send_to_owner(key, 10), 0);
        }
        ledger_run(SELKIE_MS(50));
        reject(owner, 1);
        ledger_confirm(owner, 3); /* the first call counts */
        reject(owner, 2);
        ledger_run(SELKIE_S(1));
        assert_string_equal(ledger_lost(SELKIE_NODE_E_REJECTED), "2");
        assert_string_equal(ledger_received(2), "");
        assert_int_equal(ledger_stats(owner).messages_rejected, 1);
        assert_int_equal(ledger_stats(0).messages_lost, owner);
        assert_int_equal(selkie_node_undelivered(ledger_node(0)), 0);
        ledger_free();
    }
}

/* Rules: P34.27, P34.28 */
LEDGER_TEST(each_outcome_of_a_burst_arrives_despite_loss) {
    for (uint32_t every = 1; every <= 100; every += 33) {
        form(2);
        for (uint32_t i = 0; i < LEDGER_MESSAGES; i++) {
            assert_int_equal(ledger_send(1, 0), 0);
        }
        ledger_run(SELKIE_S(1));
        ledger.network.loss_percent = 15;
        for (uint32_t i = 0; i < LEDGER_MESSAGES; i += every) {
            reject(1, i);
        }
        ledger_confirm(1, LEDGER_MESSAGES);
        ledger_run(SELKIE_S(10));
        assert_int_equal(ledger.lost_count, (LEDGER_MESSAGES + every - 1) / every);
        for (uint32_t i = 0; i < ledger.lost_count; i++) {
            assert_int_equal(ledger.lost[i].number, 1 + i * every);
            assert_int_equal(ledger.lost[i].why, SELKIE_NODE_E_REJECTED);
        }
        assert_int_equal(ledger_stats(0).messages_handled, LEDGER_MESSAGES - ledger.lost_count);
        ledger_free();
    }
}

static bool reject_while_the_receipt_is_in_flight(struct network *network, struct datagram *datagram) {
    if (ledger.lost_count == 0 && ledger_is_payload(datagram, PAYLOAD_SEGMENT) && ledger_stats(0).messages_lost == 1) {
        network->on_datagram = NULL;
        reject(1, 1);
    }
    return true;
}

/* Rules: P34.28 */
LEDGER_TEST(a_receipt_clears_only_the_rejections_that_the_sender_has_seen) {
    form(2);
    assert_int_equal(ledger_send(1, 0), 0);
    assert_int_equal(ledger_send(1, 0), 0);
    ledger_run(SELKIE_MS(50));
    ledger.network.on_datagram = reject_while_the_receipt_is_in_flight;
    reject(1, 0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_REJECTED), "1 2");
}

/* Rules: P34.28 */
LEDGER_TEST(a_sender_that_sends_no_receipt_does_not_keep_the_receivers_memory) {
    const struct selkie_node_message own = {.struct_size = sizeof own, .number = LEDGER_MESSAGES + 1};
    ledger_init(2);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger_start();
    ledger.processes[1].is_slow = true;
    for (uint32_t i = 0; i < LEDGER_MESSAGES; i++) {
        assert_int_equal(ledger_send(1, 0), 0);
    }
    ledger_run(SELKIE_S(1));
    ledger_pause(0, SELKIE_S(60));
    ledger.processes[1].is_slow = false;
    reject(1, 0);
    ledger_confirm(1, LEDGER_MESSAGES);
    ledger_run(SELKIE_S(4));
    assert_true(ledger_node(1)->messages.intakes[CHANNEL_MESSAGES].bytes <= 16 << 10);
    assert_int_equal(selkie_node_send(ledger_node(1), &ledger.network.members[1].address, &own), 0);
}

static void reject_odd(struct member *member, const struct selkie_node_message *message) {
    if (message->number % 2 == 1) {
        selkie_node_reject(member->node, message->id);
    }
}

static void form_rejecting(void) {
    ledger_init(2);
    ledger.network.confirms_messages = false;
    ledger.network.on_message = reject_odd;
    ledger_start();
}

LEDGER_TEST(a_host_that_does_not_confirm_can_reject_in_its_callback) {
    form_rejecting();
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(ledger_send(i / 2, 0), 0);
    }
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_REJECTED), "1 3");
}
