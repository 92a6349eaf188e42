/* The time and traffic until all nodes know every member with its name and tags: at a start, and after changes. */
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static void write_role(char role[60], unsigned member) {
    snprintf(role, 60, "database %041u", member);
}

static void start_one(unsigned member) {
    char name[20], role[60];
    snprintf(name, sizeof name, "node%u", member);
    write_role(role, member);
    network.options.name = name;
    network_start(&network, member, "");
    assert_int_equal(selkie_node_set_tag(network.members[member].node, "role", role), 0);
    assert_int_equal(selkie_node_join(network.members[member].node, "10.0.0.1"), 0);
}

static bool knows(unsigned observer, unsigned member) {
    struct selkie_node_member found;
    char role[60];
    write_role(role, member);
    if (!selkie_node_find(network.members[observer].node, &network.members[member].address, &found)) {
        return false;
    }
    const char *known = selkie_node_tag(&found, "role");
    return known != NULL && strcmp(known, role) == 0;
}

static bool all_know_all(void) {
    for (unsigned observer = 0; observer < network.count; observer++) {
        for (unsigned member = 0; member < network.count; member++) {
            if (!knows(observer, member)) {
                return false;
            }
        }
    }
    return true;
}

struct start {
    uint64_t took_us; /* until all know all */
    uint64_t bytes;   /* sent in 10 s, by all together */
};

static void init_with_key(unsigned members, uint64_t seed) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    network_init(&network, members, seed);
    network.options.trusted_network = false;
    network.options.keys = key;
    network.options.key_count = 1;
}

/* All start at once and join the first one. */
static struct start start_all(unsigned members, unsigned loss_percent, uint64_t seed) {
    struct start start = {0, 0};
    init_with_key(members, seed);
    network.loss_percent = loss_percent;
    uint64_t begin = network.now;
    for (unsigned member = 0; member < members; member++) {
        start_one(member);
    }
    while (!all_know_all() && network.now - begin < SELKIE_S(10)) {
        network_run(&network, SELKIE_MS(50));
    }
    start.took_us = network.now - begin;
    network_run(&network, SELKIE_S(10) - start.took_us);
    for (unsigned member = 0; member < members; member++) {
        start.bytes += network.members[member].sent_bytes;
    }
    network_free(&network);
    return start;
}

/* Checks the mean of five starts. */
static void check_start(unsigned members, unsigned loss_percent, uint64_t most_us, uint64_t most_bytes) {
    enum { STARTS = 5 };
    struct start sum = {0, 0};
    for (uint64_t seed = 1; seed <= STARTS; seed++) {
        struct start start = start_all(members, loss_percent, seed);
        sum.took_us += start.took_us;
        sum.bytes += start.bytes;
    }
    print_message("%u nodes, %u %% loss: %u ms, %u KB in 10 s\n", members, loss_percent,
                  (unsigned)(sum.took_us / STARTS / 1000), (unsigned)(sum.bytes / STARTS / 1000));
    assert_in_range(sum.took_us / STARTS, 1, most_us);
    assert_in_range(sum.bytes / STARTS, 1, most_bytes);
}

TEST(a_hundred_nodes_learn_all_tags_quickly) {
    check_start(100, 0, SELKIE_MS(2400), 7500000);
}

TEST(lost_packets_delay_tags_little) {
    check_start(50, 5, SELKIE_MS(2400), 2500000);
}

/* The time of a start is part of a member's identity, so each seed has other rings. */
static void start_one_by_one(unsigned members, uint64_t seed) {
    network.delay_us = 200; /* up to twice that, so packets overtake each other */
    for (unsigned member = 0; member < members; member++) {
        network_run(&network, SELKIE_MS(20 + seed));
        network_date(&network, member);
        start_one(member);
    }
    network_run(&network, SELKIE_S(20));
}

/* One address stays free. */
static void form_one_by_one(unsigned members, uint64_t seed) {
    init_with_key(members + 1, seed);
    start_one_by_one(members, seed);
}

/* Rules: P17.7, P18.18 */
TEST(a_join_costs_one_short_wait_and_round_trips) {
    enum { MEMBERS = 10, JOINS = 30 };
    for (uint64_t seed = 1; seed <= JOINS; seed++) {
        form_one_by_one(MEMBERS, seed);
        start_one(MEMBERS);
        network_run(&network, SELKIE_MS(35));
        for (unsigned member = 0; member < MEMBERS; member++) {
            assert_true(knows(MEMBERS, member));
        }
        network_free(&network);
    }
}

/* Both members have just become Connected, so either can be the first to send its repair request.
 * Rules: P17.7, P18.18 */
TEST(the_second_member_waits_for_no_gossip_round) {
    enum { JOINS = 30 };
    for (uint64_t seed = 1; seed <= JOINS; seed++) {
        form_one_by_one(1, seed);
        start_one(1);
        network_run(&network, SELKIE_MS(35));
        assert_true(knows(1, 0));
        network_free(&network);
    }
}

/* ---- Newcomers that are each other's seeds ---- */

enum { RUNNING = 6, NEWCOMERS_MAX = 6 };
static unsigned joined_newcomers;
static unsigned early_newcomers; /* of these: had not met all running members when they joined */
static uint64_t zone_delay_us;

static bool knows_running_members(unsigned newcomer) {
    for (unsigned member = 0; member < RUNNING; member++) {
        if (!knows(newcomer, member)) {
            return false;
        }
    }
    return true;
}

