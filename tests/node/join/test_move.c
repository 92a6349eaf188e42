/* Going on at another address. */
#include "node/fixture.h"

#include "common/test.h"
#include "node/core/state.h"

enum { MEMBERS = 10, MOVED = 4 };

/* Moves the member to an address, in the node and in the network. Returns the node's result. */
static int move(const char *text, uint64_t generation) {
    struct member *member = &network.members[MOVED];
    struct selkie_inet address = network_address(text);
    selkie_inet_set_generation(&address, generation);
    int error = selkie_node_move(member->node, &address);
    if (error == 0) {
        member->address = address;
    }
    return error;
}

static enum selkie_member_status status_of(const char *text) {
    struct selkie_inet address = network_address(text);
    struct selkie_node_member found;
    assert_true(selkie_node_find(network.members[0].node, &address, &found));
    return found.status;
}

NETWORK_TEST(all_members_follow_a_move_without_reporting_a_failure) {
    for (uint64_t seed = 0; seed < 50; seed++) {
        network_init(&network, MEMBERS, seed);
        network_start_all(&network, "10.0.0.1");
        network_run(&network, SELKIE_S(5));
        assert_int_equal(selkie_node_set_tag(network.members[MOVED].node, "role", "web"), 0);
        assert_int_equal(move("10.0.0.77:7946", 1), 0);
        assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
        assert_int_equal(status_of("10.0.0.5:7946"), SELKIE_MEMBER_LEFT);
        network_run(&network, SELKIE_S(2));
        assert_int_equal(move("10.0.0.5:7946", 1), 0); /* and back */
        assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
        assert_int_equal(status_of("10.0.0.77:7946"), SELKIE_MEMBER_LEFT);
        network_run(&network, SELKIE_S(30));
        for (unsigned i = 0; i < MEMBERS; i++) {
            struct selkie_node_member found;
            assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
            assert_true(selkie_node_find(network.members[i].node, &network.members[MOVED].address, &found));
            assert_string_equal(selkie_node_tag(&found, "role"), "web");
        }
        network_free(&network);
    }
}

/* The seed cannot help, because it has left. */
NETWORK_TEST(a_member_whose_move_is_lost_in_the_network_reconnects) {
    network_init(&network, 3, 12);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(1)), 0);
    network_run(&network, SELKIE_S(1));
    network_crash(&network, 0);
    network_run(&network, SELKIE_S(10));
    network.partition = 2;
    network.members[2].address = network_address("10.0.0.9:7946");
    assert_int_equal(selkie_node_move(network.members[2].node, &network.members[2].address), 0);
    network_run(&network, SELKIE_S(1));
    network.partition = 0;
    assert_true(network_until_agreed(&network, SELKIE_S(30)) <= SELKIE_S(30));
}

/* A new router: all members lose their addresses, and get new ones in turn. So nobody hears the old identities leave.
 * Rules: P31.59 */
NETWORK_TEST(no_former_address_fails_after_all_members_have_moved) {
    enum { MACHINES = 3 };
    for (uint64_t seed = 0; seed < 50; seed++) {
        struct selkie_inet former[MACHINES];
        network_init(&network, MACHINES, seed);
        network_start_all(&network, "10.0.0.1");
        network_run(&network, SELKIE_S(5));
        network.loss_percent = 100;
        network_run(&network, SELKIE_S(3));
        for (unsigned i = 0; i < MACHINES; i++) {
            struct member *member = &network.members[i];
            former[i] = member->address;
            member->address.ip[13] = 9;
            assert_int_equal(selkie_node_move(member->node, &member->address), 0);
            network_run(&network, SELKIE_S(1));
        }
        network.loss_percent = 0;
        for (unsigned i = 0; i < MACHINES; i++) {
            assert_int_equal(selkie_node_join(node_of(i), "10.9.0.1"), 0);
        }
        network_run(&network, SELKIE_S(60));
        assert_true(network_until_agreed(&network, 0) == 0);
        for (unsigned i = 0; i < MACHINES; i++) {
            for (unsigned k = 0; k < MACHINES; k++) {
                struct selkie_node_member found;
                assert_false(selkie_node_find(node_of(i), &former[k], &found) && found.status != SELKIE_MEMBER_LEFT);
            }
        }
        network_free(&network);
    }
}

NETWORK_TEST(two_nodes_swap_their_addresses) {
    for (uint64_t seed = 0; seed < 50; seed++) {
        network_init(&network, MEMBERS, seed);
        network_start_all(&network, "10.0.0.1");
        network_run(&network, SELKIE_S(5));
        struct member *first = &network.members[MOVED], *second = first + 1;
        struct selkie_inet address = first->address;
        assert_int_equal(selkie_node_move(first->node, &second->address), 0);
        assert_int_equal(selkie_node_move(second->node, &address), 0);
        first->address = second->address;
        second->address = address;
        assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
        network_run(&network, SELKIE_S(60));
        assert_true(network_until_agreed(&network, 0) == 0);
        for (unsigned i = 0; i < MEMBERS; i++) {
            assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
            assert_int_equal(network_logged(&network, i, "our own address"), 0);
        }
        network_free(&network);
    }
}

