/* Channels that stall, are reset or end: no message arrives twice, and the sender learns of each one that is lost. */
#include "node/ledger.h"

#include "node/core/state.h"
#include "node/messages/outbox.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"
#include "node/false_leave.h"

#define UNTIL_FAILED SELKIE_S(15)

static void form(unsigned members) {
    ledger_init(members);
    ledger_start();
}

static void send_one(unsigned to, size_t size) {
    assert_int_equal(ledger_send(to, size), 0);
}

static unsigned logged(const char *text) {
    return network_logged(&ledger.network, 0, text);
}

static struct outbox *outbox(void) {
    return LIST_FRONT(&ledger_node(0)->messages.outboxes, struct outbox, link);
}

/* ---- The network ---- */

static struct datagram captured[16];
static unsigned captured_count;

static bool is_between(const struct datagram *datagram, unsigned from, unsigned to) {
    return selkie_inet_same_address(&datagram->from, &ledger.network.members[from].address) &&
           selkie_inet_same_address(&datagram->to, &ledger.network.members[to].address);
}

static bool cut_direct_path(struct network *network, struct datagram *datagram) {
    (void)network;
    return !is_between(datagram, 0, 1) && !is_between(datagram, 1, 0);
}

static bool drop_large(struct network *network, struct datagram *datagram) {
    (void)network;
    return datagram->size < 1000;
}

static bool drop_acks(struct network *network, struct datagram *datagram) {
    (void)network;
    return !ledger_is_payload(datagram, PAYLOAD_SEGMENT_ACK);
}

static bool capture_segments(struct network *network, struct datagram *datagram) {
    (void)network;
    if (ledger_is_payload(datagram, PAYLOAD_SEGMENT) && captured_count < sizeof captured / sizeof *captured) {
        captured[captured_count++] = *datagram;
    }
    return !ledger_is_payload(datagram, PAYLOAD_SEGMENT);
}

static void begin_capture(void) {
    captured_count = 0;
    ledger.network.on_datagram = capture_segments;
}

static void deliver_captured(void) {
    assert_true(captured_count > 0);
    for (unsigned i = 0; i < captured_count; i++) {
        network_send(&ledger.network, &captured[i].from, &captured[i].to, captured[i].bytes, captured[i].size);
    }
    ledger_run(SELKIE_S(1));
}

/* ---- Failures ---- */

/* Rules: P34.10 */
LEDGER_TEST(each_message_to_all_that_a_failed_member_lacks_is_reported) {
    form(3);
    ledger_pause(1, UNTIL_FAILED);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(ledger_send_to_all(60000), 0);
    }
    ledger_run(2 * UNTIL_FAILED);
    assert_string_equal(ledger_received(2), "1 2 3");
    assert_string_equal(ledger_lost(SELKIE_NODE_E_MEMBER_DOWN), "1 2 3");
    assert_int_equal(ledger.lost[0].receiver, 1);
}

/* Two large messages fill the outbox for member 1, and it misses two more. */
static void overflow_with_messages_to_all(void) {
    ledger_init(3);
    ledger.network.options.max_outgoing_bytes = 128 << 10;
    ledger_start();
    ledger.processes[1].is_slow = true;
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(ledger_send_to_all(60000), 0);
        ledger_run(SELKIE_S(1));
    }
    assert_string_equal(ledger_received(2), "1 2 3 4");
    assert_int_equal(ledger.lost_count, 0);
}

/* Rules: P34.11 */
LEDGER_TEST(missed_messages_to_all_are_reported_after_the_backlog) {
    overflow_with_messages_to_all();
    send_one(1, 10); /* the outbox never runs empty */
    ledger_confirm(1, 1);
    ledger_run(SELKIE_S(1));
    assert_int_equal(ledger.lost_count, 0);
    ledger_confirm(1, 1);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_BUSY), "3");
    assert_int_equal(ledger_send_to_all(10), 0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "1 2 5 6");
}

/* Rules: P34.11 */
LEDGER_TEST(missed_messages_to_all_are_reported_when_the_channel_ends) {
    for (int moves = 0; moves < 2; moves++) {
        overflow_with_messages_to_all();
        if (moves) {
            ledger_move(0, "10.0.0.99:7946");
        } else {
            network_crash(&ledger.network, 1);
        }
        ledger_run(UNTIL_FAILED);
        assert_string_equal(ledger_lost(moves ? SELKIE_NODE_E_RESET : SELKIE_NODE_E_MEMBER_DOWN), "1 2");
        assert_string_equal(ledger_lost(SELKIE_NODE_E_BUSY), "3");
        ledger_free();
    }
}

