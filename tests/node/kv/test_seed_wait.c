/* A member that has never had the store waits for its seeds, and one that may be cut off confirms no write.
 * Member n has the address 10.0.0.(n + 1). */
#include "node/kv/stores.h"
#include "selkie/private/kv.h"

#define LONG_US SELKIE_S(40) /* longer than all timeouts of a catch-up */

static void start(unsigned member, const char *seeds) {
    stores.seeds = seeds;
    stores_start(member, 0);
}

static void start_agent(unsigned member, const char *seeds) {
    stores.network.options.runs_jobs = true;
    start(member, seeds);
    stores.network.options.runs_jobs = false;
}

/* Starts a program on the machine of another member. */
static void start_beside(unsigned member, unsigned neighbour, const char *seeds) {
    struct selkie_inet *address = &stores.network.members[member].address;
    *address = stores.network.members[neighbour].address;
    selkie_inet_set_port(address, 7000);
    start(member, seeds);
}

static bool waits(unsigned member) {
    const struct selkie_kv_status status = stores_status(member);
    return status.waits_for_seeds && !status.is_synced;
}

/* Rules: P39.29 */
STORES_TEST(neither_company_nor_an_own_write_begins_a_store) {
    stores_init(4, LIMIT);
    start(2, "10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4");
    start(3, "10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4");
    stores_set(2, "a", "1");
    stores_run(LONG_US);
    assert_true(waits(2) && waits(3)); /* one of three other seeds has answered */
    assert_int_equal(stores_logged(2, "selkie kv init"), 1);
    start(0, "10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4");
    stores_until_equal(SELKIE_MS(2500));
    assert_false(stores_status(2).waits_for_seeds);
}

/* Rules: P39.29 */
STORES_TEST(half_of_the_other_seeds_begin_a_store_without_delay) {
    stores_init(3, LIMIT);
    start(0, "10.0.0.1,10.0.0.2,10.0.0.3");
    stores_run(SELKIE_S(3)); /* it now announces that it lacks its seeds */
    start(1, "10.0.0.1,10.0.0.2,10.0.0.3");
    assert_in_range(stores_until_equal(SELKIE_S(5)), SELKIE_MS(1500), SELKIE_MS(2200));
}

/* Rules: P39.29 */
STORES_TEST(a_seed_that_waits_itself_proves_nothing_and_neither_do_programs) {
    stores_init(4, LIMIT);
    start_agent(1, "10.0.0.1");
    start_agent(2, "10.0.0.2");
    start_beside(3, 2, "10.0.0.3:7946");
    stores_run(LONG_US);
    assert_true(waits(1) && waits(2) && waits(3));
    start_agent(0, "10.0.0.1");
    stores_until_equal(SELKIE_S(25));
}

/* Rules: P39.29 */
STORES_TEST(a_seed_on_our_own_machine_does_not_stand_for_the_other_machines) {
    stores_init(3, LIMIT);
    stores.network.options.kv_size = 0; /* so it never waits itself */
    start_beside(2, 1, "");
    stores.network.options.kv_size = LIMIT;
    start_agent(1, "10.0.0.1,10.0.0.2:7000");
    stores_run(LONG_US);
    assert_int_equal(network_status(&stores.network, 1, 2), SELKIE_MEMBER_ALIVE);
    assert_true(waits(1) && stores_status(1).are_seeds_silent);
}

/* Rules: P39.19, P39.29 */
STORES_TEST(init_ends_the_wait_for_all_members_and_lasts_over_a_restart) {
    stores_init(3, LIMIT);
    start(1, "10.0.0.1");
    start(2, "10.0.0.2");
    stores_set(1, "a", "1");
    stores_run(LONG_US);
    assert_int_equal(selkie_node_kv_init(stores_node(2)), 0);
    stores_until_equal(SELKIE_S(1));
    stores_run(SELKIE_S(1)); /* for the file */
    stores_crash(2);
    stores.seeds = "10.0.0.1";
    stores_restart(1, 0);
    assert_false(waits(1));
    STORES_UNTIL(stores_status(1).is_synced, SELKIE_S(16));
}

/* Rules: P39.25, P39.29 */
STORES_TEST(init_lasts_in_an_empty_file_until_another_machine_was_met) {
    const char *const seeds = "10.0.0.1,10.0.0.2,10.0.0.3";
    stores_init(3, LIMIT);
    start(0, seeds);
    assert_int_equal(selkie_node_kv_init(stores_node(0)), 0);
    for (unsigned restarts = 0; restarts < 2; restarts++) { /* the second run has to keep the flag too */
        stores_run(LONG_US);
        stores_restart(0, 0);
        STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
    }
    stores_set(0, "a", "1");
    assert_int_equal(stores_wait(0, 0), 0); /* although two seeds are silent */
    stores_delete(0, "a");

    /* From now on, silent seeds may have newer entries. */
    stores_start(1, 0);
    stores_run(LONG_US);
    stores_crash(1);
    stores_restart(0, 0);
    stores_run(LONG_US);
    assert_true(waits(0));
}

