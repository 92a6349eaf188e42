/* One node and the events that the test hands it: order, deduplication, retention, and the payloads of repair. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/transport/envelope.h"

#include <sodium.h>
#include <string.h>

#include "common/test.h"

enum { UNKNOWN_KIND = 9 };

static selkie_node *node;
static uint64_t times[16];   /* of the first events that member 0 delivered */
static unsigned sent[256];   /* payloads of member 0, by kind */
static struct datagram last; /* of these */

static void note_time(struct member *member, const struct selkie_node_event *event) {
    if (member == &network.members[0] && member->events <= sizeof times / sizeof *times) {
        times[member->events - 1] = event->time;
    }
}

static bool count_sent(struct network *where, struct datagram *datagram) {
    if (selkie_inet_same_address(&datagram->from, &where->members[0].address)) {
        sent[datagram->bytes[SELKIE_CLUSTER_PREFIX]]++;
        last = *datagram;
    }
    return true;
}

static int start(void **state) {
    (void)state;
    network_init(&network, 2, 1);
    network.on_event = note_time;
    network.on_datagram = count_sent;
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    node = network.members[0].node;
    memset(sent, 0, sizeof sent);
    return 0;
}

static int stop(void **state) {
    (void)state;
    network_free(&network);
    return 0;
}

static unsigned delivered(void) {
    return network.members[0].events;
}

static void give_payload(const void *payload, size_t size) {
    unsigned char datagram[DATAGRAM_MAX];
    memcpy(datagram, node->cluster, SELKIE_CLUSTER_PREFIX);
    memcpy(datagram + SELKIE_CLUSTER_PREFIX, payload, size);
    selkie_node_receive(node, &network.members[1].address, datagram, SELKIE_CLUSTER_PREFIX + size);
}

/* Hands member 0 an event, as repair does. Returns its id. */
static uint64_t give_text(unsigned kind, uint64_t time, const char *sender, const char *text, size_t size) {
    const struct selkie_inet address = network_address(sender);
    unsigned char payload[200];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_EVENTS);
    selkie_put_u16(&writer, (uint16_t)(event_head_size(&address) + size));
    uint64_t id = event_head_put(&writer, (enum event_kind)kind, time, &address);
    selkie_put(&writer, text, size);
    give_payload(payload, sizeof payload - writer.left);
    return id;
}

static uint64_t give(uint64_t time) {
    return give_text(EVENT_KIND_PLAIN, time, "10.0.0.2:7946", "e", 2);
}

static void give_range(uint64_t first, uint64_t end) {
    for (uint64_t time = first; time < end; time++) {
        (void)give(time);
    }
}

/* ---- Formats ---- */

#define WITH_NODE(name) TEST_WITH(name, start, stop)

/* Rules: P32.3 */
WITH_NODE(an_event_of_an_unknown_kind_is_forwarded_but_not_delivered) {
    (void)give_text(UNKNOWN_KIND, 1, "10.0.0.2:7946", "\1", 1);
    network_run(&network, SELKIE_S(3));
    assert_int_equal(network.members[1].node->events.log.count, 1);
    assert_int_equal(delivered() + network.members[1].events, 0);
}

/* Rules: P32.4 */
WITH_NODE(a_malformed_event_is_ignored) {
    (void)give(0);
    (void)give_text(EVENT_KIND_PLAIN, 1, "10.0.0.2:7946", "", 1);
    (void)give_text(EVENT_KIND_PLAIN, 1, "10.0.0.2:7946", "e", 1);
    (void)give_text(EVENT_KIND_PLAIN, 1, "10.0.0.2:7946", "a\n", 3);
    (void)give_text(EVENT_KIND_QUERY, 1, "10.0.0.2:7946", "e", 2);
    assert_int_equal(node->events.log.count, 0);
    assert_int_equal(node->events.clock, 0);
}

/* ---- Order ---- */

/* Rules: P32.17 */
WITH_NODE(an_event_waits_for_the_one_before_it) {
    (void)give(3);
    (void)give(2);
    network_run(&network, SELKIE_MS(900));
    assert_int_equal(delivered(), 0);
    (void)give(1);
    assert_int_equal(delivered(), 3);
    assert_memory_equal(times, ((uint64_t[]){1, 2, 3}), 3 * sizeof *times);
}

