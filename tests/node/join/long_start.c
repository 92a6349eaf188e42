/* Many nodes start together: the time and traffic until all know every member with its name and tags. */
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

/* All start at once and join the first one, with a key. */
static struct start start_all(unsigned members, unsigned loss_percent, uint64_t seed) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    struct start start = {0, 0};
    network_init(&network, members, seed);
    network.loss_percent = loss_percent;
    network.options.trusted_network = false;
    network.options.keys = key;
    network.options.key_count = 1;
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