/* The file is as old after a rewrite that has failed, and after a rollback to a version that does not know the flag. */
/* Rules: P39.29 */
STORES_TEST(init_does_not_return_with_an_old_copy_of_the_file) {
    stores_init(3, LIMIT);
    start(0, "10.0.0.1,10.0.0.2,10.0.0.3");
    assert_int_equal(selkie_node_kv_init(stores_node(0)), 0);
    stores_run(LONG_US);
    const struct stores_file copy = stores_copy_file(0);
    stores_start(1, 0);
    stores_run(LONG_US);
    stores_set(1, "a", "1");
    stores_run(SELKIE_S(1));
    stores_crash(1);
    stores_crash(0);
    stores_put_file(0, copy.bytes, copy.size);
    free(copy.bytes);
    stores_run(SELKIE_S(1));
    stores_start(0, 0);
    stores_run(LONG_US);
    assert_true(waits(0));
}

/* Rules: P39.19 */
STORES_TEST(init_at_the_start_still_takes_the_store_of_a_running_cluster) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(16));
    stores.network.delay_us = SELKIE_MS(50);
    stores_start(1, 0);
    assert_int_equal(selkie_node_kv_init(stores_node(1)), 0);
    STORES_UNTIL(stores_status(1).is_synced, SELKIE_S(5));
    assert_string_equal(stores_get(1, "a"), "1");
}

/* Rules: P39.29 */
STORES_TEST(seeds_that_are_rebuilt_together_get_the_store_of_the_others) {
    for (unsigned pause_s = 60; pause_s < 68; pause_s++) { /* the join asks only every 7 to 9 s by then */
        stores_init(3, LIMIT);
        for (unsigned i = 0; i < 3; i++) {
            start(i, "10.0.0.1,10.0.0.2");
        }
        stores_set(2, "a", "1");
        stores_until_equal(SELKIE_S(5));
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(selkie_node_leave(stores_node(i), SELKIE_S(3)), 0);
            STORES_UNTIL(stores.network.members[i].left, SELKIE_S(5));
            stores_crash(i);
            stores.hosts[i].file.size = stores.network.members[i].snapshot_size = 0;
        }
        stores_run(SELKIE_S(pause_s));
        stores_start(0, 0);
        stores_start(1, 0);
        STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(5));
        assert_string_equal(stores_get(0, "a"), "1");
    }
}

/* Rules: P39.29 */
STORES_TEST(a_worker_of_our_own_machine_in_the_snapshot_is_no_machine_to_wait_for) {
    stores_init(2, LIMIT);
    stores.hosts[0].has_no_file = true;
    start_agent(0, "");
    stores.network.options.forget_after_us = SELKIE_S(60);
    start_beside(1, 0, "10.0.0.1:7946");
    stores.network.options.forget_after_us = 0;
    stores_run(LONG_US);
    stores_crash(0);
    stores_crash(1);
    stores_run(SELKIE_S(1));
    start_agent(0, "");
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
}

/* Rules: P39.29 */
STORES_TEST(a_program_waits_with_the_agent_of_its_machine_although_that_is_not_its_seed) {
    stores_init(3, LIMIT);
    start_beside(2, 1, "");
    start_agent(1, "10.0.0.1,10.0.0.2:7000");
    stores_run(LONG_US);
    assert_true(waits(1) && waits(2));
    start_agent(0, "10.0.0.1");
    stores_until_equal(SELKIE_S(25));
}

/* Rules: P39.29 */
STORES_TEST(a_chain_of_new_members_waits_for_the_seed_of_the_first) {
    stores_init(5, LIMIT);
    start(4, "10.0.0.4");
    start(3, "10.0.0.3");
    start(2, "10.0.0.2");
    start(1, "10.0.0.1");
    stores_run(LONG_US);
    assert_true(waits(1) && waits(2) && waits(3) && waits(4));
    start(0, "10.0.0.1");
    stores_until_equal(SELKIE_S(25));
}

