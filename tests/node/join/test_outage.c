/* A network outage of one host: it returns, perhaps at another address, and soon sees all other members alive. */
#include "node/fixture.h"

#include "common/test.h"

enum { MEMBERS = 10 };

static bool sees_all_alive(unsigned member) {
    for (unsigned other = 0; other < network.count; other++) {
        if (network_status(&network, member, other) != SELKIE_MEMBER_ALIVE) {
            return false;
        }
    }
    return true;
}

static void move_to(unsigned number, const char *text) {
    struct member *member = &network.members[number];
    struct selkie_inet address = network_address(text);
    assert_int_equal(selkie_node_move(member->node, &address), 0);
    member->address = address;
}

/* Cuts a member off. It may return at another address. `mute_us`: how long the switch then takes to forward packets. */
static void expect_recovery(uint64_t outage_us, bool moves, uint64_t mute_us, uint64_t seed) {
    network_init(&network, MEMBERS, seed);
    network_start_all(&network, "10.0.0.1,10.0.0.2,10.0.0.3");
    network_run(&network, SELKIE_S(10));
    network.partition = 1;
    network_run(&network, outage_us);
    if (moves) {
        move_to(0, "10.0.0.77:7946");
    }
    network_run(&network, mute_us);
    network.partition = 0;
    uint64_t begin = network.now;
    while (!sees_all_alive(0)) {
        if (network.now - begin >= SELKIE_S(10)) {
            fail_msg("seed %u: others are not alive 10 s after %u s", (unsigned)seed, (unsigned)(outage_us / 1000000));
        }
        network_run(&network, SELKIE_MS(100));
    }
    network_free(&network);
}

TEST(a_returned_host_sees_all_others_alive_within_10_seconds) {
    static const unsigned outages[] = {3, 15, 60, 300};
    for (uint64_t seed = 0; seed < 5; seed++) {
        for (unsigned i = 0; i < sizeof outages / sizeof *outages; i++) {
            expect_recovery(SELKIE_S(outages[i]), false, 0, seed);
            expect_recovery(SELKIE_S(outages[i]), true, 0, seed);
            expect_recovery(SELKIE_S(outages[i]), true, SELKIE_S(15), seed);
        }
    }
}
