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
static void end_processes(void) {
    for (unsigned i = 0; i < stores.network.count; i++) {
        if (stores.network.members[i].left && stores_node(i) != NULL) {
            stores_crash(i);
        }
    }
}

static void run_ms(unsigned duration_ms) {
    for (unsigned ms = 0; ms < duration_ms; ms++) {
        stores_run(SELKIE_MS(1));
        end_processes();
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

/* Stops all members, one each `gap_us`, some seconds after one in `members_per_writer` has written. */
static void expect_quick_and_silent_stop(unsigned count, uint64_t gap_us, unsigned members_per_writer) {
    form(count, count);
    for (unsigned member = members_per_writer / 2; member < count; member += members_per_writer) {
        stores_set(member, stores_key(member), "result");
    }
    stores_run(SELKIE_S(2));
    for (unsigned member = 0; member < count; member++) {
        leave(member);
        stores_run(gap_us);
        end_processes();
    }
    const uint64_t stopped_at = stores.network.now;
    for (unsigned member = 0; member < count; member++) {
        while (stores_node(member) != NULL) {
            stores_run(LAN_DELAY_US / 2); /* a process that lingered would confirm the leaves of others */
            end_processes();
        }
    }
    assert_in_range(stores.network.now - stopped_at, 0, SELKIE_MS(100));
    for (unsigned member = 0; member < count; member++) {
        assert_int_equal(stores_logged(member, "no member that stays"), 0);
    }
}

/* Rules: P39.30 */
STORES_TEST(recent_writes_neither_delay_the_stop_of_all_members_nor_cause_a_warning) {
    for (uint64_t gap_us = 0; gap_us <= SELKIE_MS(2); gap_us += SELKIE_MS(1)) {
        for (unsigned count = 3; count <= 7; count += 4) {
            expect_quick_and_silent_stop(count, gap_us, /* members_per_writer */ 1);
            expect_quick_and_silent_stop(count, gap_us, /* members_per_writer */ 3);
            expect_quick_and_silent_stop(count, gap_us, /* members_per_writer */ count);
        }
        expect_quick_and_silent_stop(/* count */ 30, gap_us, /* members_per_writer */ 1);
        expect_quick_and_silent_stop(/* count */ 30, gap_us, /* members_per_writer */ 3);
    }
}

/* The oldest member stops first, so each stop takes the parent of all others away. */
/* Rules: P39.30 */
STORES_TEST(recent_writers_that_stop_one_after_the_other_do_not_wait_for_a_new_tree) {
    enum { COUNT = 7 };
    form(COUNT, COUNT);
    for (unsigned member = 0; member < COUNT; member++) {
        stores_set(member, stores_key(member), "result");
    }
    stores_run(SELKIE_S(2));
    for (unsigned member = 0; member < COUNT; member++) {
        leave(member);
        STORES_UNTIL(stores.network.members[member].left, SELKIE_MS(50));
        end_processes();
    }
}

/* docs/kv.md, "Restarting and replacing machines". Each new machine has the address of a seed, and an empty disk. */
STORES_TEST(seeds_that_are_replaced_one_at_a_time_never_serve_an_empty_store) {
    enum { SEEDS = 3, ENTRIES = 200, VALUE_SIZE = 1000 };
    form(SEEDS, SEEDS);
    stores.seeds = "10.0.0.1,10.0.0.2,10.0.0.3";
    stores_fill(0, 0, ENTRIES, VALUE_SIZE);
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        leave(seed);
        STORES_UNTIL(stores.network.members[seed].left, SELKIE_S(6));
        stores_crash(seed);
        stores_put_file(seed, NULL, 0);
        stores.network.members[seed].snapshot_size = 0;
        stores_start(seed, 0);
        STORES_UNTIL(stores_status(seed).is_synced, SELKIE_S(20));
        assert_int_equal(stores_status(seed).entries, ENTRIES);
    }
}

STORES_TEST(all_old_members_can_leave_as_soon_as_the_new_ones_are_synced) {
    enum { OLD = 3, COUNT = 6, ENTRIES = 200, VALUE_SIZE = 1000 };
    form(COUNT, OLD);
    stores_fill(0, 0, ENTRIES, VALUE_SIZE);
    stores_until_equal(SELKIE_S(5));
    for (unsigned member = OLD; member < COUNT; member++) {
        stores_start(member, 0);
    }
    for (unsigned member = OLD; member < COUNT; member++) {
        STORES_UNTIL(stores_status(member).is_synced, SELKIE_S(20));
    }
    for (unsigned member = 0; member < OLD; member++) {
        leave(member);
    }
    for (unsigned member = OLD; member < COUNT; member++) {
        expect_results(member, ENTRIES);
    }
}