/* ---- Resets ---- */

/* Member 2 keeps the queue of member 1 full, and the sender pauses in the middle of its messages. */
static void pause_sender_at_full_queue(uint64_t max_incoming_bytes, uint32_t count) {
    static const char payload[60000];
    ledger_init(3);
    ledger.network.options.max_incoming_bytes = max_incoming_bytes;
    ledger_start();
    ledger.processes[1].is_slow = true;
    uint32_t key = ledger_key("12");
    while (ledger.sent < count) {
        assert_int_equal(ledger.sent % 2 == 0 ? ledger_send_to_owner(key, 60000) : ledger_send_to_all(60000), 0);
    }
    ledger_run(SELKIE_S(1));
    ledger_pause(0, UNTIL_FAILED);
    ledger_run(UNTIL_FAILED - SELKIE_S(3));
    const struct selkie_node_message other = {
        .struct_size = sizeof other, .payload = payload, .payload_size = sizeof payload};
    assert_int_equal(selkie_node_send(ledger_node(2), &ledger.network.members[1].address, &other), 0);
    ledger_run(SELKIE_S(10));
    ledger.processes[1].is_slow = false;
    ledger_confirm(1, LEDGER_MESSAGES);
    ledger_run(SELKIE_S(20));
}

/* Rules: P34.9 */
LEDGER_TEST(a_paused_sender_loses_nothing_at_a_full_queue) {
    pause_sender_at_full_queue(1 << 20, 40);
    assert_int_equal(ledger.processes[1].count, 40 + 1);
    assert_int_equal(ledger.lost_count, 0);
}

/* Rules: P34.6, P34.9 */
LEDGER_TEST(a_sender_is_told_when_its_memory_was_reclaimed) {
    bool is_settled[10 + 1] = {false};
    pause_sender_at_full_queue(128 << 10, 10);
    for (uint32_t i = 0; i < ledger.processes[1].count; i++) {
        is_settled[ledger.processes[1].received[i].number] = true;
    }
    for (uint32_t i = 0; i < ledger.lost_count; i++) {
        assert_int_equal(ledger.lost[i].why, SELKIE_NODE_E_RESET);
        is_settled[ledger.lost[i].number] = true;
    }
    assert_null(memchr(is_settled, false, sizeof is_settled));
    assert_in_range(ledger.lost_count, 1, 5);              /* what was not sent yet goes on */
    assert_string_equal(ledger_received(2), "2 4 6 8 10"); /* and nothing to the next owner */
}

static bool drop_later_segments(struct network *network, struct datagram *datagram) {
    (void)network;
    return !ledger_is_payload(datagram, PAYLOAD_SEGMENT) || captured_count++ < 5;
}

static void begin_unfinished_message(void) {
    ledger_init(2);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger.network.options.message_timeout_us = SELKIE_S(5);
    ledger_start();
    captured_count = 0;
    ledger.network.on_datagram = drop_later_segments;
    send_one(1, SELKIE_NODE_MESSAGE_MAX);
    ledger_run(SELKIE_S(1));
    assert_true(ledger_node(1)->messages.intakes[CHANNEL_MESSAGES].bytes > SELKIE_NODE_MESSAGE_MAX);
}

/* Rules: P34.9. The sender stays alive, and never tells the receiver that it has given up. */
LEDGER_TEST(a_message_that_has_timed_out_does_not_fill_the_queue) {
    begin_unfinished_message();
    ledger_run(SELKIE_S(7));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_TIMEOUT), "1");
    assert_int_equal(ledger_node(1)->messages.intakes[CHANNEL_MESSAGES].bytes, 0);
}

/* Members 0 and 2 fill the queue of member 1 with the beginnings of their messages. */
static void fill_queue_with_unfinished_messages(void) {
    static const char payload[SELKIE_NODE_MESSAGE_MAX];
    struct selkie_node_message large = {
        .struct_size = sizeof large, .payload = payload, .payload_size = sizeof payload};
    ledger_init(3);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger_start();
    const struct selkie_inet *receiver = &ledger.network.members[1].address;
    ledger.network.on_datagram = drop_later_segments;
    for (unsigned sender = 0; sender <= 2; sender += 2) {
        captured_count = 0;
        large.number++;
        assert_int_equal(selkie_node_send(ledger_node(sender), receiver, &large), 0);
        ledger_run(SELKIE_MS(100));
    }
    assert_int_equal(selkie_node_send(ledger_node(1), receiver, &large), SELKIE_NODE_E_BUSY);
}

