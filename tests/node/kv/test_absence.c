/* Members that miss deletes for days: what stays deleted, what returns, and that absence alone deletes nothing. */
#include "node/kv/scripted.h"

static void form_with_two_values(void) {
    stores_form(3, LIMIT);
    stores_set(0, "gone", "1");
    stores_set(0, "keep", "2");
    stores_run(SELKIE_S(1));
}

static void start_and_catch_up(unsigned member) {
    stores_start(member, 0);
    stores_until_equal(SELKIE_S(60));
    stores_run(SELKIE_S(1));
}

/* ---- Members that were off ---- */

/* Rules: P39.7, P39.16 */
STORES_TEST(a_member_that_was_off_for_20_or_40_days_brings_nothing_back) {
    for (unsigned days = 20; days <= 40; days += 20) {
        const bool is_stale = days > 30;
        form_with_two_values();
        stores_crash(2);
        stores_delete(0, "gone");
        stores_run(SELKIE_S(1));
        stores_skip(DAYS(days));
        stores_run(SELKIE_S(30));
        assert_int_equal(stores_status(0).tombstones, !is_stale);
        const unsigned changes = stores.hosts[0].changes;
        start_and_catch_up(2);
        stores_expect_everywhere("keep=2");
        assert_int_equal(stores.hosts[0].changes, changes);
        assert_int_equal(stores_stats(2).kv_entries_repaired, is_stale);
        assert_int_equal(stores_logged(2, "dropped 1 of its entries"), is_stale);
        const char *suffix = stores_status(2).backup_suffix;
        assert_string_equal(suffix != NULL ? suffix : "", is_stale ? ".stale" : "");
        stores_restart(2, 0);
        assert_string_equal(stores_list(2), "keep=2");
    }
}

/* Rules: P39.7 */
STORES_TEST(a_value_that_a_brief_value_replaced_stays_away) {
    form_with_two_values();
    stores_crash(2);
    stores_set_ttl(0, "gone", "brief", SELKIE_S(10));
    stores_run(SELKIE_S(30));
    stores_skip(DAYS(5));
    start_and_catch_up(2);
    stores_expect_everywhere("keep=2");
}

/* Rules: P39.16 */
STORES_TEST(nothing_is_lost_if_all_were_off_for_400_days_and_the_first_returns_empty) {
    form_with_two_values();
    for (unsigned i = 0; i < 3; i++) {
        stores_crash(i);
    }
    stores_skip(DAYS(400));
    stores_put_file(0, NULL, 0);
    stores_start(0, 0);
    assert_int_equal(selkie_node_kv_init(stores_node(0)), 0); /* it would wait for the members of its snapshot */
    stores_set(0, "new", "3");
    stores_delete(0, "other");
    stores_until_equal(SELKIE_S(20));
    stores_start(1, 0);
    start_and_catch_up(2);
    stores_expect_everywhere("gone=1 keep=2 new=3");
}

/* Rules: P39.16, P39.20 */
STORES_TEST(the_file_of_a_store_without_changes_does_not_become_stale) {
    stores_form(1, LIMIT);
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(1));
    const unsigned writes = stores.hosts[0].writes;
    stores_skip(HOURS(23));
    assert_int_equal(stores.hosts[0].writes, writes);
    stores_skip(HOURS(2));
    assert_int_equal(stores.hosts[0].writes, writes + 1);
    stores_skip(DAYS(40));
    stores_restart(0, 29 * DAY_S);
    assert_null(stores_status(0).backup_suffix);
}

/* ---- The conditions under which a loaded value is dropped ---- */

struct return_case {
    int64_t file_age_s;
    uint64_t horizon_lead_us; /* over the latest time in the file */
    bool is_neighbour_synced, was_synced_before;
    const char *list;
};

static void return_to_empty_neighbour(struct return_case given) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_set(0, "loaded", "1");
    stores_run(SELKIE_MS(1));
    stores_delete(0, "latest");
    const uint64_t latest_time = stores_wall_clock(0);
    stores_run(SELKIE_MS(100));
    stores_restart(0, given.file_age_s);
    stores_set(0, "written", "2");
    stores_run(given.was_synced_before ? SELKIE_S(16) : 0);
    scripted_start(1, 0, given.file_age_s);
    scripted_connect(given.is_neighbour_synced, latest_time + given.horizon_lead_us);
    assert_string_equal(stores_list(0), given.list);
    assert_int_equal(scripted.records[KV_UPDATE], stores_status(0).entries + 1);
}

/* Rules: P39.16 */
STORES_TEST(a_loaded_value_is_dropped_only_if_all_conditions_hold) {
    const int64_t stale_s = 30 * DAY_S + 1;
    return_to_empty_neighbour((struct return_case){stale_s, 1, true, false, "written=2"});
    return_to_empty_neighbour((struct return_case){stale_s - 2, 1, true, false, "loaded=1 written=2"});
    return_to_empty_neighbour((struct return_case){stale_s, 0, true, false, "loaded=1 written=2"});
    return_to_empty_neighbour((struct return_case){stale_s, 1, false, false, "loaded=1 written=2"});
    return_to_empty_neighbour((struct return_case){stale_s, 1, true, true, "loaded=1 written=2"});
}

/* Rules: P39.6, P39.15, P39.16 */
STORES_TEST(empty_lists_the_highest_horizon_and_expired_tombstones_remove_nothing) {
    static const char *const keys[] = {"a", "b", "c"};
    stores_init(4, LIMIT);
    stores_start(0, 0);
    stores_set(0, "a", "1");
    stores_set_ttl(0, "b", "2", DAYS(100));
    stores_run(SELKIE_S(1));
    for (unsigned i = 0; i < 3; i++) {
        stores_restart(i, 40 * DAY_S); /* so the values come from a stale file */
    }
    stores_set(1, "c", "3");
    stores_until_equal(SELKIE_S(5));
    scripted_start(3, 0, 41 * DAY_S);
    for (scripted.neighbour = 0; scripted.neighbour < 3; scripted.neighbour++) {
        STORES_UNTIL(network_status(&stores.network, 3, scripted.neighbour) == SELKIE_MEMBER_ALIVE, SELKIE_S(5));
        scripted_forget();
        scripted_connect(true, INT64_MAX);
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            struct kv_update tombstone = stores_update(0, keys[i]);
            kv_update_make_tombstone(stores_node(0), &tombstone);
            scripted_send_update(tombstone);
        }
        scripted_send_empty_list();
        assert_true(scripted.records[KV_UPDATE] >= 3);
    }
    stores_crash(3);
    stores_run(SELKIE_S(10));
    stores_expect_everywhere("a=1 b=2 c=3");
    stores_restart(2, 40 * DAY_S);
    stores_until_equal(SELKIE_S(5));
    stores_expect_everywhere("a=1 b=2 c=3");
    assert_int_equal(stores.hosts[0].removals + stores.hosts[1].removals + stores.hosts[2].removals, 0);
}

/* ---- Partitions ---- */

/* The second case is the documented limit: running members never drop a value. */
/* Rules: P39.7, P39.16 */
STORES_TEST(a_partition_loses_no_write_and_undoes_a_delete_only_after_30_days) {
    for (unsigned days = 29; days <= 31; days += 2) {
        form_with_two_values();
        stores_partition(2, SELKIE_S(30));
        stores_delete(0, "gone");
        stores_set(2, "side", "3");
        stores_run(SELKIE_S(1));
        stores_skip(DAYS(days));
        stores_heal();
        stores_expect_everywhere(days < 30 ? "keep=2 side=3" : "gone=1 keep=2 side=3");
    }
}
