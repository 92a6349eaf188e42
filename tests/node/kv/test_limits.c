/* Members of the key-value store that get more than their limit, or less memory than they ask for. */
#include "node/kv/scripted.h"

/* ---- Stalls ---- */

/* Member 0 has a limit of 4,000 bytes, and is the oldest. Seven values of 1,000 bytes fit into twice that. */
static void form_with_small_root(unsigned count) {
    stores_init(count, 4000);
    stores_start(0, 0);
    stores.network.options.kv_size = LIMIT;
    for (unsigned i = 1; i < count; i++) {
        stores_start(i, 0);
    }
    stores_until_equal(SELKIE_S(5));
}

/* Rules: P39.11 */
STORES_TEST(a_member_accepts_twice_its_limit_and_then_stalls_without_harm) {
    stores_init(2, 10000);
    stores_start(0, 0);
    stores_fill(0, 0, 9, 1000);
    stores.network.options.kv_size = 4000;
    stores_start(1, 0);
    stores_run(SELKIE_S(25));
    assert_int_equal(stores_status(1).entries, 7);
    assert_true(stores_status(1).is_stalled && !stores_status(1).is_synced);
    assert_true(stores_logged(1, "twice its limit of 4000 bytes") > 0);
    assert_int_equal(stores_stats(1).kv_stalls, 3);
    assert_int_equal(stores_status(0).entries, 9);
    stores_delete(0, stores_key(0));
    stores_delete(0, stores_key(1));
    assert_int_equal(stores_logged(1, "no longer refuses"), 0);
    stores_until_equal(SELKIE_S(21));
    stores_run(SELKIE_S(3));
    assert_true(stores_status(1).entries == 7 && !stores_status(1).is_stalled);
    assert_int_equal(stores_logged(1, "no longer refuses"), 1);
}

/* Rules: P39.10 */
STORES_TEST(both_ends_of_a_link_warn_of_unequal_limits) {
    form_with_small_root(3);
    assert_int_equal(stores_status(0).other_limit_links, 2);
    assert_int_equal(stores_status(1).other_limit_links, 1);
    assert_int_equal(stores_logged(0, "4000 bytes here, and 33554432 bytes on"), 1);
    assert_int_equal(stores_logged(1, "33554432 bytes here, and 4000 bytes on 10.0.0.1"), 1);
    stores_form(2, LIMIT);
    assert_int_equal(stores_status(0).other_limit_links + stores_logged(0, "same size"), 0);
}

/* Rules: P39.11 */
STORES_TEST(a_stalled_root_keeps_its_older_value_and_becomes_a_leaf) {
    form_with_small_root(3);
    stores_fill(1, 0, 7, 1000);
    stores_run(SELKIE_MS(100));
    stores_fill(1, 0, 1, 2000);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(0).is_stalled);
    assert_int_equal(stores_entry(0, stores_key(0)).value_size, 1000);
    assert_int_equal(stores_entry(2, stores_key(0)).value_size, 2000);
    assert_true(stores_parent(0) == 1 && stores_parent(1) == -1 && stores_parent(2) == 1);
    stores_run(SELKIE_S(30));
    assert_int_equal(stores_entry(1, stores_key(0)).value_size, 2000);
    assert_int_equal(stores.hosts[0].removals + stores.hosts[1].removals + stores.hosts[2].removals, 0);
}

/* Rules: P39.11 */
STORES_TEST(a_stalled_member_is_not_the_parent_of_another_stalled_member) {
    stores_init(3, 4000);
    stores_start(0, 0);
    stores_start(1, 0);
    stores.network.options.kv_size = LIMIT;
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(5));
    stores_fill(2, 0, 8, 1000);
    stores_run(SELKIE_S(5));
    for (unsigned second = 0; second < 40; second++) {
        for (unsigned i = 0; i < 2; i++) {
            assert_true(stores_status(i).is_stalled && stores_parent(i) == 2);
        }
        stores_run(SELKIE_S(1));
    }
}