/* Rules: P34.9, P34.34 */
LEDGER_TEST(an_outage_loses_no_unfinished_message_at_a_full_queue) {
    fill_queue_with_unfinished_messages();
    ledger_run(SELKIE_S(20));
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(10));
    assert_int_equal(ledger.lost_count, 0);
    assert_int_equal(ledger.processes[1].count, 2);
}

/* Rules: P34.34 */
LEDGER_TEST(abandoned_messages_do_not_keep_a_queue_full) {
    for (int restarts = 0; restarts < 2; restarts++) {
        fill_queue_with_unfinished_messages();
        if (restarts) {
            ledger_restart(0);
        } else {
            outbox_close(ledger_node(0), outbox(), SELKIE_NODE_E_MEMBER_DOWN);
        }
        ledger.network.on_datagram = drop_large;
        ledger_run(SELKIE_S(5));
        const size_t bytes = ledger_node(1)->messages.intakes[CHANNEL_MESSAGES].bytes;
        assert_in_range(bytes, SELKIE_NODE_MESSAGE_MAX, 2 * SELKIE_NODE_MESSAGE_MAX); /* member 2 keeps its message */
        ledger_free();
    }
}

/* Rules: P34.9, P34.21 */
LEDGER_TEST(a_pause_of_both_ends_loses_no_unfinished_message) {
    begin_unfinished_message();
    ledger_pause(0, SELKIE_S(8));
    ledger_pause(1, SELKIE_S(7));
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(20));
    assert_string_equal(ledger_received(1), "1");
}

/* Rules: P34.8 */
LEDGER_TEST(a_sender_that_moves_delivers_nothing_twice) {
    form(3);
    ledger.network.on_datagram = drop_acks;
    send_one(1, 100);
    ledger_run(SELKIE_MS(10));
    ledger_move(0, "10.0.0.99:7946");
    ledger.network.on_datagram = NULL;
    send_one(1, 100);
    ledger_run(SELKIE_S(5));
    assert_string_equal(ledger_received(1), "1 2");
    assert_string_equal(ledger_lost(SELKIE_NODE_E_RESET), "1");
}

/* Rules: P34.8 */
LEDGER_TEST(a_move_is_complete_although_the_engine_loses_a_timer) {
    form(3);
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    network_refuses_timers = true;
    ledger_move(0, "10.0.0.99:7946");
    network_refuses_timers = false;
    ledger_run(SELKIE_S(5));
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "1 2");
}

/* Rules: P34.3 */
LEDGER_TEST(a_channel_ends_with_the_identity_of_its_receiver) {
    form(3);
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    begin_capture();
    send_one(1, 100);
    assert_int_equal(announce_false_leave(ledger_node(2), &ledger.network.members[1].address), 0);
    ledger_run(SELKIE_S(5));
    ledger.network.on_datagram = NULL;
    deliver_captured();
    assert_string_equal(ledger_received(1), "1");
    assert_string_equal(ledger_lost(SELKIE_NODE_E_MEMBER_DOWN), "2");
}

/* Rules: P34.4 */
LEDGER_TEST(late_segments_of_an_earlier_channel_change_nothing) {
    form(2);
    begin_capture();
    send_one(1, 100);
    ledger_run(SELKIE_S(61));
    ledger.network.on_datagram = NULL;
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    deliver_captured();
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "2 3");
    assert_int_equal(ledger.lost_count, 1);
}

/* Rules: P34.4 */
LEDGER_TEST(a_restored_sender_skips_the_epochs_it_has_used) {
    form(2);
    send_one(1, 100);
    ledger_run(SELKIE_S(61));
    ledger_node(0)->messages.epoch -= 1000;
    for (unsigned i = 0; i < 2; i++) {
        send_one(1, 100);
        ledger_run(SELKIE_S(1));
    }
    assert_string_equal(ledger_lost(SELKIE_NODE_E_RESET), "2");
    assert_string_equal(ledger_received(1), "1 3");
}

