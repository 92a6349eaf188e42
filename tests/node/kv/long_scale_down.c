/* Many members write one result each, and leave together without waiting for it. The tree of links is deeper here than
 * in the node swarm, and falls apart while the writes spread. */
#include "node/kv/stores.h"

enum { LAN_DELAY_US = 200 };

/* Starts the first members, so that a lower number means a lower rank in the tree. */
static void form(unsigned count, unsigned running_count) {
    stores_init(count, LIMIT);
    stores.network.delay_us = LAN_DELAY_US;
    for (unsigned i = 0; i < count; i++) {
        stores.hosts[i].has_no_mirror = true;
    }
    for (unsigned i = 0; i < running_count; i++) {
        stores_start(i, 0);
        stores_run(SELKIE_MS(10));
    }
    assert_true(network_until_agreed(&stores.network, SELKIE_S(60)) != UINT64_MAX);
    stores_until_equal(SELKIE_S(60));
    stores_run(SELKIE_S(3));
}

/* The process of a member ends as soon as it has left. */
static void run_ms(unsigned duration_ms) {
    for (unsigned ms = 0; ms < duration_ms; ms++) {
        stores_run(SELKIE_MS(1));
        for (unsigned i = 0; i < stores.network.count; i++) {
            if (stores.network.members[i].left && stores_node(i) != NULL) {
                stores_crash(i);
            }
        }
    }
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(stores_node(member), SELKIE_S(5)), 0);
}

static void expect_results(unsigned member, unsigned count) {
    run_ms(6000); /* longer than the timeout of a leave */
    assert_int_equal(stores_status(member).entries, count);
}

/* All members but the youngest leave, the oldest first, so that the others keep losing their parents. One member in
 * `members_per_writer` writes. */
static void scale_down_to_one(unsigned gap_ms, unsigned members_per_writer) {
    enum { COUNT = 100, SURVIVOR = COUNT - 1 };
    unsigned writes = 0;
    form(COUNT, COUNT);
    for (unsigned member = 0; member < SURVIVOR; member++) {
        if ((member + 1) % members_per_writer == 0) {
            stores_set(member, stores_key(writes++), "result");
        }
        leave(member);
        run_ms(gap_ms);
    }
    expect_results(SURVIVOR, writes);
}

/* Rules: P39.27 */
STORES_TEST(no_write_is_lost_if_99_of_100_members_write_and_leave_at_the_same_moment) {
    scale_down_to_one(/* gap_ms */ 0, /* members_per_writer */ 1);
}

/* Rules: P39.27 */
STORES_TEST(no_write_is_lost_if_the_members_that_would_relay_it_leave_without_waiting) {
    scale_down_to_one(/* gap_ms */ 8, /* members_per_writer */ 5);
}

/* Rules: P39.27 */
STORES_TEST(workers_that_leave_soon_after_their_start_lose_no_write) {
    enum { PERMANENT = 3, COUNT = 20 };
    for (unsigned lifetime_ms = 0; lifetime_ms <= 150; lifetime_ms += 30) {
        form(COUNT, PERMANENT);
        for (unsigned member = PERMANENT; member < COUNT; member++) {
            stores_start(member, 0);
        }
        run_ms(lifetime_ms);
        for (unsigned member = PERMANENT; member < COUNT; member++) {
            stores_set(member, stores_key(member), "result");
            leave(member);
        }
        expect_results(0, COUNT - PERMANENT);
    }
}
