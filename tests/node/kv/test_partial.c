/* A member that knows that it lacks entries says so, also after a restart, and so do those that catch up from it. */
#include "node/kv/scripted.h"

/* Member 0 has one of the two entries of a synced member, which has crashed. */
static void cut_catch_up_short(void) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.is_synced = true, .was_synced = true, .count = 2, .sum = 1});
    scripted_send_value("a", "1", 5, 1);
    stores_crash(1);
    stores_run(SELKIE_S(1));
}

/* Member 1 was synced, and is stalled by the entries of member 0. */
static void stall_synced_member(void) {
    stores_init(2, 20000);
    stores_start(0, 0);
    stores.network.options.kv_size = 2000;
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    stores_fill(0, 0, 8, 1000);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(1).is_stalled);
}

/* Rules: P39.18 */
static void a_catch_up_that_is_cut_short_counts_after_60_s_and_without_a_horizon(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(0, 0);
    kv_tombstones_raise_horizon(stores_node(0), 1000);
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.is_synced = true, .count = 2, .sum = 1});
    stores_run(SELKIE_S(2));
    scripted_send_value("a", "1", 5, 1);
    stores_crash(1);
    stores_run(SELKIE_MS(59900));
    assert_false(stores_status(0).is_synced);
    stores_run(SELKIE_MS(200));
    assert_true(stores_status(0).is_synced && stores_status(0).is_incomplete);
    assert_int_equal(stores_logged(0, "cut short"), 1);
    scripted_start(1, 0, 0);
    scripted_connect(false, 0);
    scripted_send(KV_SYNCED); /* which it can have from us */
    assert_true(scripted.opening.horizon == 0 && !scripted.opening.was_synced);
    scripted_open((struct kv_opening){.was_synced = true}); /* the source, which has restarted */
    assert_true(stores_status(0).is_incomplete);
    scripted_send(KV_CHECKED);
    assert_false(stores_status(0).is_incomplete);
    scripted_connect(true, 0);
    assert_true(scripted.opening.horizon == 1000 && scripted.opening.was_synced);
}

/* Rules: P39.18 */
static void a_member_that_became_synced_from_us_does_not_complete_our_store(void **state) {
    (void)state;
    cut_catch_up_short();
    stores_run(SELKIE_S(60));
    scripted_start(2, 0, 0);
    scripted_open((struct kv_opening){.was_synced = true, .count = 1, .sum = 1});
    scripted_send(KV_CHECKED);
    assert_true(stores_status(0).is_incomplete);

    scripted_open((struct kv_opening){.was_synced = true, .count = 2, .sum = 2});
    scripted_send_value("b", "2", 5, 1); /* it has something that we lack, as our source at another address would */
    scripted_send(KV_CHECKED);
    assert_false(stores_status(0).is_incomplete);
}

/* Rules: P39.18 */
static void an_inherited_incomplete_state_outlasts_its_source_for_a_day(void **state) {
    (void)state;
    cut_catch_up_short();
    stores_run(SELKIE_S(60));
    stores_start(2, 0);
    stores_run(SELKIE_S(5));
    stores_crash(0);
    stores_run(SELKIE_S(60));
    stores_skip(HOURS(23));
    assert_true(stores_status(2).is_incomplete);
    stores_skip(HOURS(1));
    assert_false(stores_status(2).is_incomplete);
}

/* Rules: P39.18 */
static void a_member_that_can_only_catch_up_from_a_stalled_member_is_incomplete(void **state) {
    (void)state;
    stall_synced_member();
    stores_crash(0);
    stores_put_file(0, NULL, 0);
    stores.network.options.kv_size = 20000;
    stores_start(0, 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(30));
    assert_true(stores_status(0).is_incomplete && stores_status(0).entries < 8);
}

/* Rules: P39.18 */
static void a_catch_up_in_which_we_stalled_was_cut_short(void **state) {
    (void)state;
    stores_init(2, 20000);
    stores_start(0, 0);
    stores_fill(0, 0, 8, 1000);
    stores_run(SELKIE_S(16));
    stores.network.options.kv_size = 2000;
    stores_start(1, 0);
    STORES_UNTIL(stores_status(1).is_stalled && stores_status(1).has_met_member, SELKIE_S(5));
    stores_crash(0);
    stores_run(SELKIE_S(59));
    assert_false(stores_status(1).is_synced);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(1).is_synced && stores_status(1).is_incomplete);
}

/* Rules: P39.18 */
static void a_restart_does_not_end_the_wait_after_a_catch_up_was_cut_short(void **state) {
    (void)state;
    cut_catch_up_short();
    stores_restart(0, 0);
    stores_run(SELKIE_S(59));
    assert_false(stores_status(0).is_synced);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(0).is_incomplete);
}