static void count_join(void *ctx, enum selkie_node_state state) {
    const struct member *newcomer = ctx;
    if (state != SELKIE_NODE_STATE_JOINED) {
        return;
    }
    joined_newcomers++;
    if (!knows_running_members(member_number(&newcomer->address))) {
        early_newcomers++;
    }
}

static void watch_state(struct member *member, struct selkie_host *host) {
    (void)member;
    host->state_changed = count_join;
}

/* The running members are in another zone, so the newcomers answer each other first. */
static bool delay_between_zones(struct network *where, struct datagram *datagram) {
    const bool is_from_running = member_number(&datagram->from) < RUNNING;
    const bool is_to_running = member_number(&datagram->to) < RUNNING;
    (void)where;
    if (is_from_running != is_to_running) {
        datagram->at += zone_delay_us;
    }
    return true;
}

/* Returns how many of the newcomers have joined before they knew the running members. */
static unsigned start_newcomers(unsigned count, uint64_t round_trip_us, uint64_t seed) {
    static const char seeds[] = "10.0.0.1,10.0.0.7,10.0.0.8,10.0.0.9,10.0.0.10,10.0.0.11,10.0.0.12";
    init_with_key(RUNNING + NEWCOMERS_MAX, seed);
    start_one_by_one(RUNNING, seed);
    zone_delay_us = round_trip_us / 2;
    network.on_datagram = delay_between_zones;
    network.on_host = watch_state;
    network.options.name = NULL;
    joined_newcomers = 0;
    early_newcomers = 0;
    for (unsigned member = RUNNING; member < RUNNING + count; member++) {
        network_start(&network, member, seeds);
        network_run(&network, 500);
    }
    network_run(&network, SELKIE_S(4)); /* beyond the join timeout */
    assert_int_equal(joined_newcomers, count);
    network_free(&network);
    return early_newcomers;
}

/* Programs rely on this: their first message to all goes to the members that they know when they have joined.
 * Rules: P17.7, P37.2 */
TEST(newcomers_that_start_together_know_the_running_cluster_when_they_have_joined) {
    enum { STARTS = 50 };
    for (unsigned seed = 1; seed <= STARTS; seed++) {
        assert_int_equal(start_newcomers(2 + seed % (NEWCOMERS_MAX - 1), SELKIE_MS(2), seed), 0);
    }
}

/* Nothing guarantees this, but programs must not miss a distant cluster more often than with earlier releases.
 * Rules: P18.18 */
TEST(most_of_three_newcomers_wait_for_a_distant_cluster) {
    enum { STARTS = 50, NEWCOMERS = 3 };
    unsigned early = 0;
    for (unsigned seed = 1; seed <= STARTS; seed++) {
        early += start_newcomers(NEWCOMERS, SELKIE_MS(20), seed);
    }
    print_message("%u of %u newcomers joined before they knew the cluster\n", early, STARTS * NEWCOMERS);
    assert_in_range(early, 0, STARTS * NEWCOMERS / 3);
}

/* ---- Restarts ---- */

static bool is_starting_seen;

static void watch_health(struct member *member, enum selkie_node_change change) {
    const char *health = selkie_node_tag(&member->last, "health");
    (void)change;
    if (!member->last.is_self && health != NULL && strcmp(health, "starting") == 0) {
        is_starting_seen = true;
    }
}

/* Restarts a member like an agent, whose first health check ends after the join, but before the first gossip round. */
static void restart_with_health_check(unsigned member) {
    network_crash(&network, member);
    network_date(&network, member);
    network.members[member].snapshot_size = 0;
    start_one(member);
    assert_int_equal(selkie_node_set_tag(node_of(member), "health", "starting"), 0);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(selkie_node_set_tag(node_of(member), "health", "passing"), 0);
}

/* The data of these members takes several packets, so the restarted member requests it in parts. A digest that happens
 * to arrive meanwhile can still reveal its first data.
 * Rules: P18.12, P18.23 */
NETWORK_TEST(the_first_data_of_a_restarted_member_usually_waits_for_its_gossip_round) {
    enum { MEMBERS = 30, RESTARTS = 20 };
    unsigned seen = 0;
    form_one_by_one(MEMBERS, 1);
    network.on_change = watch_health;
    for (unsigned member = 1; member <= RESTARTS; member++) {
        is_starting_seen = false;
        restart_with_health_check(member);
        network_run(&network, SELKIE_S(15));
        if (is_starting_seen) {
            seen++;
        }
    }
    assert_in_range(seen, 0, RESTARTS / 4);
}

/* ---- Traffic ---- */

static uint64_t count_packets(void) {
    uint64_t packets = 0;
    for (unsigned member = 0; member < network.count; member++) {
        packets += network.members[member].sent;
    }
    return packets;
}

/* A member of memberlist sends 16 packets per second in such a cluster. */
/* Rules: P18.14, P21.2 */
NETWORK_TEST(four_changes_per_second_cost_each_member_at_most_16_packets) {
    enum { MEMBERS = 50, SECONDS = 30 };
    form_one_by_one(MEMBERS, 1);
    const uint64_t before = count_packets();
    for (unsigned change = 0; change < 4 * SECONDS; change++) {
        char role[60];
        write_role(role, MEMBERS + change);
        assert_int_equal(selkie_node_set_tag(node_of(change % MEMBERS), "role", role), 0);
        network_run(&network, SELKIE_MS(250));
    }
    assert_in_range(count_packets() - before, 8 * MEMBERS * SECONDS, 16 * MEMBERS * SECONDS);
}
