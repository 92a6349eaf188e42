/* Seeds with many dead addresses. A datagram to such an address stays in the sender's socket for 3 s, until ARP gives
 * up. The default send buffer of Linux holds about 270 small datagrams, or 160 Hellos. */
#include "node/signers.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "node/transport/envelope.h"

enum { DEAD = 100, WAITING_MAX = 150, SENT_MAX = 20000 };

#define ARP_US SELKIE_S(3)

static struct {
    unsigned sender;
    uint64_t times[SENT_MAX]; /* of its datagrams to dead addresses */
    unsigned oldest, count, most_waiting;
    bool counts_only_joining;
} arp;

static bool count_waiting(struct network *where, struct datagram *datagram) {
    const unsigned to = datagram->to.ip[15] - 1u;
    const bool is_dead = datagram->to.ip[14] != 0 || where->members[to].node == NULL;
    const unsigned kind = datagram->bytes[SELKIE_CLUSTER_PREFIX];
    if (is_dead && member_number(&datagram->from) == arp.sender &&
        (!arp.counts_only_joining || kind == SELKIE_ANNOUNCE || kind == PAYLOAD_WHO)) {
        assert_true(arp.count < SENT_MAX);
        arp.times[arp.count++] = where->now;
        while (where->now - arp.times[arp.oldest] >= ARP_US) {
            arp.oldest++;
        }
        arp.most_waiting = arp.count - arp.oldest > arp.most_waiting ? arp.count - arp.oldest : arp.most_waiting;
    }
    return true;
}

static void watch(unsigned sender) {
    memset(&arp, 0, sizeof arp);
    arp.sender = sender;
    network.on_datagram = count_waiting;
}

static void expect_space_in_the_socket(void) {
    print_message("up to %u datagrams wait\n", arp.most_waiting);
    assert_in_range(arp.most_waiting, 1, WAITING_MAX);
}

/* The name "peers" gets so many dead addresses, and then that of member 0. */
static void name_dead_addresses(unsigned count, unsigned subnet) {
    char text[SELKIE_INET_TEXT_SIZE];
    network.names[0] = (struct name){.name = "peers", .count = count + 1};
    for (unsigned i = 0; i < count; i++) {
        snprintf(text, sizeof text, "10.0.%u.%u:7946", subnet + i / 250, 1 + i % 250);
        network.names[0].addresses[i] = network_address(text);
    }
    network.names[0].addresses[count] = network.members[0].address;
}

/* Rules: P31.54 */
NETWORK_TEST(dead_addresses_neither_fill_the_socket_nor_delay_the_join) {
    static const unsigned counts[] = {6, 7, 14, 29, 59, DEAD, 127};
    for (size_t i = 0; i < 2 * sizeof counts / sizeof *counts; i++) {
        i % 2 == 0 ? network_init(&network, 2, i) : signers_init(2, i, false);
        name_dead_addresses(counts[i / 2], 9);
        watch(1);
        network_start(&network, 0, "");
        network_start(&network, 1, "peers");
        assert_true(network_until_agreed(&network, SELKIE_MS(500)) <= SELKIE_MS(500));
        network_run(&network, SELKIE_S(60));
        expect_space_in_the_socket();
        fixture_free(state);
    }
}

static uint64_t count_silence_reports(unsigned member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(node_of(member), &stats);
    return stats.seeds_silent;
}

static void init_with_large_certificate(void) {
    char rights[400] = "owner";
    for (unsigned i = 0; i < 14; i++) {
        snprintf(rights + strlen(rights), sizeof rights - strlen(rights), ",service:some-long-name-%u", i);
    }
    signers_init(2, 1, false);
    signers_issue(1, 0, rights);
}

/* Rules: P31.72 */
NETWORK_TEST(the_only_member_of_a_long_list_is_found_within_15_seconds) {
    for (unsigned seed = 0; seed < 12; seed++) {
        seed % 2 == 0 ? network_init(&network, 2, seed) : signers_init(2, seed, false);
        name_dead_addresses(500, 9);
        watch(1);
        network_start(&network, 0, "");
        network_start(&network, 1, "peers");
        assert_true(network_until_agreed(&network, SELKIE_S(14)) <= SELKIE_S(14));
        expect_space_in_the_socket();
        fixture_free(state);
    }
}