/* Rules: P34.4 */
LEDGER_TEST(a_process_with_the_generation_of_its_predecessor_loses_nothing) {
    form(2);
    for (unsigned i = 0; i < 8; i++) { /* each process draws its first epoch anew */
        send_one(1, 100);
        ledger_run(SELKIE_S(1));
        struct member *sender = &ledger.network.members[0];
        selkie_inet_set_generation(&sender->address, selkie_inet_generation(&sender->address) - 1000);
        sender->snapshot_size = 0;
        ledger_restart(0);
        ledger_run(SELKIE_S(10));
    }
    assert_string_equal(ledger_received(1), "1 2 3 4 5 6 7 8");
}

static bool hide_who_resets(struct network *network, struct datagram *datagram) {
    unsigned char *payload = datagram->bytes + SELKIE_CLUSTER_PREFIX;
    (void)network;
    if (ledger_is_payload(datagram, PAYLOAD_SEGMENT_ACK) && (payload[1] & 1) != 0) {
        memset(payload + 2 + 8, 0, 8 + 4);
    }
    return true;
}

/* Rules: P34.6, P34.7 */
LEDGER_TEST(a_reset_by_an_unknown_process_loses_only_what_was_sent) {
    form(2);
    ledger.network.on_datagram = hide_who_resets;
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    outbox()->hash_sent++;
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    send_one(1, 100);
    ledger_run(SELKIE_S(8));
    assert_int_equal(ledger.lost_count, 0);
    ledger_run(SELKIE_S(2));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_RESET), "2");
    assert_string_equal(ledger_received(1), "1 3");
}

/* ---- Stalls ---- */

/* Rules: P34.14, P34.19 */
LEDGER_TEST(a_broken_direct_path_is_logged_and_times_out) {
    form(3);
    ledger.network.on_datagram = cut_direct_path;
    assert_int_equal(ledger_send_to_owner(ledger_key("12"), 100), 0);
    assert_int_equal(ledger_send_to_all(100), 0);
    ledger_run(SELKIE_MS(9990));
    assert_int_equal(logged("not acknowledged"), 0);
    ledger_run(SELKIE_MS(20));
    assert_int_equal(logged("not acknowledged by 10.0.0.2:7946: it is alive, but the direct path"), 1);
    ledger_run(SELKIE_MS(49980));
    assert_int_equal(ledger.lost_count, 0);
    ledger_run(SELKIE_MS(20));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_TIMEOUT), "1 2");
    assert_string_equal(ledger_received(2), "2");
    assert_int_equal(ledger_stats(0).message_stalls, 1);
    ledger.network.on_datagram = NULL;
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "3");
}

/* Rules: P34.19 */
LEDGER_TEST(a_small_mtu_is_logged_and_times_out_although_small_segments_arrive) {
    ledger_init(2);
    ledger.network.options.message_timeout_us = SELKIE_S(20);
    ledger_start();
    ledger.network.on_datagram = drop_large;
    send_one(1, 1100);
    ledger_run(SELKIE_S(11));
    assert_int_equal(logged("large ones do not; check the MTU"), 1);
    send_one(1, 10);
    ledger_run(SELKIE_S(10));
    assert_string_equal(ledger_lost(SELKIE_NODE_E_TIMEOUT), "1 2");
}

/* Rules: P34.19 */
LEDGER_TEST(the_default_timeout_lets_a_crashed_owner_fail_first) {
    ledger_init(3);
    ledger.network.options.failed_after_us = SELKIE_S(90);
    ledger_start();
    network_crash(&ledger.network, 1);
    assert_int_equal(ledger_send_to_owner(ledger_key("12"), 100), 0);
    ledger_run(SELKIE_S(180));
    assert_int_equal(logged("probably paused or down"), 1);
    assert_string_equal(ledger_received(2), "1");
}

LEDGER_TEST(options_for_messages_are_checked) {
    ledger_init(1);
    ledger.network.options.message_timeout_us = SELKIE_NODE_MESSAGE_TIMEOUT_MIN - 1;
    assert_int_equal(network_try(&ledger.network, 0, ""), SELKIE_NODE_E_INVALID);
    ledger.network.options.message_timeout_us++;
    ledger.network.options.max_deliveries = SELKIE_NODE_DELIVERIES_MAX + 1;
    assert_int_equal(network_try(&ledger.network, 0, ""), SELKIE_NODE_E_INVALID);
    ledger.network.options.max_deliveries--;
    assert_int_equal(network_try(&ledger.network, 0, ""), 0);
}