/* Rules: P32.17, P32.18 */
WITH_NODE(an_event_that_is_more_than_a_second_late_comes_out_of_order) {
    (void)give(2);
    network_run(&network, SELKIE_MS(1001));
    assert_int_equal(delivered(), 1);
    (void)give(1);
    assert_memory_equal(times, ((uint64_t[]){2, 1}), 2 * sizeof *times);
}

/* Rules: P32.7 */
WITH_NODE(an_own_event_is_later_than_all_known_ones) {
    (void)give(40);
    assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), 0);
    network_run(&network, SELKIE_S(2));
    assert_memory_equal(times, ((uint64_t[]){40, 41}), 2 * sizeof *times);
}

/* ---- Deduplication ---- */

/* Rules: P32.13 */
WITH_NODE(events_differ_by_time_and_sender) {
    (void)give(1);
    (void)give(1);
    (void)give_text(EVENT_KIND_PLAIN, 1, "10.0.0.2:7946", "other", 6);
    assert_int_equal(delivered(), 1);
    (void)give_text(EVENT_KIND_PLAIN, 1, "10.0.0.3:7946", "e", 2);
    assert_int_equal(delivered(), 2);
}

/* Rules: P32.14, P32.15 */
WITH_NODE(an_evicted_event_is_still_a_duplicate) {
    give_range(1, 4097);
    network_run(&network, SELKIE_S(20));
    give_range(4097, 4107);
    assert_int_equal(node->events.log.count, 4096);
    give_range(1, 20);
    assert_int_equal(delivered(), 4106);
}

/* Rules: P32.15 */
WITH_NODE(young_events_are_kept_beyond_the_capacity) {
    give_range(2, 4098);
    network_run(&network, SELKIE_S(19));
    give_range(4098, 8193);
    (void)give(1);
    assert_int_equal(delivered(), 8192);
    assert_int_equal(node->events.log.count, 8192);
    give_range(8193, 9000);
    assert_int_equal(node->events.log.count, 8192);
}

/* ---- Sending ---- */

/* Rules: P32.6 */
WITH_NODE(a_sender_is_busy_while_young_events_of_others_fill_its_log) {
    give_range(1, 4097);
    network_run(&network, SELKIE_MS(19900));
    assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), SELKIE_NODE_E_BUSY);
    network_run(&network, SELKIE_MS(100));
    assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), 0);
}

/* Rules: P32.8 */
WITH_NODE(a_queued_event_waits_until_the_log_has_space) {
    assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), 0); /* it waits for the clock check */
    give_range(1, 4097);
    network_run(&network, SELKIE_MS(19900));
    assert_int_equal(node->stats.events_sent, 0);
    network_run(&network, SELKIE_MS(200));
    assert_int_equal(node->stats.events_sent, 1);
}

/* Rules: P32.10 */
WITH_NODE(a_burst_is_paced) {
    static const char payload[1000];
    for (unsigned i = 0; i < 4000; i++) {
        assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), 0);
    }
    network_run(&network, SELKIE_MS(10));
    assert_in_range(node->stats.events_sent, 1, 512);
    network_run(&network, SELKIE_S(30));
    for (unsigned i = 0; i < 900; i++) {
        assert_int_equal(selkie_node_send_event(node, "e", payload, sizeof payload), 0);
    }
    assert_in_range(node->stats.events_sent - 4000, 60, 65); /* 64 KiB of backlog */
}

/* Rules: P32.10 */
WITH_NODE(the_budget_of_a_sender_grows_from_its_share) {
    static const unsigned expected[] = {512, 1024, 1536, 512};
    for (unsigned i = 0; i < 4; i++) {
        unsigned passed = 0;
        node->now += SELKIE_MS(i < 3 ? 100 : 200);
        while (passed < 10000 && event_queue_spend_budget(node, 30)) {
            passed++;
        }
        assert_int_equal(passed, expected[i]);
    }
}

/* Rules: P32.30 */
WITH_NODE(a_query_that_ends_in_the_send_queue_is_not_published) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "q"};
    uint64_t number;
    assert_int_equal(selkie_node_send_query(node, &query, &number), 0);
    give_range(1, 4097);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(node->stats.events_sent, 0);
    assert_int_equal(node->events.queue.count + node->queries.outgoing_count, 0);
}

/* ---- Repair ---- */

static uint16_t short_hash(uint64_t id, uint64_t salt) {
    return (uint16_t)((id ^ salt) * UINT64_C(0x9e3779b97f4a7c15) >> 48);
}