/* Rules: P39.18 */
static void an_older_newcomer_waits_with_a_member_whose_catch_up_was_cut_short(void **state) {
    (void)state;
    cut_catch_up_short();
    stores_start(2, -YEAR_S);
    stores_run(SELKIE_S(55));
    assert_false(stores_status(0).is_synced || stores_status(2).is_synced);
    stores_until_equal(SELKIE_S(10));
    stores_run(SELKIE_S(2));
    assert_true(stores_status(0).is_incomplete && stores_status(2).is_incomplete);
}

/* Rules: P39.18 */
static void the_return_of_the_source_with_its_file_ends_the_wait(void **state) {
    (void)state;
    cut_catch_up_short();
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.was_synced = true});
    scripted_send(KV_CHECKED);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(5));
    assert_false(stores_status(0).is_incomplete);
}

/* Rules: P39.18, P39.20 */
static void incomplete_members_stay_incomplete_through_restarts(void **state) {
    (void)state;
    cut_catch_up_short();
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(65));
    for (unsigned restarted = 1; restarted <= 3; restarted++) { /* the bits are members 0 and 2 */
        stores_run(SELKIE_S(2));
        for (unsigned i = 0; i < 2; i++) {
            if ((restarted >> i & 1) != 0) {
                stores_restart(2 * i, 0);
            }
        }
        stores_until_equal(SELKIE_S(20));
        stores_run(SELKIE_S(2));
        assert_true(stores_status(0).is_incomplete && stores_status(2).is_incomplete);
    }
}

/* Rules: P39.11, P39.18 */
static void a_stall_that_ends_because_its_source_is_gone_leaves_the_store_incomplete(void **state) {
    (void)state;
    for (unsigned restarts = 0; restarts <= 1; restarts++) {
        stall_synced_member();
        stores_crash(0);
        if (restarts) {
            stores_restart(1, 0);
        }
        stores_run(SELKIE_S(40));
        assert_true(!stores_status(1).is_stalled && stores_status(1).is_incomplete);
        stores_put_file(0, NULL, 0);
        stores.network.options.kv_size = 20000;
        stores_start(0, 0);
        stores_until_equal(SELKIE_S(30));
        stores_run(SELKIE_S(2));
        assert_true(stores_status(0).is_incomplete && stores_status(1).is_incomplete);
    }
}

/* Rules: P39.11, P39.18 */
static void a_stalled_member_is_complete_after_deletes_or_a_restart_with_a_larger_limit(void **state) {
    (void)state;
    for (unsigned restarts = 0; restarts <= 1; restarts++) {
        stall_synced_member();
        if (restarts) {
            stores.network.options.kv_size = 20000;
            stores_restart(1, 0);
        } else {
            stores_delete_range(0, 0, 7);
        }
        stores_run(SELKIE_S(30));
        assert_true(stores_status(1).is_synced && !stores_status(1).is_stalled);
        assert_int_equal(stores_logged(1, "entries may be missing"), 0);
    }
}

/* Rules: P39.18, P39.23 */
static void a_damaged_file_leaves_the_store_incomplete_unless_another_member_was_synced(void **state) {
    (void)state;
    for (unsigned count = 1; count <= 2; count++) {
        stores_form(count, LIMIT);
        stores_fill(0, 0, 20, 1000);
        stores_run(SELKIE_S(1));
        stores.hosts[0].file.bytes[stores.hosts[0].file.size / 2] ^= 1;
        for (unsigned i = 0; i < count; i++) {
            stores_restart(i, 0);
        }
        stores_until_equal(SELKIE_S(16));
        assert_int_equal(stores_status(0).is_incomplete, count == 1);
    }
}

/* Rules: P39.18, P39.23 */
static void the_merge_of_a_damaged_file_leaves_the_store_incomplete(void **state) {
    (void)state;
    enum selkie_kv_file loaded;
    stores_form(1, LIMIT);
    stores_fill(0, 0, 20, 1000);
    stores_run(SELKIE_S(1));
    const struct stores_file file = stores_copy_file(0);
    stores_crash(0);
    stores_put_file(0, NULL, 0);
    stores_start(0, 0);
    file.bytes[file.size / 2] ^= 1;
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
    assert_true(stores_status(0).is_incomplete);
    file.bytes[file.size / 2] ^= 1;
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), 0);
    assert_false(stores_status(0).is_incomplete);
    free(file.bytes);
}

/* Member 0 is off, and its file of 20 entries is damaged in the middle. */
static void damage_only_file(unsigned count) {
    stores_init(count, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, 20, 1000);
    stores_run(SELKIE_S(16));
    stores_crash(0);
    stores.hosts[0].file.bytes[stores.hosts[0].file.size / 2] ^= 1;
}

