/* Datagrams whose source address is not the sender's advertised one: behind NAT, and on multihomed machines. The
 * handshake verifies source addresses, and all traffic must still arrive. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS = 5, ELSEWHERE = 2 };

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

/* ---- The network ---- */

static unsigned port;     /* from which the packets of members come */
static bool all_have_two; /* addresses; else only one member has */

static struct selkie_inet second_address(unsigned member) {
    struct selkie_inet address = network_address("192.0.2.0:1");
    address.ip[15] = (uint8_t)member;
    selkie_inet_set_port(&address, (uint16_t)port);
    return address;
}

/* Members send from their second address, and receive at both. */
static bool translate(struct network *all, struct datagram *datagram) {
    struct selkie_inet from = datagram->from, to = datagram->to;
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct selkie_inet *first = &all->members[i].address, second = second_address(i);
        if (!all_have_two && i != ELSEWHERE) {
            continue;
        }
        if (selkie_inet_same_address(&from, first)) {
            datagram->from = second;
        }
        if (selkie_inet_same_address(&to, &second)) {
            datagram->to = *first;
        }
    }
    return true;
}

/* ---- What must work ---- */

static unsigned answers;

static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    assert_int_equal(selkie_node_answer(member->node, question->query, "up", 2), 0);
}

static void count_answer(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER;
}

static void begin(bool for_all) {
    all_have_two = for_all;
    port = 4000;
    network_init(&network, MEMBERS, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network.options.trusted_network = false;
    network.on_datagram = translate;
    network.on_question = answer;
    network.on_reply = count_answer;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(3)) <= SELKIE_S(3));
    network_run(&network, SELKIE_S(3));
}

static void must_answer_all(unsigned asker) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "uptime"};
    uint64_t id;
    answers = 0;
    assert_int_equal(selkie_node_send_query(network.members[asker].node, &query, &id), 0);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(answers, MEMBERS);
}

/* Repair finds the events that gossip did not bring to a member. */
static void must_compare_events(void) {
    for (unsigned from = 0; from <= ELSEWHERE; from += ELSEWHERE) {
        const struct member *receiver = &network.members[ELSEWHERE - from];
        unsigned before = receiver->events;
        uint64_t repaired = receiver->node->stats.events_repaired;
        network.partition = 1;
        assert_int_equal(selkie_node_send_event(network.members[from].node, "deploy", "", 0), 0);
        network_run(&network, SELKIE_S(2));
        network.partition = 0;
        network_run(&network, SELKIE_S(15)); /* each member compares with a random one every second */
        assert_int_equal(receiver->events, before + 1);
        assert_int_equal(receiver->node->stats.events_repaired, repaired + 1);
    }
}

static void must_work(void) {
    must_answer_all(0);
    must_answer_all(ELSEWHERE);
    must_compare_events();
    assert_int_equal(network_until_agreed(&network, 0), 0);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
}

NETWORK_TEST(a_member_behind_nat_takes_part_when_its_mapping_changes) {
    begin(false);
    must_work();
    port = 5000;
    must_work();
}

NETWORK_TEST(members_that_send_from_a_second_address_take_part) {
    begin(true);
    must_work();
}

/* ---- Members that advertise on two networks ---- */

enum { CROWD = 60, SECOND_BYTE = 13 }; /* so many that most have exchanged no packet of the engine yet */

/* Odd members advertise on another network than even ones. A datagram leaves from the sender's address on the network
 * of its destination, which is a second address if the sender advertises on the other one. */
static bool route_by_network(struct network *all, struct datagram *datagram) {
    (void)all;
    const bool is_to_second = datagram->to.ip[SECOND_BYTE] != 0;
    const bool advertise_on_same_network = datagram->from.ip[15] % 2 == datagram->to.ip[15] % 2;
    datagram->to.ip[SECOND_BYTE] = 0;
    datagram->from.ip[SECOND_BYTE] = advertise_on_same_network == is_to_second;
    return true;
}

static unsigned messages;

static void count_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
    messages++;
}

/* Rules: P31.22 */
NETWORK_TEST(members_on_two_networks_exchange_messages_without_delay) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .name = "hello"};
    network_init(&network, CROWD, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_datagram = route_by_network;
    network.on_message = count_message;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_run(&network, SELKIE_S(2)); /* for the member data */
    for (unsigned round = 0; round < 10; round++) {
        messages = 0;
        for (unsigned from = 0; from < CROWD; from++) {
            const struct selkie_inet *to = &network.members[CROWD - 1 - from].address; /* on the other network */
            assert_int_equal(selkie_node_send(node_of(from), to, &message), 0);
        }
        /* The first messages may need a handshake and a retransmission. */
        network_run(&network, round == 0 ? SELKIE_S(2) : SELKIE_MS(100));
        assert_int_equal(messages, CROWD);
    }
}
