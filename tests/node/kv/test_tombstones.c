/* How entries of the key-value store end: deletes, TTLs, tombstones, and ephemeral entries. */
#include "node/kv/scripted.h"

static uint64_t horizon_of(unsigned member) {
    return stores_node(member)->kv->tombstones.horizon;
}

/* Member 0 is synced, and member 1 is scripted. */
static void start_with_scripted_child(void) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    scripted_start(1, 0, 0);
    scripted_connect(true, 0);
}

static struct kv_update expiry_of(struct kv_update value) {
    value.is_tombstone = true;
    value.value_size = 0;
    value.ttl_us = HOURS(1);
    return value;
}

/* ---- Deletes and TTLs ---- */

/* Rules: P39.5 */
STORES_TEST(a_delete_of_a_key_that_we_lack_beats_a_write_that_arrives_later) {
    start_with_scripted_child();
    const uint64_t before = stores_wall_clock(0) - 1;
    stores_delete(0, "a");
    scripted_send_value("a", "1", before, UINT64_MAX);
    assert_string_equal(stores_list(0), "");
    assert_int_equal(stores.hosts[0].changes, 0);
}

/* Rules: P39.5 */
STORES_TEST(an_entry_cannot_be_read_after_its_ttl_even_before_the_timer_runs) {
    stores_start_all(1, LIMIT);
    stores_set_ttl(0, "a", "1", SELKIE_S(2));
    stores_run(SELKIE_MS(1500));
    assert_int_equal(stores_entry(0, "a").ttl_us, SELKIE_MS(500));
    stores.network.now += SELKIE_MS(500);
    assert_string_equal(stores_get(0, "a"), "-");
    stores_run(SELKIE_MS(100));
    assert_string_equal(stores_list(0), "");
    stores_restart(0, -YEAR_S); /* the file knows that it has expired */
    assert_string_equal(stores_list(0), "");
}

/* Rules: P39.5 */
STORES_TEST(a_ttl_needs_no_common_clock_and_leaves_a_tombstone_with_its_version) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_set_ttl(0, "a", "1", SELKIE_S(20));
    const struct kv_update value = stores_update(0, "a");
    stores_run(SELKIE_S(10));
    stores_start(1, YEAR_S);
    stores_run(SELKIE_S(5));
    stores.hosts[0].clock_error_s = DAY_S;
    stores_partition(1, SELKIE_MS(4900));
    stores_expect_everywhere("a=1");
    stores_run(SELKIE_MS(200));
    stores_expect_everywhere("");
    const struct kv_update tombstone = stores_update(1, "a");
    assert_true(tombstone.is_tombstone && tombstone.time == value.time && tombstone.tag == value.tag);
}

/* ---- Expiry that is only an estimate ---- */

/* Rules: P39.6 */
STORES_TEST(the_tombstone_of_an_expiry_elsewhere_gets_the_value_in_return) {
    start_with_scripted_child();
    stores_set_ttl(0, "a", "1", SELKIE_S(100));
    stores_run(SELKIE_MS(50));
    scripted_forget();
    scripted_send_update(expiry_of(stores_update(0, "a")));
    assert_string_equal(stores_list(0), "a=1");
    assert_true(scripted.records[KV_UPDATE] == 1 && !scripted.update.is_tombstone);
}

/* Rules: P39.6 */
STORES_TEST(a_value_replaces_only_an_estimated_tombstone_and_only_with_time_left) {
    struct kv_update value = {"a", "1", 1, 1, .time = 5, .tag = 6, .ttl_us = SELKIE_S(1)};
    start_with_scripted_child();
    scripted_send_update(expiry_of(value));
    scripted_send_update(value);
    assert_string_equal(stores_list(0), "");
    value.ttl_us = SELKIE_S(2);
    scripted_send_update(value);
    assert_string_equal(stores_list(0), "a=1");
    value.ttl_us = SELKIE_S(100);
    scripted_send_update(value); /* which does not prolong it */
    stores_run(SELKIE_S(2));
    scripted_send_update(value); /* now our own timer has expired it */
    assert_string_equal(stores_list(0), "");
    assert_int_equal(scripted.records[KV_UPDATE], 0);
}

