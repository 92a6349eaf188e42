/* selkie_node_ping. */
#include "node/fixture.h"

#include "common/test.h"

static int ping(unsigned member, unsigned other) {
    return selkie_node_ping(network.members[member].node, &network.members[other].address);
}

NETWORK_TEST(a_ping_measures_the_round_trip_time) {
    static const unsigned char keys[SELKIE_KEY_SIZE] = {1, 2, 3};
    for (unsigned encrypted = 0; encrypted < 2; encrypted++) {
        network_init(&network, 3, 1);
        network.options.keys = keys;
        network.options.key_count = encrypted;
        network.delay_us = SELKIE_MS(20);
        network_start_all(&network, "10.0.0.1");
        network_run(&network, SELKIE_S(5));
        const struct member *member = &network.members[0];
        assert_int_equal(member->answers, 0);
        assert_int_equal(ping(0, 2), 0);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(member->answers, 1);
        assert_true(selkie_inet_same_address(&member->answer, &network.members[2].address));
        assert_in_range(member->answer_took_us, SELKIE_MS(40), SELKIE_MS(80));
        network_free(&network);
    }
}

NETWORK_TEST(a_member_that_does_not_run_does_not_answer) {
    struct selkie_inet nowhere = {.port = {0}};
    network_init(&network, 2, 2);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    network_crash(&network, 1);
    assert_int_equal(ping(0, 1), 0);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network.members[0].answers, 0);
    assert_int_equal(selkie_node_ping(network.members[0].node, &nowhere), SELKIE_NODE_E_INVALID);
}

static bool make_token_up(struct network *where, struct datagram *datagram) {
    (void)where;
    enum { KIND = 5, TOKEN = 7, ME = 33 }; /* after the cluster's prefix */
    if (datagram->size > TOKEN + 8 && datagram->bytes[KIND] == ME) {
        datagram->bytes[TOKEN + 7] ^= 1;
    }
    return true;
}

NETWORK_TEST(an_answer_without_a_request_is_ignored) {
    network_init(&network, 2, 3);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    network.on_datagram = make_token_up;
    assert_int_equal(ping(0, 1), 0);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network.members[0].answers, 0);
}