/* Rules: P39.29 */
STORES_TEST(a_member_with_wrong_seeds_does_not_hold_the_seeds_of_a_new_cluster) {
    stores_init(5, LIMIT);
    start(2, "10.0.0.1,10.0.0.4,10.0.0.5");
    start(0, "10.0.0.1,10.0.0.2");
    start(1, "10.0.0.1,10.0.0.2");
    stores_until_equal(SELKIE_S(20));
}

/* Rules: P39.29 */
STORES_TEST(seeds_without_the_store_suffice_only_as_a_majority) {
    const char *const lists[] = {"10.0.0.1,10.0.0.2", "10.0.0.1,10.0.0.2,10.0.0.3", "10.0.0.2"};
    for (unsigned i = 0; i < 3; i++) {
        stores_init(4, LIMIT);
        stores.network.options.kv_size = 0;
        start(1, "10.0.0.2");
        start(2, "10.0.0.2");
        stores.network.options.kv_size = LIMIT;
        start(3, lists[i]);
        stores_run(LONG_US);
        assert_int_equal(stores_status(3).is_synced, i > 0);
    }
}

/* Rules: P39.29 */
STORES_TEST(an_empty_file_from_a_start_without_seeds_is_no_better_than_none) {
    stores_init(3, LIMIT);
    start(1, "");
    stores_run(LONG_US);
    stores.seeds = "10.0.0.1";
    stores_restart(1, 0);
    assert_true(waits(1));
    start(2, "10.0.0.1,10.0.0.2");
    stores_run(LONG_US);
    assert_true(waits(1) && waits(2));
}

/* Rules: P39.29 */
STORES_TEST(members_with_empty_files_that_remember_each_other_need_no_seed) {
    stores_form(3, LIMIT);
    stores_run(LONG_US);
    for (unsigned i = 0; i < 3; i++) {
        stores_crash(i);
    }
    stores_run(SELKIE_S(1));
    stores_start(1, 0);
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(20));
}

/* ---- Confirmed writes ---- */

static int wait_for_live_members(unsigned member) {
    const unsigned before = stores.hosts[member].waits;
    assert_int_equal(selkie_node_kv_wait_for(stores_node(member), SELKIE_KV_WAIT_LIVE, 0, 0, NULL), 0);
    STORES_UNTIL(stores.hosts[member].waits > before, SELKIE_S(6));
    return stores.hosts[member].waited.error;
}

/* Rules: P39.25 */
STORES_TEST(the_survivor_of_a_pair_confirms_a_write_but_not_the_last_of_three) {
    for (unsigned count = 2; count <= 3; count++) {
        stores_form(count, LIMIT);
        stores_partition(1, LONG_US);
        stores_set(0, "a", "1");
        assert_int_equal(stores_wait(0, 0), count == 2 ? 0 : SELKIE_NODE_E_KV_UNCONFIRMED);
        assert_int_equal(wait_for_live_members(0), 0);
        stores_heal();
        assert_int_equal(stores_wait(0, 0), 0);
    }
}

/* Rules: P39.25 */
STORES_TEST(a_member_that_waits_for_its_only_seed_confirms_no_write_with_its_own_program) {
    stores_init(3, LIMIT);
    start_agent(1, "10.0.0.1");
    start_beside(2, 1, "10.0.0.2:7946");
    stores_set(1, "a", "1");
    stores_run(LONG_US);
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(wait_for_live_members(1), 0);
}

/* Rules: P39.25 */
STORES_TEST(after_init_silent_seeds_stop_no_confirmation_but_failed_machines_do) {
    stores_init(3, LIMIT);
    start(0, "10.0.0.1,10.0.0.2,10.0.0.3");
    assert_int_equal(selkie_node_kv_init(stores_node(0)), 0);
    stores_run(LONG_US);
    stores_set(0, "a", "1");
    assert_int_equal(stores_wait(0, 0), 0);
    stores_start(1, 0);
    stores_start(2, 0);
    stores_run(LONG_US);
    stores_partition(1, LONG_US);
    stores_set(0, "a", "2");
    assert_int_equal(stores_wait(0, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
}

/* Rules: P39.25 */
STORES_TEST(the_files_of_one_machine_are_one_disk) {
    stores_init(4, LIMIT);
    start_agent(0, "10.0.0.1");
    start_agent(1, "10.0.0.1");
    start_beside(2, 0, "10.0.0.1:7946");
    start_beside(3, 1, "10.0.0.1:7946");
    stores_until_equal(SELKIE_S(5));
    stores_set(0, "a", "1");
    assert_int_equal(stores_wait(0, 2), 0);
    assert_int_equal(stores.hosts[0].waited.disks, 2);
    assert_int_equal(stores_wait(0, 3), SELKIE_NODE_E_KV_TOO_FEW_DISKS);
}