/* Rules: P39.6, P39.21 */
STORES_TEST(one_wrong_wall_clock_does_not_expire_an_entry_for_anybody) {
    static const int64_t errors_s[][2] = {{0, YEAR_S}, {0, 80}, {-YEAR_S, 0}, {0, -YEAR_S}}; /* in two runs */
    for (unsigned i = 0; i < 4; i++) {
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_start(1, errors_s[i][0]);
        stores_set_ttl(1, "a", "1", SELKIE_S(100));
        stores_run(SELKIE_S(5));
        stores_restart(1, errors_s[i][1]);
        assert_string_equal(stores_list(1), i % 2 == 0 ? "" : "a=1");
        stores_run(SELKIE_MS(15100)); /* just after the expiry that is 80 s early */
        stores_expect_everywhere("a=1");
        stores_run(SELKIE_S(79));
        stores_expect_everywhere("a=1");
        assert_int_equal(stores.hosts[0].removals, 0);
        stores_run(SELKIE_S(6));
        stores_expect_everywhere("");
    }
}

/* Rules: P39.6, P39.21 */
STORES_TEST(a_member_whose_clock_is_off_by_hours_or_decades_changes_no_ttl) {
    static const int64_t errors_s[] = {7200, -7200, 70 * YEAR_S, -53 * YEAR_S, 0};
    stores_form(3, LIMIT);
    stores_set(0, "keep", "1");
    stores_set_ttl(0, "ban", "2", HOURS(1));
    stores_run(SELKIE_S(1));
    for (size_t i = 0; i < sizeof errors_s / sizeof *errors_s; i++) {
        stores.network.partition = 2;
        stores_restart(2, errors_s[i]);
        stores_run(SELKIE_S(20));
        stores_set(2, "other", "3");
        stores_heal();
        stores_expect_everywhere("ban=2 keep=1 other=3");
    }
    stores_skip(HOURS(1));
    stores_expect_everywhere("keep=1 other=3");
}

/* ---- The lifetime of tombstones ---- */

/* Rules: P39.7 */
STORES_TEST(a_delete_is_kept_for_30_days_and_an_expiry_for_an_hour) {
    stores_form(2, LIMIT);
    stores_delete(0, "deleted");
    const uint64_t deleted_at = stores_wall_clock(0);
    stores_run(SELKIE_S(1));
    stores_set_ttl(0, "expired", "1", SELKIE_S(1));
    stores_run(SELKIE_S(2));
    const struct {
        uint64_t age_us, tombstones, horizon;
    } steps[] = {{HOURS(1), 2, 0},
                 {HOURS(1) + SELKIE_S(3), 1, 0},
                 {DAYS(30) - SELKIE_S(1), 1, 0},
                 {DAYS(30) + SELKIE_S(1), 0, deleted_at}};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        stores_skip(deleted_at + steps[i].age_us - stores_wall_clock(0));
        for (unsigned member = 0; member < 2; member++) {
            assert_int_equal(stores_status(member).tombstones, steps[i].tombstones);
            assert_int_equal(horizon_of(member), steps[i].horizon);
        }
    }
    assert_int_equal(stores_stats(0).kv_deletes_forgotten, 0);
}

/* Rules: P39.7 */
STORES_TEST(an_expiry_is_lasting_if_an_older_value_may_outlive_it) {
    stores_start_all(1, LIMIT);
    stores_set_ttl(0, "early", "", SELKIE_S(30));
    stores_until_equal(SELKIE_S(20));
    stores_set(0, "permanent", "");
    stores_set_ttl(0, "longer", "", SELKIE_S(31));
    stores_set_ttl(0, "shorter", "", SELKIE_S(29));
    stores_delete(0, "deleted");
    stores_set(0, "twice", "");
    stores_set_ttl(0, "twice", "", SELKIE_S(1));
    static const char *const keys[] = {"new", "shorter", "permanent", "longer", "deleted", "twice"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        stores_set_ttl(0, keys[i], "", SELKIE_S(30));
    }
    stores_run(SELKIE_S(31));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        assert_int_equal(stores_update(0, keys[i]).ttl_us > DAYS(29), i >= 2);
    }
    assert_true(stores_update(0, "early").ttl_us > DAYS(29));
}

