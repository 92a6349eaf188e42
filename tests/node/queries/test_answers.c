/* Answers to queries: they travel like messages, whole up to 64 KiB, and also to programs that take no messages. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/incast.h"
#include "node/messages/outbox.h"
#include "node/queries/answers.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS_MOST = 101, MOST = SELKIE_NODE_MESSAGE_MAX };

static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};

/* ---- Answers that identify their sender ---- */

static size_t size_of_answer;
static unsigned replies[MEMBERS_MOST][SELKIE_REPLY_END + 1], whole, cut, ended;
static uint64_t ended_at;
static char bytes[MOST + 10];

static const char *make(unsigned member, size_t size) {
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (char)(member + i * 7 + i / 1000);
    }
    return bytes;
}

static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    const char *text = make((unsigned)(member - network.members), size_of_answer);
    assert_int_equal(selkie_node_answer_truncated(member->node, question->query, text, size_of_answer), 0);
}

static void count(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_END) {
        ended++;
        ended_at = network.now;
        return;
    }
    unsigned from = member_number(&reply->member);
    replies[from][reply->kind]++;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        whole += !reply->is_truncated;
        cut += reply->is_truncated;
        assert_true(reply->is_truncated ? reply->answer_size < size_of_answer : reply->answer_size == size_of_answer);
        assert_memory_equal(reply->answer, make(from, reply->answer_size), reply->answer_size);
    }
}

static void begin(unsigned members, uint64_t seed) {
    network_init(&network, members, seed);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_question = answer;
    network.on_reply = count;
}

static void form(unsigned members, uint64_t seed) {
    begin(members, seed);
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_run(&network, SELKIE_S(3));
}

static void ask(unsigned member, size_t size, uint64_t timeout_us) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "who", .timeout_us = timeout_us};
    uint64_t number;
    memset(replies, 0, sizeof replies);
    size_of_answer = size;
    whole = cut = ended = 0;
    assert_int_equal(selkie_node_send_query(network.members[member].node, &query, &number), 0);
}

static void run_until_ended(uint64_t within_us) {
    uint64_t end = network.now + within_us;
    while (ended == 0) {
        assert_true(network.now < end);
        network_run(&network, SELKIE_MS(1));
    }
}

/* ---- Long answers ---- */

static void answer_and_leave(struct member *member, const struct selkie_node_incoming_query *question) {
    answer(member, question);
    if (member == &network.members[1]) {
        assert_int_equal(selkie_node_leave(member->node, SELKIE_S(5)), 0);
        assert_int_equal(selkie_node_undelivered(member->node), 1);
    }
}

/* Returns how long member 1 needs to leave. Its program then exits. */
static uint64_t run_until_left(void) {
    const uint64_t begin = network.now;
    while (!network.members[1].left) {
        network_run(&network, 100);
    }
    network_crash(&network, 1);
    return network.now - begin;
}

/* Rules: P37.5 */
NETWORK_TEST(a_leave_waits_for_a_long_answer) {
    form(3, 1);
    network.on_question = answer_and_leave;
    ask(0, MOST, 0);
    assert_true(run_until_left() < SELKIE_S(1));
    run_until_ended(SELKIE_S(6));
    assert_int_equal(whole, 3);
}

/* Rules: P37.5 */
NETWORK_TEST(an_asker_that_has_crashed_delays_a_leave_only_until_its_query_ends) {
    form(3, 1);
    network.on_question = answer_and_leave;
    ask(0, MOST, SELKIE_MS(300));
    while (selkie_node_undelivered(network.members[1].node) == 0) {
        network_run(&network, 100);
    }
    network_crash(&network, 0);
    assert_in_range(run_until_left(), SELKIE_MS(200), SELKIE_MS(1500));
}

NETWORK_TEST(answers_of_all_sizes_arrive_whole) {
    static const size_t sizes[] = {0, 1, 1000, 1023, 1024, 1025, 3000, MOST - 1, MOST};
    form(3, 1);
    for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        ask(0, sizes[i], 0);
        run_until_ended(SELKIE_S(1));
        assert_int_equal(whole, 3);
    }
    ask(0, MOST + 1, 0);
    run_until_ended(SELKIE_S(1));
    assert_int_equal(cut, 3);
    assert_int_equal(network.members[1].node->stats.messages_sent, 0); /* answers do not count as messages */
}

