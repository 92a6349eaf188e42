/* selkie_node_kv_merge_step, and what can happen between its steps. */
#include "node/kv/certified.h"

enum { ENTRIES = 200 };

static struct stores_file file;
static enum selkie_kv_file loaded;

static int merge_step(void) {
    return selkie_node_kv_merge_step(stores_node(0), file.bytes, file.size, true, &loaded);
}

static int merge_rest(void) {
    int result;
    while ((result = merge_step()) == 1) {
    }
    return result;
}

static void merge_a_part(void) {
    while (stores_status(0).entries == 0) {
        assert_int_equal(merge_step(), 1);
    }
    assert_in_range(stores_status(0).entries, 1, ENTRIES / 4);
}

/* Makes a file of signed entries, in which "deleted" is set at the start and deleted at the end. Then member 0 starts
 * alone and empty. */
static int make_file(void **state) {
    (void)state;
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_set(1, "deleted", "old");
    assert_int_equal(stores_wait(1, 2), 0);
    stores_fill(0, 0, ENTRIES, 10);
    assert_int_equal(stores_wait(0, 2), 0);
    stores_delete(1, "deleted");
    assert_int_equal(stores_wait(1, 2), 0);
    file = stores_copy_file(0);
    stores_crash(1);
    stores_crash(0);
    stores_put_file(0, "", 0);
    certified_start(0, 0);
    return 0;
}

static int free_file(void **state) {
    free(file.bytes);
    return stores_free(state);
}

static void expect_whole_file(void) {
    assert_int_equal(loaded, SELKIE_KV_FILE_INTACT);
    assert_int_equal(stores_status(0).entries, ENTRIES);
    assert_true(stores_update(0, "deleted").is_tombstone);
}

#define FIXTURE_TEST(name) TEST_WITH(name, make_file, free_file)

FIXTURE_TEST(a_value_that_the_file_deletes_is_never_visible) {
    while (merge_step() == 1) {
        assert_string_equal(stores_get(0, "deleted"), "-");
    }
    expect_whole_file();
}

FIXTURE_TEST(a_member_becomes_synced_only_after_the_last_step) {
    merge_a_part();
    stores_run(SELKIE_S(120));
    assert_false(stores_status(0).is_synced);
    assert_int_equal(merge_rest(), 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(20));
}

/* No entry refers to the certificate of member 1 until the end of the file. */
FIXTURE_TEST(a_rewrite_between_the_steps_loses_no_certificate) {
    merge_a_part();
    const unsigned rewrites = stores.hosts[0].rewrites;
    kv_file_rewrite(stores_node(0));
    STORES_UNTIL(stores.hosts[0].rewrites > rewrites, SELKIE_S(2));
    assert_int_equal(merge_rest(), 0);
    expect_whole_file();
}

FIXTURE_TEST(only_a_blocking_merge_can_run_between_the_steps) {
    merge_a_part();
    assert_int_equal(selkie_node_kv_merge_step(stores_node(0), "", 0, true, &loaded), SELKIE_NODE_E_BUSY);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size / 2, true, &loaded), 0);
    assert_int_equal(merge_rest(), 0);
    expect_whole_file();
}

FIXTURE_TEST(a_leave_ends_the_merge_and_the_file_stays_aside) {
    selkie_node_kv_set_aside(stores_node(0), true);
    merge_a_part();
    assert_int_equal(selkie_node_leave(stores_node(0), SELKIE_S(1)), 0);
    assert_int_equal(merge_step(), SELKIE_NODE_E_LEAVING);
    stores_run(SELKIE_S(2));
    certified_restart(0);
    stores_run(SELKIE_S(120));
    assert_true(stores_status(0).is_file_aside && !stores_status(0).is_synced);
    assert_int_equal(merge_rest(), 0);
    expect_whole_file();
    assert_false(stores_status(0).is_file_aside);
}

FIXTURE_TEST(a_merge_can_be_repeated_after_a_failed_allocation) {
    struct memory *memory = &stores.hosts[0].memory;
    for (unsigned allocation = 1; allocation <= 6; allocation++) {
        memory->fail_at = memory->asked + allocation;
        assert_int_equal(merge_rest(), SELKIE_NODE_E_NO_MEMORY);
    }
    assert_int_equal(merge_rest(), 0);
    expect_whole_file();
}