/* Rules: P39.11, P39.18 */
STORES_TEST(nobody_becomes_synced_from_a_stalled_member) {
    form_with_small_root(3);
    stores_crash(2);
    stores_fill(1, 0, 8, 1000);
    stores_run(SELKIE_S(2));
    scripted_start(2, 0, 0);
    scripted_connect(false, 0);
    assert_true(stores_status(0).is_synced && !scripted.opening.is_synced);
    assert_true(scripted.records[KV_CHECKED] == 1 && scripted.records[KV_SYNCED] == 0);
}

/* Rules: P39.11 */
STORES_TEST(a_member_that_has_refused_much_retries_late_unless_something_is_deleted) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, 125, 16000);
    stores.network.options.kv_size = 4000;
    stores_start(1, 0);
    stores_run(SELKIE_S(19));
    assert_int_equal(stores_stats(1).kv_stalls, 1);
    stores_run(SELKIE_S(3));
    assert_int_equal(stores_stats(1).kv_stalls, 2);
    stores_delete_range(0, 0, 125);
    stores_run(SELKIE_S(12));
    assert_true(stores_status(1).is_synced && !stores_status(1).is_stalled);
}

/* Rules: P39.11 */
STORES_TEST(deletes_recover_a_cluster_in_which_all_members_stall) {
    enum { COUNT = 4, EACH = 3 };
    stores_init(COUNT, 4000);
    for (unsigned i = 0; i < COUNT; i++) {
        stores_start(i, 0);
        stores_fill(i, EACH * i, EACH, 1000);
    }
    stores_run(SELKIE_S(40));
    for (unsigned i = 0; i < COUNT; i++) {
        assert_true(stores_status(i).is_stalled);
        assert_int_equal(stores.hosts[i].removals, 0);
    }
    for (unsigned i = 0; i < COUNT; i++) {
        stores_delete_range(COUNT - 1, EACH * i + 1, EACH - 1);
    }
    stores_until_equal(SELKIE_S(40));
    stores_run(SELKIE_S(25));
    for (unsigned i = 0; i < COUNT; i++) {
        assert_true(stores_status(i).entries == COUNT && !stores_status(i).is_stalled);
    }
    assert_int_equal(stores_wait(COUNT - 1, 0), 0);
}

/* ---- Failing allocations ---- */

/* Runs the scenario with the first allocation of its member failing, then the second, and so on. It calls
 * start_failing where the count starts, and stop_failing after the last allocation that may fail. */
static struct {
    uint32_t position;
    bool has_failed;
} failure;

static void start_failing(unsigned member) {
    struct memory *memory = &stores.hosts[member].memory;
    memory->fail_at = memory->asked + failure.position;
}

static void stop_failing(unsigned member) {
    struct memory *memory = &stores.hosts[member].memory;
    failure.has_failed = memory->denied > 0;
    memory->fail_at = 0;
}

static void fail_each_allocation(void (*scenario)(void)) {
    failure.position = 0;
    do {
        failure.position++;
        scenario();
    } while (failure.has_failed);
    assert_true(failure.position > 3);
}

static void write_and_store(void) {
    stores_start_all(1, LIMIT);
    stores_set(0, "a", "old");
    stores_set(0, "b", "old");
    start_failing(0);
    const bool is_set = stores_try(0, "a", "new", 0, false) == 0;
    const bool is_deleted = selkie_node_kv_delete(stores_node(0), "b", false) == 0;
    const int error = stores_try(0, "c", "brief", SELKIE_MS(200), false);
    assert_true(error == 0 || error == SELKIE_NODE_E_NO_MEMORY);
    stores_run(SELKIE_S(1));
    stop_failing(0);
    char list[32];
    snprintf(list, sizeof list, "a=%s%s", is_set ? "new" : "old", is_deleted ? "" : " b=old");
    assert_string_equal(stores_list(0), list);
    stores_restart(0, -YEAR_S);
    assert_string_equal(stores_list(0), list);
}

STORES_TEST(a_write_without_memory_changes_nothing_and_the_file_catches_up) {
    fail_each_allocation(write_and_store);
}

