/* Queries: each target answers once, and targets that do not answer are reported. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/messages/wire.h"
#include "node/transport/envelope.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

/* ---- Answers ---- */

static unsigned questions, replies[SELKIE_REPLY_END + 1], silent; /* `silent`: the last one, as a number */
static uint64_t number, ended_at;

/* Odd members say who they are, others have no answer. */
static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    char text[64];
    unsigned i = (unsigned)(member - network.members);
    questions++;
    assert_string_equal(question->name, "who");
    assert_string_equal(question->payload, "are you?");
    assert_int_equal(question->payload_size, 8);
    assert_in_range(question->timeout_us, 1, SELKIE_S(5));
    int size = snprintf(text, sizeof text, "%u", i);
    assert_int_equal(selkie_node_answer(member->node, question->query, i % 2 == 1 ? text : NULL, (size_t)size), 0);
    assert_int_equal(selkie_node_answer(member->node, question->query, "", 0), SELKIE_NODE_E_UNKNOWN_QUERY);
}

static void count(struct member *member, const struct selkie_node_reply *reply) {
    char text[64];
    assert_ptr_equal(member, &network.members[0]);
    assert_true(reply->query == number);
    replies[reply->kind]++;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        int size = snprintf(text, sizeof text, "%u", member_number(&reply->member));
        assert_int_equal(reply->answer_size, size);
        assert_memory_equal(reply->answer, text, reply->answer_size);
    } else if (reply->kind == SELKIE_REPLY_SILENT) {
        silent = member_number(&reply->member);
    } else if (reply->kind == SELKIE_REPLY_END) {
        ended_at = network.now;
    }
}

static void form(unsigned members, uint64_t seed) {
    static char name[20]; /* the options keep it */
    network_init(&network, members, seed);
    for (unsigned i = 0; i < members; i++) {
        snprintf(name, sizeof name, "node%u", i);
        network.options.name = name;
        network_start(&network, i, "");
        assert_int_equal(selkie_node_set_tag(network.members[i].node, "role", i < 5 ? "web" : "db"), 0);
        assert_int_equal(selkie_node_join(network.members[i].node, "10.0.0.1"), 0);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(2));
    network.on_question = answer;
    network.on_reply = count;
}

static void ask(const char *names, const char *tags) {
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "who",
                                            .payload = "are you?",
                                            .payload_size = 8,
                                            .names = names,
                                            .tags = tags};
    memset(replies, 0, sizeof replies);
    questions = 0;
    ended_at = 0;
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
}

static void check(unsigned answers, unsigned none, unsigned silent_ones) {
    assert_int_equal(replies[SELKIE_REPLY_ANSWER], answers);
    assert_int_equal(replies[SELKIE_REPLY_NONE], none);
    assert_int_equal(replies[SELKIE_REPLY_SILENT], silent_ones);
    assert_int_equal(replies[SELKIE_REPLY_END], 1);
}

/* Rules: P32.28 */
NETWORK_TEST(all_members_answer_once) {
    for (unsigned loss = 0; loss <= 20; loss += 10) {
        form(30, 1);
        network.loss_percent = loss;
        for (unsigned i = 0; i < 20; i++) {
            uint64_t begin = network.now;
            ask(NULL, NULL);
            network_run(&network, SELKIE_S(6));
            check(15, 15, 0);
            assert_int_equal(questions, 30);
            assert_true(ended_at - begin < (loss == 0 ? SELKIE_MS(500) : SELKIE_S(5)));
        }
        network_free(&network);
    }
}

/* Rules: P32.27 */
NETWORK_TEST(names_and_tags_select_members) {
    form(10, 2);
    ask(NULL, "role=web\0");
    network_run(&network, SELKIE_S(1));
    check(2, 3, 0);
    ask("node7\0node1\0node2\0", NULL);
    network_run(&network, SELKIE_S(1));
    check(2, 1, 0);
    ask("node7\0node1\0", "role=db\0role\0");
    network_run(&network, SELKIE_S(1));
    check(1, 0, 0);
    ask(NULL, "rol\0"); /* nobody */
    check(0, 0, 0);
}