static void give_hashes(uint8_t kind, uint64_t salt, uint64_t first_id, uint64_t second_id) {
    unsigned char payload[40];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, kind);
    selkie_put(&writer, (unsigned char[17]){0}, kind == PAYLOAD_KNOWN ? 17 : 0); /* flags, clock and base */
    selkie_put_u64(&writer, salt);
    selkie_put_u16(&writer, short_hash(first_id, salt));
    selkie_put_u16(&writer, short_hash(second_id, salt));
    give_payload(payload, sizeof payload - writer.left);
}

/* Rules: P32.2, P32.20 */
WITH_NODE(known_elicits_want_and_want_elicits_events) {
    static const unsigned char head[] = {0, 1, 0, 0, 0, 0, 0, 0, 0, 10, 0, 0, 2, 0x1f, 0x0a, 0, 0, 0, 0, 0, 0};
    unsigned char hash[8];
    uint64_t id = 0, missing = 12345;
    crypto_shorthash(hash, head, sizeof head, (unsigned char[16]){0});
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &id);
    assert_int_equal(give(1), id);
    (void)give(2);

    give_hashes(PAYLOAD_KNOWN, 7, id, missing);
    uint16_t wanted = short_hash(missing, 7);
    const unsigned char want[] = {36, 7, 0, 0, 0, 0, 0, 0, 0, (uint8_t)wanted, (uint8_t)(wanted >> 8)};
    assert_int_equal(last.size, SELKIE_CLUSTER_PREFIX + sizeof want);
    assert_memory_equal(last.bytes + SELKIE_CLUSTER_PREFIX, want, sizeof want);

    give_hashes(PAYLOAD_WANT, 8, id, missing);
    assert_int_equal(last.size, SELKIE_CLUSTER_PREFIX + 3 + sizeof head + 2);
    assert_memory_equal(last.bytes + SELKIE_CLUSTER_PREFIX, "\x25\x17\0", 3);
    assert_memory_equal(last.bytes + SELKIE_CLUSTER_PREFIX + 3, head, sizeof head);
}

/* Rules: P32.20 */
WITH_NODE(the_reply_to_one_want_is_bounded) {
    unsigned char want[1 + 8 + 2 * 500] = {PAYLOAD_WANT};
    char text[150] = "e";
    struct selkie_writer writer = {want + 9, sizeof want - 9, false};
    for (uint64_t time = 1; time <= 500; time++) {
        selkie_put_u16(&writer, short_hash(give_text(EVENT_KIND_PLAIN, time, "10.0.0.2:7946", text, sizeof text), 0));
    }
    uint64_t before = node->stats.bytes_sent;
    give_payload(want, sizeof want);
    assert_in_range(node->stats.bytes_sent - before, 32768, 36000);
}

/* Rules: P32.19 */
WITH_NODE(repair_runs_for_30_seconds_and_is_silent_when_idle) {
    network_run(&network, SELKIE_S(60));
    assert_int_equal(sent[PAYLOAD_KNOWN] + sent[PAYLOAD_ASK], 0);
    assert_int_equal(selkie_node_send_event(node, "e", NULL, 0), 0);
    network_run(&network, SELKIE_S(300));
    assert_in_range(sent[PAYLOAD_KNOWN], 29, 31);
    assert_int_equal(sent[PAYLOAD_ASK], 1); /* the clock check */
}

/* Rules: P32.19 */
WITH_NODE(known_lists_every_recent_event) {
    give_range(1, 8001);
    network.partition = 1; /* so that nothing is answered */
    uint64_t before = node->stats.bytes_sent;
    network_run(&network, SELKIE_MS(1001));
    assert_in_range(node->stats.bytes_sent - before, 2 * 8000, 3 * 8000);
}

/* Rules: P32.21 */
WITH_NODE(a_member_pulls_for_a_while_after_a_sign_of_loss) {
    give_hashes(PAYLOAD_KNOWN, 7, 1, 2);
    network_run(&network, SELKIE_S(60));
    assert_in_range(sent[PAYLOAD_ASK], 11, 12);
    sent[PAYLOAD_ASK] = 0;
    (void)give(2); /* a gap */
    network_run(&network, SELKIE_S(60));
    assert_in_range(sent[PAYLOAD_ASK], 11, 12);
}
