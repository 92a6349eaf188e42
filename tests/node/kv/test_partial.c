/* A member that knows that it lacks entries says so when it goes on without them. That affects no other member. */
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

/* Rules: P39.19 */
STORES_TEST(a_catch_up_that_is_cut_short_ends_after_15_s_with_an_error) {
    cut_catch_up_short();
    stores_run(SELKIE_S(13));
    assert_false(stores_status(0).is_synced);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(0).is_synced);
    assert_int_equal(stores_logged(0, "cut short"), 1);
    assert_int_equal(stores_stats(0).kv_catch_ups_cut_short, 1);

    stores_start(2, 0);
    stores_until_equal(SELKIE_S(1));
    stores_run(SELKIE_S(1));
    stores_restart(0, 0);
    stores_until_equal(SELKIE_S(20));
    assert_int_equal(stores_stats(0).kv_catch_ups_cut_short + stores_stats(2).kv_catch_ups_cut_short, 0);
}

/* Rules: P39.19, P39.23 */
STORES_TEST(restarts_do_not_hide_that_a_catch_up_was_cut_short) {
    cut_catch_up_short();
    for (unsigned i = 0; i < 2; i++) {
        stores_restart(0, 0);
        assert_int_equal(selkie_node_kv_init(stores_node(0)), 0); /* it would wait for the member of its snapshot */
        stores_run(SELKIE_S(19));
        assert_false(stores_status(0).is_synced);
    }
    stores_run(SELKIE_S(2));
    assert_true(stores_status(0).is_synced && stores_stats(0).kv_catch_ups_cut_short == 1);
}

/* Rules: P39.11 */
STORES_TEST(a_stall_that_ends_because_its_source_is_gone_is_reported) {
    stall_synced_member();
    stores_crash(0);
    stores_run(SELKIE_S(40));
    assert_true(!stores_status(1).is_stalled && stores_stats(1).kv_catch_ups_cut_short == 1);
}

/* Rules: P39.19 */
STORES_TEST(a_catch_up_in_which_we_stalled_was_cut_short) {
    stores_init(2, 20000);
    stores_start(0, 0);
    stores_fill(0, 0, 8, 1000);
    stores_run(SELKIE_S(16));
    stores.network.options.kv_size = 2000;
    stores_start(1, 0);
    STORES_UNTIL(stores_status(1).is_stalled && stores_status(1).has_met_member, SELKIE_S(5));
    stores_crash(0);
    stores_run(SELKIE_S(40));
    assert_true(stores_status(1).waits_for_seeds); /* its only seed has taken the store with it */
    assert_int_equal(selkie_node_kv_init(stores_node(1)), 0);
    STORES_UNTIL(stores_status(1).is_synced, SELKIE_S(15));
    assert_int_equal(stores_stats(1).kv_catch_ups_cut_short, 1);
}

/* Rules: P39.19 */
STORES_TEST(another_newcomer_does_not_hide_that_a_catch_up_was_cut_short) {
    cut_catch_up_short();
    stores_run(SELKIE_S(10));
    assert_false(stores_status(0).is_synced);
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(16));
    assert_int_equal(stores_stats(0).kv_catch_ups_cut_short, 1);
}

/* Rules: P39.18, P39.19 */
STORES_TEST(the_return_of_the_source_with_its_file_ends_the_wait) {
    cut_catch_up_short();
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.was_synced = true});
    scripted_send(KV_CHECKED);
    SCRIPTED_SEND("\x19\x01"); /* Synced, with a flag that is reserved and must be ignored */
    assert_true(stores_status(0).is_synced);
    assert_int_equal(stores_stats(0).kv_catch_ups_cut_short, 0);
}

/* Rules: P39.19 */
STORES_TEST(a_member_with_a_synced_file_does_not_wait_for_a_source_that_is_gone) {
    stores_form(2, LIMIT);
    stores_crash(1);
    stores_restart(0, 0);
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.is_synced = true, .was_synced = true, .count = 2, .sum = 1});
    stores_crash(1);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
    assert_int_equal(stores_stats(0).kv_catch_ups_cut_short, 0);
}

/* Rules: P39.11, P39.19 */
STORES_TEST(a_stalled_member_holds_up_no_newcomer) {
    stall_synced_member();
    stores_crash(0);
    stores_put_file(0, NULL, 0);
    stores.network.options.kv_size = 20000;
    stores_start(0, 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
}

/* Rules: P39.23 */
STORES_TEST(the_file_of_a_stalled_member_does_not_pass_for_the_whole_store) {
    stall_synced_member();
    stores_restart(1, 0);
    assert_false(stores_node(1)->kv->file.has_matched);
}

/* Rules: P39.11, P39.18 */
STORES_TEST(a_stalled_member_is_complete_after_deletes_or_a_restart_with_a_larger_limit) {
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

/* Rules: P39.18 */
STORES_TEST(a_newcomer_can_pass_a_whole_store_to_a_member_with_a_damaged_file) {
    stores_form(3, LIMIT);
    stores_fill(0, 0, 20, 1000);
    stores_run(SELKIE_S(1));
    stores_put_file(0, NULL, 0);
    stores.hosts[1].file.bytes[stores.hosts[1].file.size / 2] ^= 1;
    for (unsigned i = 0; i < 3; i++) {
        stores_restart(i, 0);
    }
    STORES_UNTIL(stores_status(1).is_synced, SELKIE_S(5));
    assert_int_equal(stores_status(1).entries, 20);
}

/* Rules: P39.21 */
STORES_TEST(zeros_at_the_end_of_a_file_are_a_torn_append) {
    stores_form(1, LIMIT);
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(1));
    const size_t last_block = stores.hosts[0].file.size;
    stores_set(0, "b", "2");
    stores_run(SELKIE_S(1));
    const struct stores_file whole = stores_copy_file(0);
    for (size_t written = last_block; written <= whole.size; written++) {
        unsigned char bytes[4096] = {0};
        memcpy(bytes, whole.bytes, written);
        stores_crash(0);
        stores_put_file(0, bytes, sizeof bytes);
        stores_start(0, 0);
        assert_int_equal(stores.hosts[0].loaded, SELKIE_KV_FILE_TORN);
        assert_string_equal(stores_list(0), written < whole.size ? "a=1" : "a=1 b=2");
    }
    free(whole.bytes);
}