static void refuse_to_cut(struct member *member, const struct selkie_node_incoming_query *question) {
    assert_int_equal(selkie_node_answer(member->node, question->query, bytes, MOST + 1), SELKIE_NODE_E_EVENT_TOO_LARGE);
    answer(member, question);
    assert_int_equal(selkie_node_answer(member->node, question->query, "", 0), SELKIE_NODE_E_UNKNOWN_QUERY);
}

NETWORK_TEST(an_answer_that_is_too_long_is_refused) {
    form(2, 2);
    network.on_question = refuse_to_cut;
    ask(0, 2000, 0);
    run_until_ended(SELKIE_S(1));
    assert_int_equal(whole, 2);
}

NETWORK_TEST(long_answers_arrive_despite_loss) {
    form(20, 3);
    network.loss_percent = 20;
    for (unsigned i = 0; i < 10; i++) {
        ask(i, i % 2 == 0 ? MOST : 100, SELKIE_S(60));
        run_until_ended(SELKIE_S(60));
        assert_int_equal(whole, 20);
    }
}

/* ---- Members that fail and return ---- */

NETWORK_TEST(a_member_that_restarts_while_it_answers_is_silent) {
    form(5, 4);
    ask(0, MOST, 0);
    while (network.members[0].node->messages.intakes[CHANNEL_ANSWERS].bytes == 0) {
        network_run(&network, 100);
    }
    network_crash(&network, 2);
    network_start(&network, 2, "10.0.0.1");
    run_until_ended(SELKIE_S(6));
    assert_int_equal(whole, 4);
    assert_int_equal(replies[2][SELKIE_REPLY_SILENT], 1);
    ask(0, MOST, 0);
    run_until_ended(SELKIE_S(1));
    assert_int_equal(whole, 5);
    assert_int_equal(network.members[0].node->messages.intakes[CHANNEL_ANSWERS].bytes, 0);
}

NETWORK_TEST(an_asker_that_was_considered_failed_gets_its_answers) {
    form(5, 5);
    ask(0, MOST, SELKIE_S(120));
    network_run(&network, SELKIE_MS(1));
    network.members[0].paused_until = network.now + SELKIE_S(20);
    network_run(&network, SELKIE_S(15));
    assert_int_equal(network_status(&network, 1, 0), SELKIE_MEMBER_FAILED);
    run_until_ended(SELKIE_S(60));
    assert_int_equal(whole, 5);
}

/* ---- Bounds ---- */

NETWORK_TEST(many_long_answers_take_bounded_memory) {
    size_t highest = 0;
    begin(MEMBERS_MOST, 6);
    network.options.max_incoming_bytes = 256 << 10;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_run(&network, SELKIE_S(10));
    ask(0, MOST, SELKIE_S(5));
    while (ended == 0) {
        const struct intake *intake = &network.members[0].node->messages.intakes[CHANNEL_ANSWERS];
        size_t now = intake->bytes + intake->buffered_bytes;
        highest = now > highest ? now : highest;
        network_run(&network, 100);
    }
    assert_int_equal(whole, MEMBERS_MOST);
    assert_in_range(highest, 64 << 10, (256 << 10) * 5 / 4 + MOST + 1000);
    for (unsigned i = 0; i < MEMBERS_MOST; i++) {
        assert_int_equal(network_status(&network, 0, i), SELKIE_MEMBER_ALIVE);
    }
    network_run(&network, SELKIE_S(1));
    assert_int_equal(network.members[1].node->queries.incoming_count, 0); /* it does not keep its answer */
}

static bool drop_large(struct network *on, struct datagram *datagram) {
    (void)on;
    return datagram->size < 1000;
}

/* Rules: P34.25 */
NETWORK_TEST(all_askers_share_the_memory_for_answers) {
    begin(8, 6);
    network.options.max_outgoing_bytes = 128 << 10;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(10));
    network.on_datagram = drop_large;
    for (unsigned asker = 0; asker < 8; asker++) {
        ask(asker, MOST, SELKIE_S(60));
    }
    network_run(&network, SELKIE_S(5));
    assert_in_range(network.members[0].node->messages.answer_bytes, 128 << 10, (128 << 10) + MOST + 1000);
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(20));
    assert_int_equal(whole, 8 * 8);
    assert_int_equal(network.members[0].node->messages.answer_bytes, 0);
}