/* Rules: P31.72 */
NETWORK_TEST(long_lists_without_a_member_share_the_socket_and_are_logged) {
    network_init(&network, 2, 1);
    name_dead_addresses(500, 9);
    network.names[1] = network.names[0];
    network.names[1].name = "others";
    watch(1);
    network_start(&network, 1, "peers,others,10.0.8.1,10.0.8.2");
    network_run(&network, SELKIE_S(60));
    expect_space_in_the_socket();
    assert_int_equal(selkie_node_join(node_of(1), "peers"), 0);
    const uint64_t reports = count_silence_reports(1);
    network_run(&network, SELKIE_S(30));
    assert_true(count_silence_reports(1) > reports);
}

/* Rules: P31.72 */
NETWORK_TEST(a_long_list_takes_longer_if_the_certificate_is_large) {
    init_with_large_certificate();
    name_dead_addresses(500, 9);
    watch(1);
    network_start(&network, 0, "");
    network_start(&network, 1, "peers");
    assert_true(network_until_agreed(&network, SELKIE_S(45)) <= SELKIE_S(45));
    assert_in_range(arp.most_waiting, 1, 64);
}

/* Rules: P31.54 */
NETWORK_TEST(fewer_hellos_wait_if_the_certificate_is_large) {
    init_with_large_certificate();
    name_dead_addresses(DEAD, 9);
    watch(1);
    network_start(&network, 0, "");
    network_start(&network, 1, "peers");
    assert_true(network_until_agreed(&network, SELKIE_S(6)) <= SELKIE_S(6));
    network_run(&network, SELKIE_S(60));
    assert_in_range(arp.most_waiting, 1, 64);
}

/* Rules: P31.54 */
NETWORK_TEST(many_dead_seeds_share_the_rate) {
    char seeds[SELKIE_NODE_SEEDS_MAX * 12] = "";
    for (unsigned i = 1; i <= SELKIE_NODE_SEEDS_MAX; i++) {
        snprintf(seeds + strlen(seeds), sizeof seeds - strlen(seeds), "10.0.9.%u,", i);
    }
    network_init(&network, 1, 1);
    watch(0);
    network_start(&network, 0, seeds);
    network_run(&network, SELKIE_S(60));
    expect_space_in_the_socket();
}

/* Rules: P31.54 */
NETWORK_TEST(a_name_whose_addresses_keep_changing_does_not_fill_the_socket) {
    network_init(&network, 2, 1);
    name_dead_addresses(40, 9);
    watch(1);
    network_start(&network, 1, "peers");
    for (unsigned subnet = 10; subnet < 200; subnet++) {
        name_dead_addresses(40, subnet);
        network_run(&network, SELKIE_MS(100));
    }
    expect_space_in_the_socket();
}

/* Rules: P31.54 */
NETWORK_TEST(dead_addresses_do_not_delay_another_seed_that_starts_late) {
    network_init(&network, 3, 1);
    name_dead_addresses(DEAD, 9);
    network_start(&network, 1, "peers,10.0.0.3");
    network_run(&network, SELKIE_MS(500));
    network_start(&network, 2, "");
    assert_true(network_until_agreed(&network, SELKIE_MS(500)) <= SELKIE_MS(500));
}

/* The members never knew each other, so only the seed can unite them. */
NETWORK_TEST(a_partition_heals_through_a_seed_among_dead_addresses) {
    for (unsigned cut_s = 1; cut_s < 100; cut_s += 7) {
        network_init(&network, 4, cut_s);
        name_dead_addresses(DEAD, 9);
        network.partition = 2;
        network_start_all(&network, "peers");
        network_run(&network, SELKIE_S(cut_s));
        network.partition = 0;
        assert_true(network_until_agreed(&network, SELKIE_S(9)) <= SELKIE_S(9));
        fixture_free(state);
    }
}

static void lose_seeds_that_have_answered(bool leave) {
    network_init(&network, DEAD + 1, 1);
    network.names[0] = (struct name){.name = "peers", .count = DEAD};
    for (unsigned i = 0; i < DEAD; i++) {
        network.names[0].addresses[i] = network.members[i].address;
        network_start(&network, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_S(3));
    network_start(&network, DEAD, "peers");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    watch(DEAD);
    arp.counts_only_joining = true;
    for (unsigned i = 1; i < DEAD; i++) {
        if (leave) {
            assert_int_equal(selkie_node_leave(node_of(i), SELKIE_S(1)), 0);
            network_run(&network, SELKIE_MS(20));
        }
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(300));
    expect_space_in_the_socket();
}

/* Rules: P31.54, P31.55 */
NETWORK_TEST(seeds_that_crash_or_leave_do_not_fill_the_socket) {
    lose_seeds_that_have_answered(false);
    fixture_free(state);
    lose_seeds_that_have_answered(true);
}
