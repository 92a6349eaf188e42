/* What a malicious member with the key can do, as docs/protocol/node.md describes it. Encryption makes no difference to
 * such a member, so these clusters have no key. */
#include "common/memory.h"
#include "node/fixture.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/events/events.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS = 5, VICTIM = 2 };

/* ---- The liar ---- */

struct lie {
    unsigned char bytes[1400];
    struct selkie_writer writer;
};

static void begin_lie(struct lie *lie) {
    size_t prefix = selkie_cluster_prefix("selkie", lie->bytes);
    lie->writer = (struct selkie_writer){lie->bytes + prefix, sizeof lie->bytes - prefix, false};
}

static void tell(const struct lie *lie, unsigned to) {
    struct selkie_inet from = network_address("10.0.9.9:7946");
    assert_false(lie->writer.failed);
    network_send(&network, &from, &network.members[to].address, lie->bytes, sizeof lie->bytes - lie->writer.left);
}

/* Starts a packet with a forged sender. */
static void begin_packet(struct lie *lie, enum selkie_message message, unsigned from, unsigned to, uint16_t updates) {
    struct selkie_codec codec;
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = node_self(network.members[from].node),
                                         .destination = node_self(network.members[to].node),
                                         .message = (uint8_t)message};
    codec_fill(&codec);
    begin_lie(lie);
    assert_true(codec.encode_header(&codec, &lie->writer, &header));
    selkie_put_u8(&lie->writer, (uint8_t)(updates >> 8));
    selkie_put_u8(&lie->writer, (uint8_t)updates);
}

static void put_update(struct lie *lie, const struct selkie_inet *about, enum selkie_state state, unsigned flags) {
    struct selkie_codec codec;
    const struct selkie_member member = {.struct_size = sizeof member,
                                         .identity = about,
                                         .incarnation = UINT16_MAX,
                                         .state = (uint8_t)state,
                                         .flags = (uint8_t)flags};
    codec_fill(&codec);
    assert_true(codec.encode_member(&codec, &lie->writer, &member));
}

/* An event, or the beginning of a query, that names another sender. */
static void put_event(struct lie *lie, enum event_kind kind, uint64_t time, const struct selkie_inet *sender,
                      const void *text, size_t size) {
    selkie_put_u8(&lie->writer, PAYLOAD_EVENTS);
    selkie_put_u16(&lie->writer, (uint16_t)(1 + 8 + 12 + size));
    selkie_put_u8(&lie->writer, (uint8_t)((unsigned)kind << 1));
    selkie_put_u64(&lie->writer, time);
    codec_put_identity(&lie->writer, sender);
    selkie_put(&lie->writer, text, size);
}

static void begin(uint64_t seed) {
    network_init(&network, MEMBERS, seed);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network_until_agreed(&network, 0), 0);
}

/* ---- Members ---- */

NETWORK_TEST(a_member_that_is_declared_left_returns) {
    struct lie lie;
    begin(1);
    begin_packet(&lie, SELKIE_GOSSIP, 1, 0, 1);
    put_update(&lie, node_self(network.members[VICTIM].node), SELKIE_DOWN, SELKIE_LEFT);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(1));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    assert_int_equal(network_until_agreed(&network, 0), 0);
}

/* Other members consider it restarted, until it takes a higher generation. */
NETWORK_TEST(a_member_takes_its_address_back) {
    struct lie lie;
    struct selkie_node_member seen;
    begin(10);
    struct selkie_inet claimed = *node_self(network.members[VICTIM].node);
    selkie_inet_set_generation(&claimed, selkie_inet_generation(&claimed) + 1000000);
    begin_packet(&lie, SELKIE_GOSSIP, 1, 0, 1);
    put_update(&lie, &claimed, SELKIE_ALIVE, 0);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(10));
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(selkie_node_find(network.members[i].node, &claimed, &seen));
        assert_true(selkie_inet_generation(&seen.address) > selkie_inet_generation(&claimed));
        assert_int_equal(seen.status, SELKIE_MEMBER_ALIVE);
    }
}

/* It says so in its log, and returns at another address. */
NETWORK_TEST(the_highest_generation_keeps_a_member_out) {
    struct lie lie;
    struct selkie_inet highest;
    begin(2);
    highest = *node_self(network.members[VICTIM].node);
    selkie_inet_set_generation(&highest, CODEC_GENERATION_MAX);
    begin_packet(&lie, SELKIE_GOSSIP, 1, 0, 1);
    put_update(&lie, &highest, SELKIE_DOWN, SELKIE_LEFT);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(600));
    assert_int_equal(network_status(&network, 0, VICTIM), SELKIE_MEMBER_LEFT);
    assert_int_not_equal(network_logged(&network, VICTIM, "the other members consider this node failed"), 0);
    struct selkie_inet other = network_address("10.0.0.99:7946");
    assert_int_equal(selkie_node_move(network.members[VICTIM].node, &other), 0);
    network.members[VICTIM].address = other;
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
}