static void expect_incomplete(unsigned member) {
    assert_true(stores_status(member).is_incomplete);
}

/* Rules: P39.18 */
static void a_member_is_incomplete_from_the_moment_that_it_is_synced_from_an_incomplete_one(void **state) {
    (void)state;
    damage_only_file(2);
    stores.hosts[1].on_synced = expect_incomplete;
    stores_start(0, 0);
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    stores_run(SELKIE_MS(100));
    stores_restart(1, 0);
    stores_run(SELKIE_S(30));
    assert_true(stores_status(0).is_incomplete && stores_status(1).is_incomplete);
}

/* Rules: P39.18 */
static void a_member_is_complete_once_its_source_is(void **state) {
    (void)state;
    enum selkie_kv_file loaded;
    damage_only_file(2);
    const struct stores_file whole = stores_copy_file(0);
    whole.bytes[whole.size / 2] ^= 1;
    stores_start(0, 0);
    stores_start(1, 0);
    stores_run(SELKIE_S(30));
    assert_int_equal(selkie_node_kv_merge(stores_node(0), whole.bytes, whole.size, false, &loaded), 0);
    STORES_UNTIL(!stores_status(1).is_incomplete, SELKIE_S(5));
    assert_int_equal(stores_status(1).entries, 20);
    free(whole.bytes);
}

/* Rules: P39.18 */
static void neither_an_old_file_nor_a_new_cluster_completes_a_store(void **state) {
    (void)state;
    for (unsigned is_first = 0; is_first <= 1; is_first++) {
        damage_only_file(2);
        assert_int_equal(stores.hosts[1].file.size, 0);
        stores_start(1, 0);
        stores_set(1, "other", "1");
        STORES_UNTIL(stores_status(1).is_synced, SELKIE_S(16));
        stores_run(SELKIE_S(1));
        if (!is_first) {
            stores_crash(1);
        }
        stores_start(0, 0);
        if (!is_first) {
            stores_run(SELKIE_S(16));
            stores_start(1, 0);
        }
        stores_until_equal(SELKIE_S(30));
        stores_run(SELKIE_S(30));
        assert_true(stores_status(0).is_incomplete);
    }
}

/* Rules: P39.18 */
static void a_newcomer_can_pass_a_whole_store_to_a_member_with_a_damaged_file(void **state) {
    (void)state;
    stores_form(3, LIMIT);
    stores_fill(0, 0, 20, 1000);
    stores_run(SELKIE_S(1));
    stores_put_file(0, NULL, 0);
    stores.hosts[1].file.bytes[stores.hosts[1].file.size / 2] ^= 1;
    for (unsigned i = 0; i < 3; i++) {
        stores_restart(i, 0);
    }
    stores_until_equal(SELKIE_S(5));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(stores_logged(i, "entries may be missing"), 0);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORES_TEST(a_catch_up_that_is_cut_short_counts_after_60_s_and_without_a_horizon),
        STORES_TEST(a_member_that_became_synced_from_us_does_not_complete_our_store),
        STORES_TEST(an_inherited_incomplete_state_outlasts_its_source_for_a_day),
        STORES_TEST(a_member_that_can_only_catch_up_from_a_stalled_member_is_incomplete),
        STORES_TEST(a_catch_up_in_which_we_stalled_was_cut_short),
        STORES_TEST(a_restart_does_not_end_the_wait_after_a_catch_up_was_cut_short),
        STORES_TEST(an_older_newcomer_waits_with_a_member_whose_catch_up_was_cut_short),
        STORES_TEST(the_return_of_the_source_with_its_file_ends_the_wait),
        STORES_TEST(incomplete_members_stay_incomplete_through_restarts),
        STORES_TEST(a_stall_that_ends_because_its_source_is_gone_leaves_the_store_incomplete),
        STORES_TEST(a_stalled_member_is_complete_after_deletes_or_a_restart_with_a_larger_limit),
        STORES_TEST(a_damaged_file_leaves_the_store_incomplete_unless_another_member_was_synced),
        STORES_TEST(the_merge_of_a_damaged_file_leaves_the_store_incomplete),
        STORES_TEST(a_member_is_incomplete_from_the_moment_that_it_is_synced_from_an_incomplete_one),
        STORES_TEST(a_member_is_complete_once_its_source_is),
        STORES_TEST(neither_an_old_file_nor_a_new_cluster_completes_a_store),
        STORES_TEST(a_newcomer_can_pass_a_whole_store_to_a_member_with_a_damaged_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