static struct stores_file file_of_four_entries(void) {
    stores_start_all(1, LIMIT);
    stores_fill(0, 0, 5, 1);
    stores_delete(0, stores_key(0));
    stores_run(SELKIE_MS(100));
    const struct stores_file file = stores_copy_file(0);
    stores_start_all(1, LIMIT);
    return file;
}

static void load_file(void) {
    const struct stores_file file = file_of_four_entries();
    start_failing(0);
    const int error = selkie_node_kv_load(stores_node(0), file.bytes, file.size, &stores.hosts[0].loaded);
    stop_failing(0);
    assert_int_equal(error, failure.has_failed ? SELKIE_NODE_E_NO_MEMORY : 0);
    assert_true(error != 0 || stores_status(0).entries == 4);
    free(file.bytes);
}

/* Rules: P39.21 */
STORES_TEST(a_load_without_memory_fails) {
    fail_each_allocation(load_file);
}

static void merge_file(void) {
    const struct stores_file file = file_of_four_entries();
    enum selkie_kv_file loaded;
    selkie_node_kv_set_aside(stores_node(0), true);
    start_failing(0);
    const int error = selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded);
    stop_failing(0);
    assert_int_equal(stores_status(0).is_file_aside, error != 0);
    if (error != 0) {
        assert_int_equal(error, SELKIE_NODE_E_NO_MEMORY);
        assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), 0);
    }
    assert_int_equal(stores_status(0).entries, 4);
    stores_run(SELKIE_S(2));
    assert_false(stores_node(0)->kv->announced.is_file_aside);
    free(file.bytes);
}

/* Rules: P39.23 */
STORES_TEST(a_merge_without_memory_can_be_repeated) {
    fail_each_allocation(merge_file);
}

static unsigned failing_member;

static void expect_whole_store(unsigned member) {
    assert_string_equal(stores_get(member, "a"), "1");
    assert_string_equal(stores_get(member, "b"), "2");
}

static void link_and_wait(void) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_set(0, "a", "1");
    stores_set(0, "b", "2");
    stores_skip(SELKIE_S(16));
    stores_start(1, 0);
    stores_set(1, "c", "3");
    stores_set_ephemeral(1, "d", "4");
    stores.hosts[1].on_synced = expect_whole_store;
    start_failing(failing_member);
    while (selkie_node_kv_wait(stores_node(1), SELKIE_S(30), NULL) != 0) {
    }
    STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(30));
    stop_failing(failing_member);
    assert_int_equal(stores.hosts[1].waited.error, 0);
    assert_string_equal(stores_list(0), "a=1 b=2 c=3 d@1=4");
    stores_until_equal(SELKIE_S(5));
    stores_cut_power(0);
    stores_start(0, 0);
    assert_string_equal(stores_get(0, "c"), "3");
}

/* Rules: P39.14, P39.18, P39.25 */
STORES_TEST(a_link_and_a_wait_survive_each_failing_allocation_at_either_end) {
    for (failing_member = 0; failing_member < 2; failing_member++) {
        fail_each_allocation(link_and_wait);
    }
}

STORES_TEST(failing_allocations_lose_no_entry) {
    bool is_set[200];
    stores_form(4, LIMIT);
    for (unsigned i = 0; i < 200; i++) {
        stores.hosts[i % 4].memory.chance = 20;
        is_set[i] = stores_try(i % 4, stores_key(i), "1", 0, false) == 0;
        stores_run(SELKIE_MS(i % 50 == 0 ? 3000 : 7));
    }
    for (unsigned i = 0; i < 4; i++) {
        assert_true(stores.hosts[i].memory.denied > 0);
        stores.hosts[i].memory.chance = 0;
    }
    stores_until_equal(SELKIE_S(30));
    stores_run(SELKIE_MS(200));
    stores_crash(3);
    stores_start(3, 0);
    for (unsigned i = 0; i < 200; i++) {
        assert_string_equal(stores_get(3, stores_key(i)), is_set[i] ? "1" : "-");
    }
}