/* The program sends a query before it handles the next message. */
/* Rules: P34.25 */
NETWORK_TEST(answers_do_not_wait_for_messages) {
    begin(2, 7);
    network.on_message = ignore_message;
    network.confirms_messages = true;
    network.options.max_incoming_bytes = 128 << 10;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    const struct selkie_node_message message = {.struct_size = sizeof message, .payload = bytes, .payload_size = 60000};
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(selkie_node_send(network.members[1].node, &network.members[0].address, &message), 0);
    }
    network_run(&network, SELKIE_S(1));
    assert_true(network.members[0].node->messages.intakes[CHANNEL_MESSAGES].is_blocked);
    ask(0, MOST, 0);
    run_until_ended(SELKIE_S(1));
    assert_int_equal(whole, 2);
}

/* More queries than a node keeps open. */
NETWORK_TEST(acknowledged_answers_free_their_slots) {
    form(3, 8);
    for (unsigned i = 0; i < 3 * QUERIES_MAX; i++) {
        ask(0, 10, 0);
        run_until_ended(SELKIE_MS(500));
        assert_int_equal(whole, 3);
    }
    assert_int_equal(network.members[1].node->stats.queries_ignored, 0);
}

/* ---- New members ---- */

/* Rules: P32.31 */
NETWORK_TEST(a_new_member_gets_long_answers_before_its_data_has_arrived) {
    begin(3, 10);
    network.options.key_count = 0;
    network_start(&network, 0, "10.0.0.1");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    network.on_datagram = newcomer_is_hidden;
    network.options.name = "newcomer";
    network_start(&network, 2, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    size_t size;
    assert_int_equal(network_status(&network, 0, 2), SELKIE_MEMBER_ALIVE);
    assert_null(selkie_member_data(network.members[0].node->engine, &network.members[2].address, &size));
    ask(2, 5000, 0);
    run_until_ended(SELKIE_S(1));
    assert_int_equal(whole, 3);
}

/* ---- Large clusters ---- */

enum { CROWD = 300, SPREAD_US = (CROWD + 1 - ANSWERS_AT_ONCE) * 250 };

static struct incast incast;

static void ask_with_small_buffer(bool spreads_answers) {
    incast_init(&incast, CROWD, NULL, 1);
    incast.crowd.buffer = 16;
    incast.crowd.read_us = 100;
    incast.spreads_answers = spreads_answers;
    incast_query(&incast, SELKIE_MS(400));
    incast_free(&incast);
}

/* Rules: P32.41 */
NETWORK_TEST(many_answers_do_not_overflow_a_small_socket_buffer) {
    ask_with_small_buffer(true);
    assert_int_equal(incast.answers, CROWD + 1);
    assert_in_range(incast.crowd.dropped, 0, CROWD / 20);
    ask_with_small_buffer(false); /* shows that the buffer is too small otherwise */
    assert_in_range(incast.silent, 1, CROWD);
}

static bool hub_holds_answer(uint64_t id) {
    const struct incoming_query *query = LIST_FRONT(&incast.crowd.hub->queries.incoming, struct incoming_query, link);
    assert_true(query != NULL && query->id == id && query->answer != NULL);
    return query->answer->references == 1; /* otherwise an outbox has it, too */
}

/* The hub answers here, because it has the member list. Returns the longest delay of its answers. */
static uint64_t longest_delay(const char *names, const char *tags, uint64_t timeout_us) {
    static uint64_t id;
    uint64_t longest_us = 0;
    for (unsigned i = 0; i < 10; i++) {
        uint64_t asked_at = incast.crowd.now;
        incast_deliver(incast.crowd.hub, &incast.crowd.members[i].address, ++id, names, tags, timeout_us);
        while (hub_holds_answer(id)) {
            crowd_step(&incast.crowd);
        }
        longest_us = incast.crowd.now - asked_at > longest_us ? incast.crowd.now - asked_at : longest_us;
    }
    return longest_us;
}

/* Rules: P32.41 */
NETWORK_TEST(an_answer_waits_only_if_many_members_answer) {
    incast_init(&incast, CROWD, NULL, 2);
    assert_int_equal(selkie_node_set_tag(incast.crowd.hub, "role", "cache"), 0);
    assert_int_equal(selkie_node_set_tag(incast.crowd.hub, "rare", "yes"), 0);
    assert_in_range(longest_delay("", "", SELKIE_S(5)), SPREAD_US / 2, SPREAD_US + SELKIE_MS(1));
    assert_in_range(longest_delay("", "role=cache\0", SELKIE_S(5)), SPREAD_US / 2, SPREAD_US + SELKIE_MS(1));
    assert_in_range(longest_delay("", "", SELKIE_MS(10)), 1, SELKIE_MS(5 + 1));
    assert_int_equal(longest_delay("", "rare\0", SELKIE_S(5)), 0);
    assert_int_equal(longest_delay("hub\0web-00001\0", "", SELKIE_S(5)), 0);

    incast_deliver(incast.crowd.hub, &incast.crowd.members[0].address, UINT64_MAX, "", "", SELKIE_S(5));
    assert_true(hub_holds_answer(UINT64_MAX));
    assert_int_equal(selkie_node_leave(incast.crowd.hub, SELKIE_S(1)), 0);
    assert_false(hub_holds_answer(UINT64_MAX));
    incast_free(&incast);
}

/* Rules: P32.28 P32.42 */
NETWORK_TEST(silent_members_are_reported_in_batches) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "load", .timeout_us = SELKIE_MS(10)};
    uint64_t id;
    incast_init(&incast, CROWD, NULL, 3);
    incast.crowd.buffer = 1; /* the hub receives next to nothing */
    incast.crowd.read_us = 1000000;
    assert_int_equal(selkie_node_send_query(incast.crowd.hub, &query, &id), 0);
    while (incast.silent == 0) {
        crowd_step(&incast.crowd);
    }
    assert_int_equal(incast.silent, 256);
    assert_false(incast.has_ended);
    crowd_run(&incast.crowd, SELKIE_MS(1));
    assert_true(incast.has_ended);
    assert_int_equal(incast.answers + incast.silent, CROWD + 1);
    incast_free(&incast);
}