LEDGER_TEST(the_timeout_can_be_switched_off) {
    ledger_init(2);
    ledger.network.options.message_timeout_us = UINT64_MAX;
    ledger_start();
    ledger.network.on_datagram = drop_large;
    send_one(1, 1100);
    ledger_run(SELKIE_S(200));
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(2));
    assert_string_equal(ledger_received(1), "1");
}

/* Rules: P34.20 */
LEDGER_TEST(a_slow_receiver_never_times_out) {
    static const char payload[60000];
    ledger_init(3);
    ledger.network.options.max_incoming_bytes = 128 << 10;
    ledger_start();
    ledger.processes[1].is_slow = true;
    struct selkie_node_message other = {.struct_size = sizeof other, .payload = payload, .payload_size = 60000};
    for (other.number = 100; other.number < 105; other.number++) { /* the queue is full before the channel begins */
        assert_int_equal(selkie_node_send(ledger_node(2), &ledger.network.members[1].address, &other), 0);
    }
    ledger_run(SELKIE_S(1));
    send_one(1, 60000);
    ledger_run(SELKIE_S(200));
    assert_string_equal(ledger_received(1), "100 101 102");
    ledger.processes[1].is_slow = false;
    ledger_confirm(1, 3);
    ledger_run(SELKIE_S(5));
    assert_int_equal(ledger.processes[1].count, 6);
    assert_int_equal(ledger.lost_count, 0);
    assert_int_equal(ledger_stats(0).message_stalls + ledger_stats(2).message_stalls, 0);
}

static unsigned gap_transmissions;

/* Segment 2 is lost once. Until it arrives, the receiver has no memory for more than two later ones: it answers them as
 * it answers probes. */
static bool lose_one_and_discard_later_ones(struct network *network, struct datagram *datagram) {
    unsigned char *number = datagram->bytes + SELKIE_CLUSTER_PREFIX + SEGMENT_HEADER_V4 - 4 - 8;
    (void)network;
    if (!ledger_is_payload(datagram, PAYLOAD_SEGMENT)) {
        return true;
    }
    if (*number == 2) {
        return ++gap_transmissions > 1;
    }
    if (*number > 4 && gap_transmissions < 2) {
        *number = 0;
        datagram->size = SELKIE_CLUSTER_PREFIX + SEGMENT_HEADER_V4;
    }
    return true;
}

/* Rules: P34.23 */
LEDGER_TEST(the_oldest_segment_is_retransmitted_although_later_ones_fill_the_window) {
    form(2);
    gap_transmissions = 0;
    ledger.network.on_datagram = lose_one_and_discard_later_ones;
    send_one(1, 60000);
    ledger_run(SELKIE_S(5));
    assert_string_equal(ledger_received(1), "1");
}

/* Rules: P34.21 */
LEDGER_TEST(a_pause_of_the_sender_counts_only_before_the_first_ack) {
    for (int is_acked = 0; is_acked < 2; is_acked++) {
        form(3);
        if (is_acked) {
            send_one(1, 100);
            ledger_run(SELKIE_S(1));
        }
        begin_capture();
        send_one(1, 100);
        ledger.network.on_datagram = NULL;
        ledger_pause(0, SELKIE_S(100));
        ledger_run(SELKIE_S(110));
        assert_string_equal(ledger_received(1), is_acked ? "1 2" : "");
        assert_string_equal(ledger_lost(SELKIE_NODE_E_TIMEOUT), is_acked ? "" : "1");
        ledger_free();
    }
}

/* ---- Idle channels ---- */

static unsigned to_member_1;

static bool count_segments(struct network *network, struct datagram *datagram) {
    (void)network;
    to_member_1 += is_between(datagram, 0, 1) && ledger_is_payload(datagram, PAYLOAD_SEGMENT);
    return true;
}

/* Rules: P34.13 */
LEDGER_TEST(an_idle_channel_is_silent_and_ends_while_others_are_busy) {
    form(3);
    send_one(1, 100);
    ledger_run(SELKIE_S(1));
    to_member_1 = 0;
    ledger.network.on_datagram = count_segments;
    for (unsigned i = 0; i < 120; i++) {
        send_one(2, 100);
        ledger_run(SELKIE_MS(500));
    }
    assert_int_equal(to_member_1, 0);
    assert_null(outbox()->link.next);
}
