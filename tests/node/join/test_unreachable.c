/* The host reports ICMP errors for datagrams. */
#include "node/fixture.h"

#include "common/test.h"

static void begin(unsigned members) {
    network_init(&network, members, 1);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
}

NETWORK_TEST(a_member_whose_machine_refuses_packets_is_suspect) {
    begin(5);
    network_crash(&network, 3);
    selkie_node_unreachable(network.members[0].node, &network.members[3].address);
    assert_int_equal(network_status(&network, 0, 3), SELKIE_MEMBER_SUSPECT);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_SUSPECTED], 1);
}

/* Even if there is no third member to probe it indirectly. */
NETWORK_TEST(a_live_member_refutes_forged_refusals) {
    for (unsigned members = 2; members <= 8; members += 3) {
        begin(members);
        for (unsigned i = 0; i < 300; i++) {
            selkie_node_unreachable(network.members[0].node, &network.members[1].address);
            network_run(&network, SELKIE_MS(100));
        }
        network_run(&network, SELKIE_S(10));
        assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
        for (unsigned member = 0; member < members; member++) {
            assert_int_equal(network.members[member].changes[SELKIE_NODE_FAILED], 0);
        }
        network_free(&network);
    }
}

NETWORK_TEST(a_refusal_by_a_stranger_or_by_itself_changes_nothing) {
    begin(2);
    struct selkie_inet stranger = network_address("10.9.9.9:7946");
    selkie_node_unreachable(network.members[0].node, &stranger);
    selkie_node_unreachable(network.members[0].node, &network.members[0].address);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_SUSPECTED], 0);
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
}