/* Rules: P32.42 */
NETWORK_TEST(queries_that_time_out_together_share_a_batch) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "load", .timeout_us = SELKIE_MS(10)};
    uint64_t id;
    incast_init(&incast, CROWD, NULL, 3);
    incast.crowd.buffer = 1;
    incast.crowd.read_us = 1000000;
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(selkie_node_send_query(incast.crowd.hub, &query, &id), 0);
    }
    while (incast.silent == 0) {
        crowd_step(&incast.crowd);
    }
    assert_int_equal(incast.silent, 256);
    crowd_run(&incast.crowd, SELKIE_MS(10));
    assert_int_equal(incast.answers + incast.silent, 3 * (CROWD + 1));
    incast_free(&incast);
}

static void answer_from_3(struct member *member, const struct selkie_node_incoming_query *question) {
    if (member == &network.members[3]) {
        answer(member, question);
    }
}

static unsigned segments_from[3];

/* Members 1 and 2 stay alive, but only their first segments arrive. */
static bool drop_later_answer_segments(struct network *net, struct datagram *datagram) {
    for (unsigned i = 1; i <= 2; i++) {
        if (selkie_inet_same_address(&datagram->from, &net->members[i].address) && datagram->size > 600) {
            return segments_from[i]++ < 5;
        }
    }
    return true;
}

/* Rules: P34.9 */
NETWORK_TEST(answers_that_have_timed_out_block_no_later_answer) {
    begin(4, 1);
    network.options.max_incoming_bytes = 128 << 10;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(10));
    network.on_datagram = drop_later_answer_segments;
    ask(0, MOST, SELKIE_S(5));
    network_run(&network, SELKIE_S(300));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
    network.on_question = answer_from_3;
    for (unsigned i = 0; i < 20; i++) {
        ask(0, 2000, SELKIE_S(5));
        network_run(&network, SELKIE_S(10));
        assert_int_equal(replies[3][SELKIE_REPLY_ANSWER], 1);
    }
}
