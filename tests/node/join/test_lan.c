/* LAN discovery, with the seed `lan`. */
#include "node/fixture.h"

#include <string.h>

#include "selkie/services.h"

#include "common/test.h"
#include "selkie/private/host.h"

enum { QUESTION = 3 }; /* the first byte of a discovery request */

static const unsigned char keys[2][SELKIE_KEY_SIZE] = {{1, 2, 3}, {4, 5, 6}};

static void begin(unsigned count, uint64_t seed) {
    network_init(&network, count, seed);
    network.options.keys = keys[0];
    network.options.key_count = 1;
}

static void start(unsigned first, unsigned end, const char *seeds) {
    for (unsigned i = first; i < end; i++) {
        network_start(&network, i, seeds);
    }
}

static unsigned active(unsigned member) {
    return selkie_active_count(selkie_node_engine(network.members[member].node));
}

/* ---- Joining ---- */

/* Rules: P31.30 */
NETWORK_TEST(a_newcomer_finds_the_cluster) {
    begin(20, 1);
    start(0, 19, "lan");
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
    network_run(&network, SELKIE_S(60));
    network_start(&network, 19, "lan");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
}

/* No node knows another. They must not form several clusters. */
static void start_at_once(unsigned count, uint64_t seed, unsigned loss_percent) {
    begin(count, seed);
    network.loss_percent = loss_percent;
    network_start_all(&network, "lan");
    uint64_t took_us = network_until_agreed(&network, SELKIE_S(30)), sent = 0;
    for (unsigned i = 0; i < count; i++) {
        sent += network.members[i].sent;
    }
    if (seed == 1) {
        print_message("%u nodes start at once, %u%% of packets are lost: %u ms, %u packets from each\n", count,
                      loss_percent, (unsigned)(took_us / 1000), (unsigned)(sent / count));
    }
    assert_true(took_us <= SELKIE_S(30));
    network_free(&network);
}

NETWORK_TEST(nodes_that_start_at_once_form_one_cluster) {
    for (uint64_t seed = 1; seed <= 5; seed++) {
        start_at_once(2, seed, 0);
        start_at_once(5, seed, 0);
        start_at_once(10, seed, 10);
    }
    start_at_once(100, 1, 0);
}

/* Each half knows others, and no seed names the other half. */
NETWORK_TEST(clusters_merge_when_their_networks_are_connected) {
    begin(10, 1);
    network.partition = 5;
    start(0, 10, "lan");
    network_run(&network, SELKIE_S(10));
    assert_int_equal(active(0), 4);
    assert_int_equal(active(9), 4);
    network.partition = 0;
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
}

/* The last members have addresses 10.0.1.x, and only they receive the requests on that network. */
enum { NEIGHBOURS = 120, NEWCOMER = 122 };

static bool is_heard(struct network *with, struct datagram *datagram) {
    (void)with;
    return datagram->bytes[0] != QUESTION || datagram->to.ip[14] == 1;
}

/* Rules: P31.31 */
NETWORK_TEST(a_newcomer_finds_the_few_members_on_its_network) {
    begin(NEWCOMER + 1, 1);
    for (unsigned i = NEIGHBOURS; i <= NEWCOMER; i++) {
        network.members[i].address.ip[14] = 1;
    }
    start(0, 1, NULL);
    start(1, NEWCOMER, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
    for (unsigned i = NEIGHBOURS; i < NEWCOMER; i++) { /* from now on, they also answer */
        assert_int_equal(selkie_node_join(network.members[i].node, "lan"), 0);
    }
    network.on_datagram = is_heard;
    network_start(&network, NEWCOMER, "lan");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
}

/* ---- When nodes ask, and who answers ---- */

/* Rules: P31.33 */
NETWORK_TEST(a_node_asks_often_while_alone_and_rarely_afterwards) {
    static const unsigned pauses_s[] = {3, 12, 48, 192, 300, 300};
    begin(2, 1);
    start(0, 1, "lan");
    network_run(&network, SELKIE_S(100));
    network.searches = 0;
    network_run(&network, SELKIE_S(90));
    assert_in_range(network.searches, 10, 18);
    start(1, 2, "10.0.0.1");
    network_run(&network, SELKIE_S(1));
    assert_int_equal(selkie_node_join(network.members[0].node, "lan"), 0);
    network.searches = 0;
    for (unsigned i = 0; i < sizeof pauses_s / sizeof *pauses_s; i++) {
        network_run(&network, SELKIE_S(pauses_s[i]) - SELKIE_MS(100));
        assert_int_equal(network.searches, i);
        network_run(&network, SELKIE_MS(100));
        assert_int_equal(network.searches, i + 1);
    }
}

static uint64_t greetings_sent(void) {
    uint64_t sum = 0;
    for (unsigned i = 0; i < network.count; i++) {
        struct selkie_node_stats stats;
        selkie_node_get_stats(network.members[i].node, &stats);
        sum += stats.greetings_sent;
    }
    return sum;
}

/* Rules: P31.32 */
NETWORK_TEST(members_do_not_answer_each_other) {
    begin(3, 1);
    start(0, 3, "lan");
    network_run(&network, SELKIE_S(30));
    uint64_t greetings = greetings_sent();
    network.searches = 0;
    network_run(&network, SELKIE_S(600));
    assert_true(network.searches > 0);
    assert_int_equal(greetings_sent(), greetings);
}

/* Rules: P31.33 */
NETWORK_TEST(members_that_all_probe_their_seeds_search_once_a_second_together) {
    begin(10, 1);
    start(0, 10, "lan");
    network_run(&network, SELKIE_S(70)); /* the next regular search is at 255 s */
    network.searches = 0;
    for (unsigned second = 0; second < 100; second++) {
        for (unsigned i = 0; i < 10; i++) {
            selkie_node_probe_seeds(network.members[i].node);
        }
        network_run(&network, SELKIE_S(1));
    }
    assert_in_range(network.searches, 70, 130);
}

static void free_node(struct member *member, enum selkie_node_change change) {
    (void)change;
    selkie_node_free(member->node);
    member->node = NULL;
}

NETWORK_TEST(a_node_that_is_freed_while_it_resolves_a_name_searches_no_more) {
    begin(2, 1);
    network.names[0] = (struct name){.name = "seed", .addresses = {network.members[1].address}, .count = 1};
    start(0, 1, "seed, lan");
    network.on_change = free_node;
    network.now += SELKIE_S(10); /* the name is due again */
    const unsigned searches = network.searches;
    selkie_node_probe_seeds(network.members[0].node);
    assert_null(network.members[0].node);
    network_start(&network, 0, "seed, lan");
    assert_null(network.members[0].node);
    assert_int_equal(network.searches, searches);
}

/* ---- Others on the network ---- */

/* Rules: P31.29 */
NETWORK_TEST(clusters_with_other_keys_ignore_each_other) {
    begin(6, 1);
    start(0, 3, "lan");
    network.options.keys = keys[1];
    start(3, 6, "lan");
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(active(i), 2);
        assert_int_equal(network_logged(&network, i, "ignored"), 0);
    }
}

