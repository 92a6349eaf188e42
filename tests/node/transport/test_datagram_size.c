/* Nodes with different values of max_datagram_size in one cluster. The network checks the size of every datagram. */
#include "node/fixture.h"

#include "node/earlier.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS = 6, EVENTS = 500, DEAF = MEMBERS - 1 };

static void form(bool is_encrypted) {
    static const uint32_t limits[] = {1400, 500, 0};
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, MEMBERS, 1);
    network.options.keys = key;
    network.options.key_count = is_encrypted ? 1 : 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        network.options.max_datagram_size = limits[i % 2 == 1 ? 1 : i == 0 ? 0 : 2];
        network_start(&network, i, "10.0.0.1");
    }
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(3));
}

static bool drop_for_the_deaf(struct network *of, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->to, &of->members[DEAF].address);
}

/* Rules: P31.1 */
NETWORK_TEST(a_member_with_small_datagrams_asks_for_many_events) {
    for (unsigned is_encrypted = 0; is_encrypted < 2; is_encrypted++) {
        form(is_encrypted);
        network.on_datagram = drop_for_the_deaf;
        for (unsigned i = 0; i < EVENTS; i++) {
            assert_int_equal(selkie_node_send_event(network.members[0].node, "event", &i, sizeof i), 0);
        }
        network_run(&network, SELKIE_S(3));
        assert_int_equal(network.members[DEAF].events, 0);
        network.on_datagram = NULL;
        network_run(&network, SELKIE_S(20));
        for (unsigned i = 0; i < MEMBERS; i++) {
            assert_int_equal(network.members[i].events, EVENTS);
        }
        network_free(&network);
    }
}

/* Rules: P31.1 */
NETWORK_TEST(a_member_receives_larger_datagrams_than_it_sends) {
    static const char payload[1000];
    form(true);
    assert_int_equal(selkie_node_send_event(network.members[1].node, "e", payload, sizeof payload),
                     SELKIE_NODE_E_EVENT_TOO_LARGE);
    assert_int_equal(selkie_node_send_event(network.members[0].node, "e", payload, sizeof payload), 0);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network.members[1].events, 1);
}

static size_t whole_size; /* of the longest answer that a member with small datagrams may give */
static unsigned whole, cut;

static bool is_small(const struct selkie_inet *address) {
    return (address->ip[15] - 1) % 2 == 1;
}

static void answer_at_length(struct member *member, const struct selkie_node_incoming_query *question) {
    char text[1025];
    size_t size = 1024;
    memset(text, 'x', sizeof text);
    if (!is_small(&member->address)) {
        assert_int_equal(selkie_node_answer_truncated(member->node, question->query, text, 1025), 0);
        return;
    }
    while (selkie_node_answer(member->node, question->query, text, size) == SELKIE_NODE_E_EVENT_TOO_LARGE) {
        size--;
    }
    whole_size = size;
}

static void note_reply(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        whole += !reply->is_truncated;
        cut += reply->is_truncated;
        assert_int_equal(reply->answer_size, is_small(&reply->member) ? whole_size : reply->is_truncated ? 1024 : 1025);
    }
}

/* For an asker whose data has no flags. */
NETWORK_TEST(an_answer_is_as_long_as_a_datagram_allows) {
    for (unsigned i = 0; i < 4; i++) {
        const struct selkie_node_query query = {.struct_size = sizeof query, .name = "who"};
        bool is_earlier = i >= 2;
        uint64_t number;
        form(i % 2 == 1);
        if (is_earlier) {
            earlier_takes_no_long_answers(network.members[0].node);
            network_run(&network, SELKIE_S(2));
        }
        whole = cut = 0;
        network.on_question = answer_at_length;
        network.on_reply = note_reply;
        assert_int_equal(selkie_node_send_query(network.members[0].node, &query, &number), 0);
        network_run(&network, SELKIE_S(6));
        assert_in_range(whole_size, is_earlier ? 390 : 1024, is_earlier ? 500 : 1024);
        assert_int_equal(cut, is_earlier ? 2 : 0); /* of the members 2 and 4 */
        assert_int_equal(whole, MEMBERS - cut);
        network_free(&network);
    }
}