/* Sends a member forged data of another member. */
static void tell_data(unsigned to, const struct selkie_inet *about, uint32_t version, const void *data, size_t size) {
    struct lie lie;
    enum { CHANGE = 3 };
    begin_packet(&lie, SELKIE_MEMBER_DATA, 1, to, 0);
    selkie_put_u8(&lie.writer, CHANGE);
    put_update(&lie, about, SELKIE_ALIVE, 0);
    selkie_put_u32(&lie.writer, version);
    selkie_put_u16(&lie.writer, (uint16_t)size);
    selkie_put(&lie.writer, data, size);
    tell(&lie, to);
}

NETWORK_TEST(a_member_takes_its_tags_back) {
    static const char lie[] = "\1db-1\0role=db\0";
    struct selkie_node_member seen;
    begin(5);
    assert_int_equal(selkie_node_set_tag(network.members[VICTIM].node, "role", "web"), 0);
    network_run(&network, SELKIE_S(2));
    network.members[VICTIM].paused_until = network.now + SELKIE_MS(2); /* or it may refute the lie before we look */
    tell_data(0, node_self(network.members[VICTIM].node), UINT32_MAX, lie, sizeof lie);
    network_run(&network, SELKIE_MS(2));
    assert_true(selkie_node_find(network.members[0].node, &network.members[VICTIM].address, &seen));
    assert_string_equal(selkie_node_tag(&seen, "role"), "db");
    network_run(&network, SELKIE_S(5));
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(selkie_node_find(network.members[i].node, &network.members[VICTIM].address, &seen));
        assert_string_equal(selkie_node_tag(&seen, "role"), "web");
    }
}

/* Everything that one member can make another store: members with data, and events. */
NETWORK_TEST(lies_do_not_fill_the_memory) {
    enum { INVENTED = 20000, AT_ONCE = 50 };
    static struct memory memory;
    static const unsigned char event[SELKIE_DATA_MAX] = "event";
    /* The node keeps a copy of each peer's tags, so one tag fills the data. */
    unsigned char data[SELKIE_DATA_MAX] = "\1\0tag=";
    memset(data + sizeof "\1\0tag", 'x', sizeof data - sizeof "\1\0tag" - 2);
    const struct selkie_allocator allocator = memory_allocator(&memory);
    struct selkie_inet invented = network_address("10.1.0.1:7946");
    struct lie lie;
    network_init(&network, 2, 6);
    network_start(&network, 1, "");
    network.options.allocator = &allocator;
    network_start(&network, 0, "10.0.0.2");
    network_run(&network, SELKIE_S(5));
    for (unsigned i = 0; i < INVENTED; i++) {
        if (i % AT_ONCE == 0) {
            begin_packet(&lie, SELKIE_GOSSIP, 1, 0, AT_ONCE);
        }
        selkie_inet_set_port(&invented, (uint16_t)(1024 + i));
        put_update(&lie, &invented, SELKIE_ALIVE, 0);
        if (i % AT_ONCE == AT_ONCE - 1) {
            tell(&lie, 0);
        }
    }
    network_run(&network, SELKIE_MS(2));
    for (unsigned i = 0; i < INVENTED; i++) {
        selkie_inet_set_port(&invented, (uint16_t)(1024 + i));
        tell_data(0, &invented, 1, data, sizeof data);
        begin_lie(&lie);
        put_event(&lie, EVENT_KIND_PLAIN, 1 + i, &invented, event, sizeof event);
        tell(&lie, 0);
    }
    network_run(&network, SELKIE_MS(2));
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(network.members[0].node), &stats);
    assert_int_equal(selkie_member_count(selkie_node_engine(network.members[0].node)), 16384);
    assert_int_not_equal(stats.members_refused, 0);
    unsigned with_tag = 0;
    struct selkie_node_member peer;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_peer(network.members[0].node, &cursor, &peer);) {
        if (selkie_node_tag(&peer, "tag") != NULL) {
            with_tag++;
        }
    }
    assert_in_range(with_tag, 16000, 16384);
    print_message("a node holds at most %u kB\n", (unsigned)(memory.bytes / 1000));
    assert_true(memory.bytes < 64000000);
    network_free(&network);
}

