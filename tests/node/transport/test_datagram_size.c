/* Nodes with different values of max_datagram_size in one cluster. The network checks the size of every datagram. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/queries/answers.h"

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

static struct selkie_inet stranger;
static unsigned sent_to_stranger;

static bool count_for_the_stranger(struct network *of, struct datagram *datagram) {
    (void)of;
    if (selkie_inet_same_address(&datagram->to, &stranger)) {
        sent_to_stranger++;
    }
    return true;
}

/* Answers queries of an unknown asker with each size, and returns the largest answer that was sent. */
static size_t find_largest_answer_to_a_stranger(unsigned member) {
    static const char text[ANSWER_DATAGRAM_MAX + 1];
    selkie_node *node = node_of(member);
    size_t largest = 0;
    for (size_t size = 1; size <= sizeof text; size++) {
        const uint64_t id = size;
        struct incoming_query *query = answers_add_query(node, id, &stranger, network.now + SELKIE_S(1));
        sent_to_stranger = 0;
        assert_int_equal(selkie_node_answer(node, id, text, size), 0);
        network_run(&network, 2 * network.delay_us);
        answers_remove_query(node, query);
        if (sent_to_stranger > 0) {
            largest++;
            assert_int_equal(size, largest); /* so all smaller answers were sent too */
        }
    }
    return largest;
}

/* Rules: P32.32 */
NETWORK_TEST(an_unknown_asker_gets_only_an_answer_that_fits_into_a_datagram) {
    stranger = network_address("10.0.0.99:7946");
    for (unsigned is_encrypted = 0; is_encrypted < 2; is_encrypted++) {
        form(is_encrypted);
        network.on_datagram = count_for_the_stranger;
        assert_int_equal(find_largest_answer_to_a_stranger(0), ANSWER_DATAGRAM_MAX);
        assert_in_range(find_largest_answer_to_a_stranger(1), 390, 500); /* its datagrams have at most 500 bytes */
        network_free(&network);
    }
}