/* Rules: P32.28 */
NETWORK_TEST(a_member_that_crashed_is_silent) {
    form(10, 3);
    network_crash(&network, 6);
    uint64_t begin = network.now;
    ask(NULL, NULL);
    network_run(&network, SELKIE_S(6));
    check(5, 4, 1);
    assert_int_equal(silent, 6);
    assert_in_range(ended_at - begin, SELKIE_S(5), SELKIE_S(5) + 1000);
}

static void keep_silent(struct member *member, const struct selkie_node_incoming_query *question) {
    (void)member;
    (void)question;
    questions++;
}

/* Rules: P32.29 */
NETWORK_TEST(open_queries_are_bounded) {
    form(3, 4);
    network.on_question = keep_silent;
    network.on_reply = NULL;
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "who"};
    questions = 0;
    for (unsigned i = 0; i < 3 * QUERIES_MAX; i++) {
        assert_int_equal(selkie_node_send_query(network.members[i % 3].node, &query, &number), 0);
    }
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), SELKIE_NODE_E_BUSY);
    network_run(&network, SELKIE_S(4));
    assert_int_equal(questions, 3 * QUERIES_MAX); /* of three times as many */
    assert_int_equal(network.members[0].node->queries.incoming_count, QUERIES_MAX);
    assert_int_equal(network.members[0].node->stats.queries_ignored, 2 * QUERIES_MAX);
    network_run(&network, SELKIE_S(10));
    assert_int_equal(network.members[0].node->queries.incoming_count, 0);
    assert_int_equal(network.members[0].node->queries.outgoing_count, 0);
    assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
}

/* Rules: P32.30 */
NETWORK_TEST(an_expired_query_is_not_delivered) {
    form(4, 5);
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(60));
    ask(NULL, NULL);
    network_run(&network, SELKIE_S(6));
    check(1, 2, 0);
    network.options.replay_events = true;
    questions = 0;
    network_start(&network, 3, "10.0.0.1");
    network_run(&network, SELKIE_S(20));
    assert_int_equal(questions, 0);
}

/* Rules: P32.30 */
NETWORK_TEST(an_invalid_query_is_rejected) {
    static const char large[1000];
    form(2, 6);
    selkie_node *node = network.members[0].node;
    struct selkie_node_query query = {.struct_size = sizeof query, .name = ""};
    assert_int_equal(selkie_node_send_query(node, &query, &number), SELKIE_NODE_E_INVALID);
    query.name = NULL;
    assert_int_equal(selkie_node_send_query(node, &query, &number), SELKIE_NODE_E_INVALID);
    query.name = "who";
    query.timeout_us = SELKIE_S(4000);
    assert_int_equal(selkie_node_send_query(node, &query, &number), SELKIE_NODE_E_INVALID);
    query.timeout_us = 0;
    query.payload = large;
    query.payload_size = 1010;
    assert_int_equal(selkie_node_send_query(node, &query, &number), SELKIE_NODE_E_EVENT_TOO_LARGE);
    assert_int_equal(selkie_node_answer(node, 5, "", 0), SELKIE_NODE_E_UNKNOWN_QUERY);
}

/* ---- Formats ---- */

/* An event and a query from 10.0.0.1, the answer of 10.0.0.2 in a channel and as a datagram, and its receipt. Later
 * versions must understand these bytes. */
#define HEAD_OF_SAMPLE "\x0a\0\0\1\x1f\x0a\1\x8b\xcf\xe5\x6b\xe8"
#define NUMBER_OF_SAMPLE "\1\2\3\4\5\6\7\x08"
static const char event_sample[] = "\0\1\0\0\0\0\0\0\0" HEAD_OF_SAMPLE "deploy\0v42";
static const char query_sample[] =
    "\2\2\0\0\0\0\0\0\0" HEAD_OF_SAMPLE "who\0" NUMBER_OF_SAMPLE "\x88\x13\0\0node1\0\0role=web\0\0are you?";