/* Rules: P39.7 */
STORES_TEST(an_update_becomes_lasting_where_it_replaces_what_its_writer_had_not_seen) {
    struct kv_update update = {"a", "2", 1, 1, .time = KV_TIME_END / 2, .ttl_us = SELKIE_S(1)};
    start_with_scripted_child();
    stores_set(0, "a", "1");
    stores_set(0, "b", "1");
    scripted_send_update(update);
    update.key = "b";
    scripted_send_update(expiry_of(update));
    stores_run(SELKIE_S(2));
    assert_true(stores_update(0, "a").ttl_us > DAYS(29));
    assert_true(stores_update(0, "b").ttl_us > DAYS(29));
}

/* Rules: P39.7, P39.21 */
STORES_TEST(only_running_time_ages_a_tombstone) {
    stores_start_all(1, LIMIT);
    stores_delete(0, "a");
    stores_run(SELKIE_S(16));
    stores_skip(DAYS(10));
    stores_crash(0);
    stores_skip(DAYS(400));
    stores_start(0, 0);
    assert_in_range(stores_update(0, "a").ttl_us, DAYS(20) - SELKIE_S(20), DAYS(20));
}

/* Rules: P39.2, P39.7 */
STORES_TEST(a_tombstone_from_the_future_stays_until_its_time_has_come) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_start(1, 100 * DAY_S);
    stores_delete(1, "a");
    stores_delete(1, "b");
    stores_until_equal(SELKIE_S(5));
    stores_crash(1);
    stores_skip(DAYS(99));
    stores_set(0, "a", "1"); /* which must not lose to the tombstone in the file of member 1 */
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(30));
    stores_expect_everywhere("a=1");
    assert_int_equal(stores_status(0).tombstones, 1);
    stores_crash(1);
    stores_skip(DAYS(2));
    assert_int_equal(stores_status(0).tombstones, 0);
}

/* Rules: P39.7 */
STORES_TEST(tombstones_beyond_their_space_are_evicted_nearest_end_first) {
    enum { COST = SELKIE_KV_ENTRY_COST + 6, CAPACITY = (1 << 20) / COST };
    stores_init(1, 1 << 20);
    stores.hosts[0].has_no_file = true;
    stores_start(0, 0);
    stores_until_equal(SELKIE_S(20));
    stores_delete(0, "oldest");
    const uint64_t oldest_time = stores_wall_clock(0);
    stores_set_ttl(0, "expiry", "", 1);
    stores_run(SELKIE_S(60)); /* until then, they would stay in any case */
    stores_delete_range(0, 0, CAPACITY - 2);
    for (unsigned i = 0; i < 3; i++) {
        stores_run(SELKIE_MS(1));
        assert_int_equal(stores_status(0).tombstones, i == 0 ? CAPACITY : CAPACITY + 1); /* with the expiry */
        assert_int_equal(stores_stats(0).kv_deletes_forgotten, i == 2);
        assert_int_equal(stores_logged(0, "forgets deletes"), i == 2);
        assert_int_equal(horizon_of(0), i == 2 ? oldest_time : 0);
        stores_delete(0, stores_key(CAPACITY + i));
    }

    /* An eviction does not show that a file is older than 30 days. */
    assert_int_equal(kv_tombstones_proven_horizon(stores_node(0)), stores_wall_clock(0) - DAYS(30));
}

/* Rules: P39.7 */
STORES_TEST(the_horizon_comes_only_from_a_synced_neighbour_and_is_never_in_the_future) {
    start_with_scripted_child();
    scripted_connect(false, 1000);
    scripted_send(KV_SYNCED); /* it may have become synced by itself, with less than it had */
    scripted_open((struct kv_opening){.is_synced = true, .horizon = 1000});
    scripted_send(KV_CHECKED);
    assert_int_equal(horizon_of(0), 0);
    scripted_send(KV_SYNCED);
    scripted_connect(true, 999);
    assert_int_equal(scripted.opening.horizon, 1000);
    assert_int_equal(horizon_of(0), 1000);
    scripted_connect(true, INT64_MAX);
    assert_in_range(horizon_of(0), stores_wall_clock(0) - SELKIE_S(1), stores_wall_clock(0));
}

/* ---- Ephemeral entries ---- */