/* ---- Events and queries ---- */

static unsigned told;

static void hear_forged(struct member *member, const struct selkie_node_event *event) {
    (void)member;
    assert_string_equal(event->name, "deploy");
    assert_true(selkie_inet_same_address(&event->sender, &network.members[VICTIM].address));
    told++;
}

NETWORK_TEST(an_event_can_name_another_sender) {
    struct lie lie;
    told = 0;
    begin(3);
    network.on_event = hear_forged;
    begin_lie(&lie);
    put_event(&lie, EVENT_KIND_PLAIN, 1, &network.members[VICTIM].address, "deploy\0bad", 10);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(30)); /* only repair spreads it, between random members and for this long */
    assert_int_equal(told, MEMBERS);
}

static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    assert_int_equal(selkie_node_answer(member->node, question->query, "up 3 days", 9), 0);
}

static unsigned lies_believed;

static void expect_lie(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER &&
        selkie_inet_same_address(&reply->member, &network.members[VICTIM].address)) {
        lies_believed += reply->answer_size == 3 && memcmp(reply->answer, "lie", 3) == 0;
    }
}

/* The first answer in a member's name counts, and the forged one arrives first. */
NETWORK_TEST(an_answer_can_name_another_member) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "who"};
    struct lie lie;
    uint64_t number;
    lies_believed = 0;
    begin(7);
    network.on_question = answer;
    network.on_reply = expect_lie;
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
    begin_lie(&lie);
    selkie_put_u8(&lie.writer, PAYLOAD_ANSWER);
    selkie_put_u8(&lie.writer, 0);
    selkie_put_u64(&lie.writer, number);
    codec_put_identity(&lie.writer, node_self(network.members[VICTIM].node));
    selkie_put(&lie.writer, "lie", 3);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(6));
    assert_int_equal(lies_believed, 1);
}

static void tell_clock(unsigned to, uint64_t clock) {
    struct lie lie;
    begin_lie(&lie);
    selkie_put_u8(&lie.writer, PAYLOAD_KNOWN);
    selkie_put_u8(&lie.writer, 0);
    selkie_put_u64(&lie.writer, clock);
    selkie_put_u64(&lie.writer, 0);
    selkie_put_u64(&lie.writer, 0);
    tell(&lie, to);
}

/* Rules: P32.16 */
NETWORK_TEST(a_clock_that_was_moved_forward_stops_no_events) {
    begin(8);
    for (unsigned i = 1; i <= 5; i++) {
        tell_clock(VICTIM, (uint64_t)i << 47);
        network_run(&network, SELKIE_S(2));
    }
    assert_true(network.members[VICTIM].node->events.clock > 0);
    assert_int_equal(selkie_node_send_event(network.members[VICTIM].node, "deploy", "", 0), 0);
    network_run(&network, SELKIE_S(15));
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(network.members[i].events, 1);
    }
}

/* Events end with the clock. */
/* Rules: P32.16 */
NETWORK_TEST(nobody_can_move_a_clock_to_its_end) {
    begin(9);
    network.delay_us = 0; /* they arrive in order */
    for (uint64_t i = 1; i < 100000; i++) {
        tell_clock(0, i << 47);
    }
    network_run(&network, SELKIE_S(1));
    assert_true(network.members[0].node->events.clock < (UINT64_C(1) << 49));
}

static unsigned drawn;

static bool count_drawn(struct network *all, struct datagram *datagram) {
    struct selkie_inet stranger = network_address("10.0.8.8:53");
    (void)all;
    drawn += selkie_inet_same_address(&datagram->to, &stranger);
    return true;
}

/* Members retransmit an answer until it is acknowledged, but not to a non-member. */
/* Rules: P32.32 */
NETWORK_TEST(a_query_draws_one_answer_from_each_member_to_a_stranger) {
    struct lie lie;
    struct selkie_inet stranger = network_address("10.0.8.8:53");
    static const char text[] = "who\0" /* number */ "12345678" /* an hour in ms */ "\x80\xee\x36\0" /* all */ "\0";
    drawn = 0;
    begin(4);
    network.on_datagram = count_drawn;
    network.on_question = answer;
    begin_lie(&lie);
    put_event(&lie, EVENT_KIND_QUERY, 1, &stranger, text, sizeof text);
    tell(&lie, 0);
    network_run(&network, SELKIE_S(600));
    assert_int_equal(drawn, MEMBERS);
}