/* Rules: P31.29 */
NETWORK_TEST(without_a_key_lan_is_refused) {
    network_init(&network, 1, 1);
    assert_int_equal(network_try(&network, 0, "lan"), SELKIE_NODE_E_NO_KEY);
}

/* Rules: P31.29 */
NETWORK_TEST(nodes_without_this_seed_neither_ask_nor_answer) {
    begin(3, 1);
    start(0, 2, "10.0.0.1");
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network.searches, 0);
    network_start(&network, 2, "lan");
    network_run(&network, SELKIE_S(30));
    assert_true(network.searches > 5);
    assert_int_equal(active(2), 0);
    assert_int_equal(network_logged(&network, 2, "no answer from the seed: lan"), 1);
}

/* ---- Recorded packets ---- */

enum { VICTIM = 11 }; /* addresses that begin like this belong to nobody */

static struct datagram recorded;
static uint8_t recorded_kind; /* the first byte of what is to be recorded, or 0 */
static uint64_t bytes_to_victims, packets_to_victims;

static bool record(struct network *with, struct datagram *datagram) {
    (void)with;
    if (datagram->to.ip[12] == VICTIM) {
        bytes_to_victims += datagram->size;
        packets_to_victims++;
        return false;
    }
    if (datagram->bytes[0] == recorded_kind && datagram->from.ip[12] != VICTIM) {
        recorded = *datagram;
        recorded_kind = 0;
    }
    return true;
}

static struct selkie_inet victim(unsigned number) {
    struct selkie_inet address = network_address("11.0.0.0:7946");
    address.ip[14] = (uint8_t)(number >> 8);
    address.ip[15] = (uint8_t)number;
    return address;
}

/* The request is replayed with spoofed source addresses. */
/* Rules: P31.31 */
NETWORK_TEST(a_replayed_request_is_not_amplified) {
    begin(100, 1);
    network.on_datagram = record;
    recorded_kind = QUESTION;
    start(0, 100, "lan");
    assert_true(network_until_agreed(&network, SELKIE_S(30)) <= SELKIE_S(30));
    assert_int_equal(recorded_kind, 0);
    uint64_t answers = 0;
    for (unsigned i = 0; i < 50; i++) {
        struct selkie_inet from = victim(i);
        bytes_to_victims = packets_to_victims = 0;
        for (unsigned j = 0; j < 100; j++) {
            network_send(&network, &from, &network.members[j].address, recorded.bytes, recorded.size);
        }
        network_run(&network, SELKIE_S(2));
        assert_true(bytes_to_victims <= recorded.size);
        answers += packets_to_victims;
    }
    print_message("%.1f of 100 members answer a question\n", (double)answers / 50);
    assert_true(answers >= 50);
    assert_int_equal(active(0), 99);
}

/* The only reply of member 1 is captured, and replayed at once from other addresses. */
/* Rules: P31.30 */
NETWORK_TEST(a_replayed_reply_is_not_amplified) {
    begin(2, 1);
    start(0, 1, "lan");
    network_run(&network, SELKIE_S(30));
    network.on_datagram = record;
    recorded_kind = 1;
    network_start(&network, 1, "lan");
    while (recorded_kind != 0) {
        network_run(&network, SELKIE_MS(1));
    }
    bytes_to_victims = 0;
    for (unsigned i = 0; i < 10; i++) {
        struct selkie_inet from = victim(i);
        network_send(&network, &from, &recorded.to, recorded.bytes, recorded.size);
    }
    network_run(&network, SELKIE_S(30));
    assert_in_range(bytes_to_victims, 1, 10 * recorded.size);
    assert_int_equal(active(0), 1);
}
