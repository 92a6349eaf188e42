/* The reserved keys have their own space in the key-value store. */
#include "node/kv/certified.h"
#include "selkie/private/kv.h"

/* Each record and each value of stores_fill counts COST bytes, so FULL of them fill a space. */
enum { COST = 1000, FULL = 8, SMALL_LIMIT = FULL * COST, VALUE = COST - SELKIE_KV_ENTRY_COST - 6 };

#define WRITER "store:k*,job:*"

/* The result is valid until the next call. */
static struct selkie_kv_entry *record(unsigned number) {
    static const char value[COST];
    static char key[32];
    static struct selkie_kv_entry entry;
    snprintf(key, sizeof key, "selkie/jobs/%u", number);
    entry = (struct selkie_kv_entry){.struct_size = sizeof entry,
                                     .key = key,
                                     .value = value,
                                     .value_size = COST - SELKIE_KV_ENTRY_COST - strlen(key)};
    return &entry;
}

static void set_records(unsigned member, unsigned first, unsigned count) {
    for (unsigned i = first; i < first + count; i++) {
        assert_int_equal(selkie_node_kv_set_reserved(stores_node(member), record(i)), 0);
    }
    stores_run(SELKIE_MS(100));
}

static void delete_key(unsigned member, const char *key) {
    assert_int_equal(selkie_node_kv_delete_reserved(stores_node(member), key, false), 0);
}

static bool has_record(unsigned member, unsigned number) {
    return selkie_node_kv_exists(stores_node(member), record(number)->key);
}

static void expect_no_space_for_record(unsigned member, const char *message) {
    char text[SELKIE_ERRMSG_SIZE];
    assert_int_equal(selkie_node_kv_set_reserved(stores_node(member), record(999)), SELKIE_NODE_E_KV_FULL);
    assert_non_null(strstr(selkie_node_kv_validate_reserved(stores_node(member), record(999), text), message));
    assert_int_equal(stores_logged(member, message), 1);
}

/* The first `small_count` members are the oldest, and have SMALL_LIMIT. */
static void form_with_small_members(unsigned count, unsigned small_count) {
    stores_init(count, LIMIT);
    for (unsigned i = 0; i < count; i++) {
        stores.network.options.kv_size = i < small_count ? SMALL_LIMIT : LIMIT;
        stores_start(i, 0);
    }
    stores_until_equal(SELKIE_S(5));
}

/* ---- Our writes ---- */

/* Rules: P39.10 */
STORES_TEST(a_full_store_leaves_the_whole_reserved_space) {
    stores_form(2, SMALL_LIMIT);
    stores_fill(0, 0, FULL, VALUE);
    assert_int_equal(stores_try(0, "selkie", "", 0, false), SELKIE_NODE_E_KV_FULL);
    set_records(0, 0, FULL);
    assert_int_equal(stores_wait(0, 2), 0);
    stores_restart(1, 0);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(stores_status(i).size, SMALL_LIMIT);
        assert_int_equal(stores_status(i).reserved_size, SMALL_LIMIT);
    }
}

/* Rules: P39.10 */
STORES_TEST(a_full_reserved_space_is_logged_and_leaves_the_whole_store) {
    stores_form(2, SMALL_LIMIT);
    set_records(0, 0, FULL);
    for (unsigned i = 0; i < 3; i++) {
        expect_no_space_for_record(1, "the reserved space of the store is full: it has 8000 bytes");
    }
    assert_int_equal(stores_stats(1).kv_writes_refused, 3);
    stores_fill(1, 0, FULL, VALUE);
    set_records(1, 0, FULL); /* they do not grow */
    delete_key(1, record(0)->key);
    set_records(1, FULL, 1);
}