static const char answer_sample[] = "\x27\0" NUMBER_OF_SAMPLE "\x0a\0\0\2\x1f\x0a\1\x8b\xcf\xe5\x6b\xe8"
                                    "1";
static const char receipt_sample[] = "\x28" NUMBER_OF_SAMPLE;
static const char message_sample[] = "\x0a\0\0\0\0\0\0\0\0\0" NUMBER_OF_SAMPLE "1";

static unsigned answers_seen, receipts_seen, messages_seen;

static bool compare(struct network *where, struct datagram *datagram) {
    const unsigned char *payload = datagram->bytes + SELKIE_CLUSTER_PREFIX;
    size_t size = datagram->size - SELKIE_CLUSTER_PREFIX;
    (void)where;
    if (payload[0] == PAYLOAD_ANSWER) {
        answers_seen++;
        assert_int_equal(size, sizeof answer_sample - 1);
        assert_memory_equal(payload, answer_sample, size);
    } else if (payload[0] == PAYLOAD_RECEIPT) {
        receipts_seen++;
        assert_int_equal(size, sizeof receipt_sample - 1);
        assert_memory_equal(payload, receipt_sample, size);
    } else if (payload[0] == PAYLOAD_SEGMENT) {
        messages_seen++;
        assert_int_equal(payload[1], SEGMENT_AT_START | SEGMENT_OF_ANSWERS | SEGMENT_HAS_EPOCH);
        assert_int_equal(size, SEGMENT_HEADER_V4 + sizeof message_sample - 1);
        assert_memory_equal(payload + SEGMENT_HEADER_V4, message_sample, sizeof message_sample - 1);
    }
    return true;
}

/* Member 1 receives an event from member 0 by repair. */
static void give(const char *event, size_t size) {
    unsigned char datagram[SELKIE_CLUSTER_PREFIX + 200];
    struct selkie_writer writer = {datagram + SELKIE_CLUSTER_PREFIX, 200, false};
    memcpy(datagram, network.members[1].node->cluster, SELKIE_CLUSTER_PREFIX);
    assert_true(selkie_put_u8(&writer, PAYLOAD_EVENTS) && selkie_put_u16(&writer, (uint16_t)size) &&
                selkie_put(&writer, event, size));
    selkie_node_receive(network.members[1].node, &network.members[0].address, datagram,
                        (size_t)(writer.next - datagram));
}

/* Rules: P32.2, P32.26, P32.31 */
NETWORK_TEST(formats_stay_as_they_are) {
    for (unsigned is_asker_down = 0; is_asker_down < 2; is_asker_down++) {
        form(2, 7);
        if (is_asker_down) {
            network.partition = 1;
            network_run(&network, SELKIE_S(30));
            network.partition = 0;
        }
        network.on_datagram = compare;
        questions = 0;
        give(event_sample, sizeof event_sample - 1);
        assert_int_equal(network.members[1].events, 1);
        give(query_sample, sizeof query_sample - 1);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(questions, 1);
        assert_int_equal(messages_seen, 1);
        assert_int_equal(answers_seen, is_asker_down);
        assert_int_equal(receipts_seen, is_asker_down);
        network_free(&network);
    }
    form(1, 7);
    assert_int_equal(selkie_node_send_event(network.members[0].node, "deploy", "v42", 3), 0);
    const struct event *event = network.members[0].node->events.log.events[0];
    assert_int_equal(event->size, sizeof event_sample - 1);
    assert_memory_equal(event->bytes, event_sample, event->size);
}

/* Rules: P32.33 */
NETWORK_TEST(a_query_for_nodes_of_a_later_version_does_not_reach_the_host) {
    static const char query[] =
        "\2\1\0\0\0\0\0\0\0" HEAD_OF_SAMPLE "selkie:later\0" NUMBER_OF_SAMPLE "\x88\x13\0\0\0\0";
    form(2, 7);
    network.on_question = keep_silent;
    questions = 0;
    give(query, sizeof query - 1);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(network.members[1].node->events.log.count, 1);
    assert_int_equal(questions, 0);
}

