/* The index by hash, which a growing store splits into one tree for each bucket. */
#include "node/kv/stores.h"

enum { SINGLE_TREE_MAX = 2048 };

static bool is_split(unsigned member) {
    return stores_node(member)->kv->entries.tree_bits > 0;
}

/* The ranges do not end where buckets do. */
static void expect_ranges_to_cover_store(unsigned member) {
    enum { RANGES = 257 }; /* which divides UINT64_MAX */
    const uint64_t step = UINT64_MAX / RANGES;
    uint64_t count = 0;
    for (uint64_t i = 0; i < RANGES; i++) {
        struct kv_cursor cursor = {i * step, 0};
        uint64_t previous = cursor.hash;
        for (; kv_entries_next_by_hash(stores_node(member), &cursor, (i + 1) * step) != NULL; count++) {
            assert_true(previous <= cursor.hash && cursor.hash <= (i + 1) * step);
            previous = cursor.hash;
        }
    }
    assert_int_equal(count, stores_status(member).entries + stores_status(member).tombstones);
}

STORES_TEST(a_split_keeps_all_entries_in_order_and_can_wait_for_memory) {
    stores_start_all(1, LIMIT);
    stores_fill(0, 0, SINGLE_TREE_MAX, 1);
    struct memory *memory = &stores.hosts[0].memory;
    memory->fail_at = memory->asked + 2; /* the entry comes first */
    stores_set(0, "a", "1");
    assert_true(memory->denied == 1 && !is_split(0));
    expect_ranges_to_cover_store(0);
    stores_set(0, "b", "1");
    assert_true(is_split(0));
    expect_ranges_to_cover_store(0);
    stores_delete_range(0, 0, SINGLE_TREE_MAX);
    expect_ranges_to_cover_store(0);
}

/* Rules: P39.15 */
STORES_TEST(stores_that_split_during_their_reconciliation_become_equal) {
    stores_init(2, LIMIT);
    for (unsigned i = 0; i < 2; i++) {
        stores_start(i, 0);
        stores_fill(i, i * SINGLE_TREE_MAX, SINGLE_TREE_MAX, 1);
    }
    stores_until_equal(SELKIE_S(4));
    assert_true(is_split(0) && is_split(1));
    assert_int_equal(stores_status(0).entries, 2 * SINGLE_TREE_MAX);
}

STORES_TEST(listing_records_skips_ephemeral_entries_and_keeps_the_order_of_keys) {
    stores_start_all(1, LIMIT);
    for (unsigned i = 0; i < 12; i++) {
        if (i % 4 != 3) {
            stores_set_ephemeral(0, stores_key(i), "1");
        }
        if (i % 4 == 1) {
            assert_int_equal(selkie_node_kv_delete(stores_node(0), stores_key(i), true), 0);
        }
        if (i % 3 == 1) {
            stores_set(0, stores_key(i), "1");
        } else if (i % 3 == 2) {
            stores_delete(0, stores_key(i));
        }
    }
    struct selkie_kv_record record = {0};
    for (unsigned i = 0; i < 12; i++) {
        if (i % 3 != 0) {
            assert_true(selkie_node_kv_next_record(stores_node(0), record.key, &record));
            assert_string_equal(record.key, stores_key(i));
            assert_int_equal(record.is_delete, i % 3 == 2);
        }
    }
    assert_false(selkie_node_kv_next_record(stores_node(0), record.key, &record));
}