/* Rules: P43.7 */
STORES_TEST(credentials_have_the_same_shares_in_each_space) {
    certified_form(RIGHTS_OF("all", WRITER, WRITER, WRITER, WRITER), SMALL_LIMIT);
    for (unsigned member = 1; member <= 3; member++) {
        stores_fill(member, 10 * member, FULL / 4, VALUE);
        assert_int_equal(stores_try(member, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
        set_records(member, 10 * member, FULL / 4);
        expect_no_space_for_record(member, "the reserved space of the store is full for this member");
    }
    expect_no_space_for_record(4, "the reserved space of the store is full for members without store:*");
    set_records(0, 0, FULL / 4);

    stores_node(1)->kv->limit = LIMIT;
    set_records(1, 100, FULL);
    assert_int_equal(stores_status(0).reserved_size, SMALL_LIMIT + SMALL_LIMIT / 4);
    assert_int_equal(stores_logged(0, "their share of the reserved space"), 1);
}

/* ---- The writes of others ---- */

/* Rules: P39.11 */
STORES_TEST(stalled_members_write_accept_and_relay_reserved_keys) {
    stores_init(3, SMALL_LIMIT);
    for (unsigned i = 0; i < 3; i++) {
        stores_start(i, 0);
        stores_fill(i, FULL * i, FULL, VALUE);
    }
    STORES_UNTIL(stores_status(0).is_stalled && stores_status(1).is_stalled && stores_status(2).is_stalled,
                 SELKIE_S(40));
    stores_run(SELKIE_S(3));
    for (unsigned i = 0; i < 3; i++) {
        assert_true(stores_status(i).is_stalled);
        set_records(i, i, 1);
        assert_true(has_record(0, i) && has_record(1, i) && has_record(2, i));
    }
}

/* Member 1 has written one record more than member 0 accepts. */
static void overfill_reserved_space(unsigned member_count) {
    form_with_small_members(member_count, 1);
    set_records(1, 0, 2 * FULL + 1);
    assert_int_equal(stores_status(0).reserved_size, 2 * SMALL_LIMIT);
    assert_false(has_record(0, 2 * FULL));
}

/* Rules: P39.11, P43.16 */
STORES_TEST(a_refused_reserved_key_stalls_nobody_and_fails_only_the_waits_for_it) {
    overfill_reserved_space(3);
    assert_int_equal(stores_logged(0, "its reserved space is at twice the limit"), 1);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
        stores_set(2, "a", "1");
        assert_int_equal(stores_wait(2, 0), 0);
        assert_false(stores_status(0).is_stalled);
    }
    stores_restart(0, 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(5));
    delete_key(1, record(0)->key);
    stores_until_equal(SELKIE_S(15));
    assert_int_equal(stores_wait(1, 0), 0);
}

/* Rules: P39.11, P39.17 */
STORES_TEST(a_refused_reserved_key_arrives_once_there_is_space) {
    for (unsigned is_busy = 0; is_busy < 2; is_busy++) {
        overfill_reserved_space(2);
        stores_run(SELKIE_S(20));
        delete_key(1, record(0)->key);
        for (unsigned step = 0; !has_record(0, 2 * FULL); step++) {
            assert_true(step < 2 * (is_busy ? 65 : 7));
            stores_fill(1, 0, is_busy, 1);
            stores_run(SELKIE_MS(500));
        }
    }
}

/* Rules: P39.11, P39.13 */
STORES_TEST(reserved_keys_bypass_a_parent_that_is_too_small_for_them) {
    enum { COUNT = 6 };
    overfill_reserved_space(COUNT);
    for (unsigned number = 100; number < 130; number++) {
        stores_run(SELKIE_S(5));
        set_records(1 + number % (COUNT - 1), number, 1);
        for (unsigned member = 1; member < COUNT; member++) {
            assert_true(has_record(member, number));
        }
    }
}

/* Rules: P39.17 */
STORES_TEST(a_member_that_has_refused_many_reserved_keys_rarely_gets_them_again) {
    form_with_small_members(2, 1);
    set_records(1, 0, 3000);
    stores_run(SELKIE_S(70));
    assert_in_range(stores.network.members[1].sent_bytes / (UINT64_C(3000) * COST), 1, 4);
}

/* ---- Tombstones ---- */

static void expect_flood_to_spare(const char *flooded_prefix, const char *spared_key) {
    char key[SELKIE_KV_KEY_MAX + 1];
    delete_key(0, spared_key);
    stores_run(SELKIE_S(1));
    for (unsigned i = 0; i < 3200; i++) { /* more than 1 MiB */
        snprintf(key, sizeof key, "%s%0245u", flooded_prefix, i);
        delete_key(0, key);
    }
    stores_run(SELKIE_S(61)); /* recent tombstones are not evicted */
    assert_int_not_equal(stores_stats(0).kv_deletes_forgotten, 0);
    assert_true(stores_update(0, spared_key).is_tombstone);
}

/* Rules: P39.7 */
STORES_TEST(a_flood_of_deletes_evicts_no_tombstone_of_the_other_space) {
    const char *const keys[] = {"ban/", "selkie/a"};
    for (unsigned i = 0; i < 2; i++) {
        stores_start_all(1, SMALL_LIMIT);
        expect_flood_to_spare(keys[i], keys[1 - i]);
        certified_form(RIGHTS_OF("all"), SMALL_LIMIT);
        expect_flood_to_spare(keys[i], keys[1 - i]);
    }
}