/* Rules: P39.8 */
STORES_TEST(ephemeral_entries_follow_their_member) {
    enum { COST = SELKIE_KV_ENTRY_COST + 2 };
    stores_form(3, LIMIT);
    stores_set(0, "a", "0");
    stores_set_ephemeral(1, "a", "1");
    stores_set_ephemeral(2, "a", "2");
    stores_run(SELKIE_MS(100));
    for (unsigned is_long = 0; is_long <= 1; is_long++) {
        stores_expect_everywhere("a=0 a@1=1 a@2=2");
        stores_partition(2, SELKIE_S(is_long ? 100 : 40));
        assert_string_equal(stores_list(0), "a=0 a@1=1");
        assert_string_equal(stores_list(2), "a=0 a@2=2");
        assert_int_equal(stores_status(0).size, is_long ? 2 * COST : 3 * COST);
        stores_heal();
    }
    stores_expect_everywhere("a=0 a@1=1 a@2=2");
    stores_restart(2, 0);
    assert_string_equal(stores_list(2), "a=0");
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(5)), 0);
    stores_run(SELKIE_S(2));
    stores_crash(1);
    stores_expect_everywhere("a=0");
}

/* Rules: P39.8 */
STORES_TEST(the_entry_of_an_unknown_member_is_hidden_and_left_out_of_reconciliation) {
    struct kv_update update = {
        "a", "1", 1, 1, .time = 5, .member = network_address("10.0.0.9:1"), .is_ephemeral = true};
    update.tag = kv_ephemeral_tag(&update.member, 0);
    start_with_scripted_child();
    scripted_send_update(update);
    assert_string_equal(stores_list(0), "");
    scripted_connect(true, 0);
    scripted_send_empty_list();
    assert_int_equal(scripted.opening.sum, 0);
    assert_int_equal(scripted.records[KV_UPDATE], 0);
    stores_run(SELKIE_S(59));
    assert_int_not_equal(stores_status(0).size, 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_status(0).size, 0);
}

/* Rules: P39.8 */
STORES_TEST(a_member_overwrites_unknown_versions_of_its_own_entries) {
    start_with_scripted_child();
    stores_set_ephemeral(0, "a", "ours");
    struct kv_update update = {
        "a", "x", 1, 1, .time = KV_TIME_END / 2, .member = *node_self(stores_node(0)), .is_ephemeral = true};
    update.tag = kv_ephemeral_tag(&update.member, 0);
    for (unsigned is_unknown_key = 0; is_unknown_key <= 1; is_unknown_key++) {
        update.key = is_unknown_key ? "b" : "a";
        scripted_send_update(update);
        stores_run(SELKIE_MS(50));
        assert_string_equal(stores_list(0), "a@0=ours");
        assert_int_equal(scripted.update.time, update.time + 1);
        assert_int_equal(scripted.update.is_tombstone, is_unknown_key);
    }
}

/* Rules: P39.8 */
STORES_TEST(ephemeral_entries_move_with_their_member_even_if_memory_is_short) {
    stores_form(2, LIMIT);
    stores_set_ephemeral(1, "a", "1");
    assert_int_equal(stores_try(1, "b", "2", SELKIE_S(30), true), 0);
    stores_run(SELKIE_MS(100));
    struct selkie_inet *address = &stores.network.members[1].address;
    address->ip[15] = 8;
    stores.hosts[1].memory.chance = 50;
    while (selkie_node_move(stores_node(1), address) != 0) {
    }
    stores_run(SELKIE_S(1));
    stores.hosts[1].memory.chance = 0;
    stores_run(SELKIE_S(10));
    stores_expect_everywhere("a@7=1 b@7=2");
    stores_run(SELKIE_S(20));
    stores_expect_everywhere("a@7=1");
}

/* Rules: P39.8 */
STORES_TEST(a_member_that_has_moved_refuses_old_values_of_its_former_identity) {
    stores_form(2, LIMIT);
    selkie_node *node = stores_node(1);
    const struct kv_update old = {.key = "a",
                                  .key_size = 1,
                                  .value = "old",
                                  .value_size = 3,
                                  .time = 1,
                                  .is_ephemeral = true,
                                  .member = node->kv->own.identity};
    stores_set_ephemeral(1, "a", "1");
    stores.network.members[1].address.ip[15] = 8;
    assert_int_equal(selkie_node_move(node, &stores.network.members[1].address), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(kv_merge(node, old, 0), 0);
    assert_true(kv_entries_find_for(node, &old)->is_tombstone);
    stores_run(SELKIE_S(70));
    assert_null(kv_entries_find_for(node, &old));
    stores_expect_everywhere("a@7=1");
}
