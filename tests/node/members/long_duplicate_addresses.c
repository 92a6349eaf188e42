/* Two machines with one address, and restarts that must not be mistaken for them. */
#include "node/fixture.h"

#include "common/test.h"
#include "node/core/state.h"

enum { MEMBERS = 5, FIRST = 3, SECOND = 4 };

static const char warning[] = "two machines seem to have the address 10.0.0.4:7946";

static unsigned arp_caches[MEMBERS]; /* which of the two machines each member sends to */

static uint64_t conflicts_at(unsigned member) {
    struct selkie_node_stats stats = {.struct_size = sizeof stats};
    selkie_node_get_stats(node_of(member), &stats);
    return stats.address_conflicts;
}

/* The network knows the second machine by an address of its own, which no node sees. */
static bool share_address(struct network *where, struct datagram *datagram) {
    const unsigned sender = member_number(&datagram->from);
    if (sender == SECOND) {
        datagram->from = where->members[FIRST].address;
    } else if (member_number(&datagram->to) == FIRST && sender != FIRST) {
        datagram->to = where->members[arp_caches[sender]].address;
    }
    return true;
}

static void start(unsigned member, const char *name) {
    network.options.name = name;
    network_start(&network, member, "10.0.0.1");
}

static void form(uint64_t seed, bool has_key) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    static const char *const names[] = {"a", "b", "c", "first"};
    network_init(&network, MEMBERS, seed);
    network.is_deaf = true;
    network.options.keys = has_key ? key : NULL;
    network.options.key_count = has_key;
    for (unsigned member = 0; member <= FIRST; member++) {
        start(member, names[member]);
    }
    network_run(&network, SELKIE_S(5));
}

/* Each member's ARP cache changes to the other machine every so many seconds, one member after the other. */
static void run_with_a_duplicate(const char *name, unsigned arp_s) {
    const struct selkie_inet own = network.members[SECOND].address;
    network.members[SECOND].address = network.members[FIRST].address;
    network_date(&network, SECOND);
    network.options.name = name;
    network_start(&network, SECOND, "");
    network.members[SECOND].address = own;
    network.on_datagram = share_address;
    assert_int_equal(selkie_node_join(node_of(SECOND), "10.0.0.1"), 0);
    for (unsigned turn = 0; turn < 8 * FIRST; turn++) {
        for (unsigned member = 0; member < FIRST; member++) {
            arp_caches[member] = (turn + member) / FIRST % 2 == 0 ? SECOND : FIRST;
        }
        network_run(&network, SELKIE_S(arp_s) / FIRST);
    }
}

/* Rules: P31.56 */
NETWORK_TEST(two_machines_with_one_address_warn_and_so_do_others) {
    for (unsigned seed = 0; seed < 12; seed++) {
        form(seed, seed % 2 == 0);
        run_with_a_duplicate("second", seed % 3 == 0 ? 60 : 5);
        assert_true(conflicts_at(FIRST) > 0 && conflicts_at(SECOND) > 0 && conflicts_at(0) > 0);
        assert_in_range(network_logged(&network, 0, warning), 1, 10);
        fixture_free(state);
    }
}

/* Rules: P31.56 */
NETWORK_TEST(clones_with_one_name_and_one_address_warn) {
    for (unsigned seed = 0; seed < 12; seed++) {
        form(seed, seed % 2 == 0);
        run_with_a_duplicate("first", seed % 3 == 0 ? 60 : 5);
        assert_true(conflicts_at(FIRST) > 0 && conflicts_at(SECOND) > 0);
        fixture_free(state);
    }
}

/* Tells a member that an identity is Down for good. */
static void declare_down(unsigned member, struct selkie_inet identity) {
    const struct selkie_member update = {.struct_size = sizeof update,
                                         .identity = &identity,
                                         .incarnation = UINT16_MAX,
                                         .state = SELKIE_DOWN,
                                         .slot = SELKIE_NO_SLOT};
    assert_int_equal(selkie_apply_many(node_of(member)->engine, &update, 1, true), SELKIE_OK);
}

/* Rules: P31.56 */
NETWORK_TEST(two_machines_that_renew_the_same_identity_get_different_ones) {
    form(1, false);
    network.members[SECOND].address = network.members[FIRST].address;
    network_date(&network, SECOND);
    network_start(&network, SECOND, "");
    const struct selkie_inet newer = *node_self(node_of(SECOND));
    declare_down(FIRST, newer);
    declare_down(SECOND, newer);
    const uint64_t generation = selkie_inet_generation(&newer);
    assert_int_equal(selkie_inet_generation(node_self(node_of(SECOND))), generation + 1);
    assert_int_equal(selkie_inet_generation(node_self(node_of(FIRST))), generation + 2);
}

enum loop { SAME_NAME, NEW_NAMES, STUCK_CLOCK, STUCK_CLOCK_AND_SNAPSHOT, LOOP_COUNT };

static void crash_repeatedly(enum loop loop, uint64_t period_us) {
    for (unsigned i = 0; i < 20; i++) {
        network_crash(&network, FIRST);
        if (loop == STUCK_CLOCK || loop == STUCK_CLOCK_AND_SNAPSHOT) {
            selkie_inet_set_generation(&network.members[FIRST].address, 1);
        } else {
            network_date(&network, FIRST);
        }
        network.members[FIRST].snapshot_size *= loop == STUCK_CLOCK_AND_SNAPSHOT;
        start(FIRST, loop == NEW_NAMES && i % 2 == 0 ? "other" : "first");
        network_run(&network, period_us);
        for (unsigned member = 0; member <= FIRST; member++) {
            assert_int_equal(conflicts_at(member), 0);
        }
    }
}

/* Rules: P31.56 */
NETWORK_TEST(a_crash_loop_causes_no_warning) {
    static const uint64_t periods_us[] = {SELKIE_MS(5), SELKIE_MS(100), SELKIE_S(1), SELKIE_S(20)};
    for (enum loop loop = 0; loop < LOOP_COUNT; loop++) {
        for (unsigned i = 0; i < 8; i++) {
            form(i, true);
            network.loss_percent = i < 4 ? 0 : 20;
            crash_repeatedly(loop, periods_us[i % 4]);
            fixture_free(state);
        }
    }
}

/* Rules: P31.56 */
NETWORK_TEST(a_member_that_keeps_failing_or_being_evicted_causes_no_warning) {
    form(1, true);
    for (unsigned i = 0; i < 20; i++) {
        network.partition = i % 2 == 0 ? FIRST : 0;
        network_run(&network, SELKIE_S(20));
    }
    for (unsigned i = 0; i < 10; i++) {
        struct selkie_node_member member;
        assert_true(selkie_node_find(node_of(0), &network.members[FIRST].address, &member));
        declare_down(0, member.address);
        network_run(&network, SELKIE_S(20));
        assert_int_equal(network_status(&network, 0, FIRST), SELKIE_MEMBER_ALIVE);
    }
    assert_int_equal(conflicts_at(0) + conflicts_at(FIRST), 0);
}