/* Rules: P31.22 */
NETWORK_TEST(a_member_that_moves_starts_a_new_session) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, MEMBERS, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    const uint64_t session = node_of(MOVED)->sent.session; /* the others tie it to the old address */
    assert_int_equal(move("10.0.0.77:7946", 1), 0);
    assert_int_not_equal(node_of(MOVED)->sent.session, session);
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    network_run(&network, SELKIE_S(30));
    assert_int_equal(status_of("10.0.0.5:7946"), SELKIE_MEMBER_LEFT);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
}

/* Continues a virtual machine that was saved before it had an address, and gives this copy its own. */
static void resume_copy(unsigned number) {
    struct member *member = &network.members[number];
    const struct selkie_inet address = member->address;
    const uint64_t own_random = member->random;
    member->address = selkie_inet_placeholder(7946);
    member->random = 42; /* all copies have drawn the same numbers so far */
    network_start(&network, number, "10.0.0.1");
    member->random = own_random;
    member->address = address;
    assert_int_equal(selkie_node_move(member->node, &address), 0);
}

/* Rules: P31.22 */
NETWORK_TEST(two_copies_of_a_virtual_machine_join) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, 4, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network_start(&network, 0, "10.0.0.1");
    network_start(&network, 1, "10.0.0.1");
    resume_copy(2);
    network_run(&network, SELKIE_S(900)); /* in a shared session, the second copy's packets would now look replayed */
    resume_copy(3);
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
}

NETWORK_TEST(unusable_addresses_are_refused) {
    network_init(&network, MEMBERS, 1);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(move("224.0.0.1:7946", 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(move("10.0.0.77:7946", UINT64_C(1) << 48), SELKIE_NODE_E_INVALID);
    assert_int_equal(move("10.0.0.5:7946", 1), 0); /* where it is */
    assert_int_equal(selkie_node_leave(network.members[MOVED].node, SELKIE_S(5)), 0);
    assert_int_equal(move("10.0.0.77:7946", 1), SELKIE_NODE_E_LEAVING);
}

NETWORK_TEST(a_node_without_a_key_stays_on_its_machine) {
    network_init(&network, MEMBERS, 1);
    network.options.trusted_network = false;
    network.members[MOVED].address = network_address("127.0.0.1:7946");
    network_start(&network, MOVED, "");
    assert_int_equal(move("10.0.0.77:7946", 1), SELKIE_NODE_E_INSECURE);
    assert_int_equal(move("127.0.0.2:7946", 1), 0);
}

NETWORK_TEST(a_node_that_moved_off_loopback_sends_no_plaintext) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, MEMBERS, 1);
    network.options.trusted_network = false;
    network.options.keys = key;
    network.options.key_count = 1;
    network.members[MOVED].address = network_address("127.0.0.1:7946");
    network_start(&network, MOVED, "");
    selkie_node *node = network.members[MOVED].node;
    assert_int_equal(selkie_node_set_plaintext(node, SELKIE_PLAINTEXT_ACCEPT), 0);
    assert_int_equal(move("10.0.0.77:7946", 1), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_set_plaintext(node, SELKIE_PLAINTEXT_REFUSE), 0);
    assert_int_equal(move("10.0.0.77:7946", 1), 0);
    assert_int_equal(selkie_node_set_plaintext(node, SELKIE_PLAINTEXT_ACCEPT), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_set_plaintext(node, SELKIE_PLAINTEXT_SEND), SELKIE_NODE_E_INSECURE);
    assert_int_equal(move("127.0.0.1:7946", 1), 0);
    assert_int_equal(selkie_node_set_plaintext(node, SELKIE_PLAINTEXT_SEND), 0);
}

NETWORK_TEST(a_node_on_a_trusted_network_moves_without_a_key) {
    network_init(&network, MEMBERS, 1);
    network.members[MOVED].address = network_address("127.0.0.1:7946");
    network_start(&network, MOVED, "");
    assert_int_equal(move("10.0.0.77:7946", 1), 0);
    assert_int_equal(selkie_node_set_plaintext(network.members[MOVED].node, SELKIE_PLAINTEXT_SEND), 0);
}

NETWORK_TEST(a_node_without_an_address_waits_for_one) {
    network_init(&network, MEMBERS, 1);
    struct member *member = &network.members[MOVED];
    member->address = selkie_inet_placeholder(7946);
    network_start_all(&network, "10.0.0.1,seeds.example");
    network_run(&network, SELKIE_S(300));
    assert_int_equal(member->sent, 0);
    assert_int_equal(member->log_count, 0);
    assert_int_equal(move("10.0.0.77:7946", 1), 0);
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 0; i < MEMBERS; i++) { /* nobody was at the placeholder */
        struct selkie_cursor cursor = {0};
        struct selkie_node_member found;
        unsigned count = 0;
        while (selkie_node_next(network.members[i].node, &cursor, &found)) {
            assert_int_equal(found.status, SELKIE_MEMBER_ALIVE);
            count++;
        }
        assert_int_equal(count, MEMBERS);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_LEFT], 0);
    }
}