static void expect_failed_member(struct member *member, const struct selkie_node_reply *reply) {
    static const char expected[] = "10.0.0.3:7946 node2\n";
    (void)member;
    replies[reply->kind]++;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        assert_int_equal(reply->answer_size, sizeof expected - 1);
        assert_memory_equal(reply->answer, expected, reply->answer_size);
    }
}

/* Rules: P32.43 */
NETWORK_TEST(the_node_itself_answers_which_members_have_failed) {
    form(4, 7);
    network_crash(&network, 2);
    assert_int_equal(selkie_node_leave(node_of(3), SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(40));
    network.on_reply = expect_failed_member;
    memset(replies, 0, sizeof replies);
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "selkie:failed"};
    assert_int_equal(selkie_node_send_query(node_of(0), &query, &number), 0);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(replies[SELKIE_REPLY_ANSWER], 2);
}

static const char reason_line[] = "mailer:none: TTL expired\n";

static size_t write_reason(void *line, char *text, size_t capacity) {
    return (size_t)snprintf(text, capacity, "%s", (const char *)line);
}

static void expect_reason(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER && reply->answer_size > 0) {
        replies[reply->kind]++;
        assert_int_equal(reply->answer_size, strlen(reason_line));
        assert_memory_equal(reply->answer, reason_line, reply->answer_size);
    }
}

/* tests/agent/test_checks.py covers the labels that an agent chooses. */
/* Rules: P32.44 */
NETWORK_TEST(an_agent_explains_instances_that_are_not_in_its_member_data) {
    form(2, 7);
    selkie_node_set_explainer(node_of(1), write_reason, (void *)reason_line);
    network.on_reply = expect_reason;
    memset(replies, 0, sizeof replies);
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "selkie:services"};
    assert_int_equal(selkie_node_send_query(node_of(0), &query, &number), 0);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(replies[SELKIE_REPLY_ANSWER], 1);
}

/* If the receipt of a datagram is lost, the answer arrives a second time. */
/* Rules: P32.28, P32.32 */
NETWORK_TEST(an_answer_that_arrives_in_the_channel_and_as_a_datagram_counts_once) {
    unsigned char datagram[SELKIE_CLUSTER_PREFIX + sizeof answer_sample - 1];
    form(4, 9);
    network_crash(&network, 3); /* so the query stays open */
    ask(NULL, NULL);
    memcpy(datagram, node_of(0)->cluster, SELKIE_CLUSTER_PREFIX);
    memcpy(datagram + SELKIE_CLUSTER_PREFIX, answer_sample, sizeof answer_sample - 1);
    struct selkie_writer query_id = {datagram + SELKIE_CLUSTER_PREFIX + 2, sizeof number, false};
    selkie_put_u64(&query_id, number);
    selkie_node_receive(node_of(0), &network.members[1].address, datagram, sizeof datagram);
    assert_int_equal(replies[SELKIE_REPLY_ANSWER], 1);
    network_run(&network, SELKIE_S(6));
    check(1, 2, 1);
}

static const char *given; /* NULL: no answer */
static unsigned same;

static void give_text(struct member *member, const struct selkie_node_incoming_query *question) {
    size_t size = given != NULL ? strlen(given) : 0;
    assert_int_equal(selkie_node_answer(member->node, question->query, given, size), 0);
}

static void compare_text(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER && given != NULL) {
        same += reply->answer_size == strlen(given) && memcmp(reply->answer, given, reply->answer_size) == 0;
    } else if (reply->kind == SELKIE_REPLY_NONE && given == NULL) {
        same += reply->answer_size == 0;
    }
}

NETWORK_TEST(short_answers_arrive_as_they_are) {
    static const char *const texts[] = {NULL, "", "y", "yes", "four", "fives"};
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, 3, 11);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_question = give_text;
    network.on_reply = compare_text;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    for (unsigned i = 0; i < sizeof texts / sizeof *texts; i++) {
        const struct selkie_node_query query = {.struct_size = sizeof query, .name = "short"};
        given = texts[i];
        same = 0;
        assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(same, 3);
    }
}
