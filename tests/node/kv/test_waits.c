/* Waiting until the writes of a member are on all members and on disks, and leaving. */
#include "node/kv/certified.h"
#include "node/kv/scripted.h"
#include "selkie/private/kv.h"

static void expect_missing(unsigned member, unsigned missing) {
    assert_int_equal(stores.hosts[member].waited.missing_total, 1);
    assert_memory_equal(&stores.hosts[member].missing, node_self(stores_node(missing)), sizeof(struct selkie_inet));
}

/* Returns how many of the files that survive a power cut have the key. */
static unsigned count_disks_after_power_cut(const char *key) {
    unsigned disks = 0;
    for (unsigned i = 0; i < stores.network.count; i++) {
        stores_cut_power(i);
        stores_start(i, 0);
        disks += strcmp(stores_get(i, key), "-") != 0;
    }
    return disks;
}

/* Bit i of `has_file` is for member i. */
static void form_with_files(unsigned count, unsigned has_file) {
    stores_init(count, LIMIT);
    for (unsigned i = 0; i < count; i++) {
        stores.hosts[i].has_no_file = (has_file >> i & 1) == 0;
        stores_start(i, 0);
    }
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_MS(200));
}

/* ---- Marks ---- */

static void send_mark(struct selkie_inet member, uint64_t origin) {
    scripted_send_record((struct kv_record){.type = KV_MARK, .mark = {member, origin, 1, {0}}}, NULL, 0);
}

/* Rules: P39.24 */
STORES_TEST(a_mark_follows_checked_and_all_updates) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, 10, 10000);
    stores_until_equal(SELKIE_S(16));
    scripted_start(1, 0, 0);
    assert_int_equal(selkie_node_kv_wait(stores_node(0), 0, NULL), 0);
    scripted_connect(false, 0);
    STORES_UNTIL(scripted.records[KV_SCOPED_MARK] > 0, SELKIE_S(1));
    assert_string_equal(scripted.order, "ASEUCYM");
    scripted_forget();
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(1));
    stores_set(0, "b", "2"); /* which waits for its batch */
    assert_int_equal(selkie_node_kv_wait(stores_node(0), 0, NULL), 0);
    stores_run(SELKIE_MS(50));
    assert_string_equal(scripted.order, "UM");
}

/* Rules: P39.24 */
STORES_TEST(a_mark_counts_after_checked_goes_on_while_its_member_is_active_and_is_forgotten) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    scripted_start(2, 0, 0);
    scripted_open((struct kv_opening){0});
    send_mark(*node_self(stores_node(2)), 1);
    scripted_send(KV_CHECKED);
    send_mark(*node_self(stores_node(2)), 2);
    send_mark(network_address("10.0.0.9:1"), 3);
    stores_run(SELKIE_S(29));
    for (uint64_t origin = 1; origin <= 3; origin++) {
        assert_int_equal(kv_marks_find(stores_node(0), origin) != NULL, origin >= 2);
        assert_int_equal(kv_marks_find(stores_node(1), origin) != NULL, origin == 2);
    }
    assert_int_equal(scripted.records[KV_MARK], 1); /* the echo of origin 2 */
    stores_run(SELKIE_S(22));
    assert_null(kv_marks_find(stores_node(0), 2));
}

/* Rules: P39.11, P39.24 */
STORES_TEST(a_stalled_member_confirms_no_wait_until_it_has_caught_up) {
    stores_init(3, 20000);
    stores_start(0, 0);
    stores_start(1, 0);
    stores.network.options.kv_size = 4000;
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(5));
    stores_fill(1, 0, 8, 1000);
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    expect_missing(1, 2);
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(100), NULL), 0);
    stores_run(SELKIE_S(60)); /* longer than members keep a mark */
    assert_int_equal(stores.hosts[1].waits, 1);
    stores_delete(0, stores_key(0));
    STORES_UNTIL(stores.hosts[1].waits == 2, SELKIE_S(12));
    assert_int_equal(stores.hosts[1].waited.error, 0);
    assert_int_equal(stores_status(2).digest, stores_status(1).digest);
}

/* Rules: P39.24 */
STORES_TEST(a_mark_that_members_have_from_a_lost_past_confirms_nothing) {
    stores_form(2, LIMIT);
    const struct kv_mark_record lost = {
        *node_self(stores_node(1)), stores_node(1)->kv->confirmations.origin, INT64_MAX, {0}};
    kv_marks_raise(stores_node(0), &lost, 0);
    kv_link_break(stores_node(0), stores_link(0, 1), SELKIE_S(1));
    stores_set(1, "a", "1");
    assert_int_equal(stores_wait(1, 0), 0);
    assert_string_equal(stores_list(0), "a=1");
}

/* Rules: P39.24 */
STORES_TEST(a_pause_of_5_s_and_a_new_identity_draw_a_new_origin) {
    stores_form(2, LIMIT);
    const uint64_t *origin = &stores_node(1)->kv->confirmations.origin;
    uint64_t former = *origin;
    stores_skip(SELKIE_S(5));
    assert_int_equal(*origin, former);
    stores_skip(SELKIE_S(7));
    assert_int_not_equal(*origin, former);
    former = *origin;
    stores_set(1, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL), 0);
    stores.network.members[1].address.ip[15] = 8;
    assert_int_equal(selkie_node_move(stores_node(1), &stores.network.members[1].address), 0);
    STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(6));
    assert_int_not_equal(*origin, former);
    assert_int_equal(stores.hosts[1].waited.error, 0);
    assert_string_equal(stores_list(0), "a=1");
}

/* ---- Members ---- */

/* Rules: P39.24, P39.25 */
STORES_TEST(a_wait_ends_when_the_file_and_all_members_have_the_writes) {
    stores_form(12, LIMIT);
    assert_int_equal(stores_wait(11, 0), 0);
    stores.network.loss_percent = 5;
    for (unsigned round = 0; round < 12; round++) {
        stores_set(11, "a", "1");
        stores_set_ephemeral(11, "e", "2");
        if (round % 2 == 1) {
            stores_delete(11, "a");
        }
        assert_int_equal(stores_wait(11, 0), 0);
        stores_expect_everywhere(round % 2 == 1 ? "e@11=2" : "a=1 e@11=2");
        assert_true(stores_status(11).is_flushed && stores.hosts[11].synced_size == stores.hosts[11].file.size);
    }
}

/* Rules: P39.25 */
STORES_TEST(a_wait_names_what_is_missing) {
    stores_form(3, LIMIT);
    struct stores_host *host = &stores.hosts[1];
    host->disk_error = "no space left";
    stores_set(1, "a", "1");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_NOT_STORED);
    host->disk_error = NULL;
    assert_int_equal(stores_wait(1, 0), 0);
    stores.network.members[2].paused_until = stores.network.now + SELKIE_MS(2500);
    stores_set(1, "a", "2");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(host->waited.missing_total, 1);
    assert_memory_equal(&host->missing, node_self(stores_node(2)), sizeof host->missing);
    host->is_disk_slow = true;
    stores_set(1, "a", "3");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_NOT_STORED);
    for (unsigned i = 0; i <= SELKIE_KV_WAITS_MAX; i++) {
        assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL),
                         i < SELKIE_KV_WAITS_MAX ? 0 : SELKIE_NODE_E_BUSY);
    }
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(1)), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(host->waits, 4 + SELKIE_KV_WAITS_MAX);
    assert_int_equal(host->waited.error, SELKIE_NODE_E_LEAVING);
}

/* Rules: P39.25 */
STORES_TEST(a_wait_does_not_succeed_before_the_node_has_joined) {
    stores_init(2, LIMIT);
    stores_start(1, 0);
    stores_set(1, "a", "1");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(stores.hosts[1].waited.missing_total, 0);
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(30), NULL), 0);
    stores_start(0, 0);
    STORES_UNTIL(stores.hosts[1].waits == 2, SELKIE_S(30));
    assert_int_equal(stores.hosts[1].waited.error, 0);
    assert_int_equal(count_disks_after_power_cut("a"), 2);
}

/* Rules: P39.25 */
STORES_TEST(a_wait_goes_on_without_a_member_that_has_failed) {
    stores_form(3, LIMIT);
    stores_crash(0);
    stores_set(2, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(2), SELKIE_S(60), NULL), 0);
    STORES_UNTIL(stores.hosts[2].waits > 0, SELKIE_S(40));
    assert_int_equal(stores.hosts[2].waited.error, 0);
    assert_int_equal(network_status(&stores.network, 2, 0), SELKIE_MEMBER_FAILED);
    assert_string_equal(stores_list(1), "a=1");
}

/* Rules: P39.25 */
STORES_TEST(a_wait_fails_at_both_ends_of_a_cut_path_although_the_write_arrives) {
    stores_form(3, LIMIT);
    stores_cut(1, 2);
    for (unsigned end = 1; end <= 2; end++) {
        stores_set(end, "a", end == 1 ? "1" : "2");
        assert_int_equal(stores_wait(end, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
        expect_missing(end, 3 - end);
        assert_string_equal(stores_get(3 - end, "a"), end == 1 ? "1" : "2");
    }
    stores_set(0, "a", "3");
    assert_int_equal(stores_wait(0, 0), 0);
}

/* ---- Disks ---- */

/* Rules: P39.25 */
STORES_TEST(a_confirmed_write_survives_a_power_cut_on_two_disks_or_on_all_that_exist) {
    static const unsigned file_counts[] = {0, 1, 1, 2, 1, 2, 2, 3};
    for (unsigned has_file = 0; has_file < 8; has_file++) {
        form_with_files(3, has_file);
        stores_set(2, "a", "1");
        assert_int_equal(stores_wait(2, 0), 0);
        const uint64_t reported = stores.hosts[2].waited.disks;
        assert_in_range(reported, min_u64(file_counts[has_file], 2), count_disks_after_power_cut("a"));
        assert_true(stores.hosts[2].has_no_file || stores_status(2).entries == 1);
    }
}

/* Rules: P39.25 */
STORES_TEST(a_wait_can_require_more_disks) {
    form_with_files(5, 0x0f);
    stores_set(0, "a", "1");
    assert_int_equal(selkie_node_kv_wait_disks(stores_node(0), SELKIE_KV_DISKS_MAX + 1, 0, NULL),
                     SELKIE_NODE_E_INVALID);
    assert_int_equal(stores_wait(0, 5), SELKIE_NODE_E_KV_TOO_FEW_DISKS);
    stores_set(0, "b", "2");
    assert_int_equal(stores_wait(0, 4), 0);
    assert_int_equal(stores.hosts[0].waited.disks, 4);
    assert_int_equal(count_disks_after_power_cut("b"), 4);
    form_with_files(1, 0);
    stores_set(0, "a", "1");
    assert_int_equal(stores_wait(0, 1), SELKIE_NODE_E_KV_TOO_FEW_DISKS);
}

/* Rules: P39.25 */
STORES_TEST(a_slow_disk_is_named_or_passed_over_and_a_failing_disk_does_not_count) {
    form_with_files(2, 0x03);
    stores.hosts[0].is_disk_slow = true;
    stores_set(1, "a", "1");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    expect_missing(1, 0);
    stores.hosts[0].is_disk_slow = false;
    stores.hosts[0].disk_error = "no space left";
    selkie_node_kv_written(stores_node(0), stores.hosts[0].disk_error);
    assert_int_equal(stores_wait(1, 0), 0);
    assert_int_equal(stores.hosts[1].waited.disks, 1);
    assert_int_equal(stores_wait(1, 2), SELKIE_NODE_E_KV_TOO_FEW_DISKS);
    for (unsigned slow = 0; slow < 2; slow++) {
        form_with_files(3, 0x07);
        stores.hosts[slow].is_disk_slow = true;
        stores_set(2, "a", "1");
        assert_int_equal(stores_wait(2, 0), 0);
    }
}

static unsigned failed_waits;

static void count_failed_wait(unsigned member) {
    if (stores.hosts[member].waited.error != 0) {
        failed_waits++;
    }
}

static void confirm_writes_every_10_ms(unsigned member, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        stores_set(member, stores_key(i), "1");
        assert_int_equal(selkie_node_kv_wait(stores_node(member), SELKIE_S(1), NULL), 0);
        stores_run(SELKIE_MS(10));
    }
}

/* Rules: P39.25 */
STORES_TEST(a_stream_of_waits_passes_over_a_hung_disk) {
    for (unsigned hung = 0; hung < 4; hung++) {
        form_with_files(5, 0x1f);
        stores.hosts[hung].is_disk_slow = true;
        stores.hosts[4].on_waited = count_failed_wait;
        confirm_writes_every_10_ms(4, 150);
        assert_in_range(stores.hosts[4].waits, 120, 150);
        assert_int_equal(failed_waits, 0);
    }
}

/* Rules: P39.25. The waits last long because a member does not answer, and not for lack of disks. */
STORES_TEST(waits_for_a_crashed_member_do_not_make_all_members_flush) {
    enum { COUNT = 8, WRITES = 150 };
    for (unsigned crashed = 1; crashed < 3; crashed++) {
        form_with_files(COUNT, 0xff);
        stores_crash(COUNT - 1 - crashed);
        confirm_writes_every_10_ms(COUNT - 1, WRITES);
        unsigned flushes = 0;
        for (unsigned i = 0; i < COUNT - 1; i++) {
            flushes += stores.hosts[i].flushes;
        }
        assert_in_range(flushes, WRITES / 4, 2 * WRITES);
    }
}

/* Rules: P39.25 */
STORES_TEST(ephemeral_writes_need_no_disk) {
    form_with_files(2, 0x03);
    stores.hosts[0].is_disk_slow = stores.hosts[1].is_disk_slow = true;
    stores_set(0, "a", "1");
    stores_set_ephemeral(1, "b", "2");
    assert_int_equal(stores_wait(1, 0), 0);
    assert_string_equal(stores_list(0), "a=1 b@1=2");
}

/* Rules: P39.25 */
STORES_TEST(a_member_that_has_loaded_unsynced_data_syncs_it_before_it_confirms) {
    form_with_files(2, 0x03);
    stores_set(1, "a", "1");
    stores_run(SELKIE_MS(200));
    assert_true(stores.hosts[0].synced_size < stores.hosts[0].file.size);
    stores_restart(0, 0); /* only its process, so the file has the write in the page cache */
    stores_until_equal(SELKIE_S(10));
    assert_true(stores.hosts[0].synced_size < stores.hosts[0].file.size);
    assert_int_equal(stores_wait(1, 0), 0);
    assert_int_equal(count_disks_after_power_cut("a"), 2);
}

/* ---- Writes from before a member was synced ---- */

/* Member 0 has a value from a clock that is ahead. Member 1 starts, and writes the key at once. */
static void write_before_catching_up(int64_t lead_s) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_until_equal(SELKIE_S(16));
    stores.hosts[0].clock_error_s = lead_s;
    stores_set(0, "flag", "on");
    stores_start(1, 0);
    stores_set(1, "flag", "off");
}

/* Rules: P39.26 */
STORES_TEST(a_write_that_loses_to_a_time_in_the_future_fails_one_wait_and_wins_when_repeated) {
    for (unsigned is_wait_late = 0; is_wait_late <= 1; is_wait_late++) {
        write_before_catching_up(DAY_S);
        stores_run(is_wait_late ? SELKIE_S(5) : 0);
        assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_SUPERSEDED);
        assert_int_equal(stores_logged(1, "has lost to a time in the future: flag"), 1);
        stores_expect_everywhere("flag=on");
        stores_set(1, "flag", "off");
        assert_int_equal(stores_wait(1, 0), 0);
        stores_expect_everywhere("flag=off");
    }
}

/* Rules: P39.26 */
STORES_TEST(a_write_that_expires_before_it_loses_fails_the_wait) {
    write_before_catching_up(DAY_S);
    stores.network.delay_us = SELKIE_MS(20);
    stores_set_ttl(1, "flag", "off", SELKIE_MS(10));
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_SUPERSEDED);
    stores_expect_everywhere("flag=on");
}

/* Rules: P39.26 */
STORES_TEST(a_write_that_loses_to_a_concurrent_write_is_confirmed) {
    write_before_catching_up(1);
    assert_int_equal(stores_wait(1, 0), 0);
    stores_expect_everywhere("flag=on");
}

/* Rules: P39.26 */
STORES_TEST(a_wait_for_an_early_write_lasts_until_the_member_has_caught_up) {
    write_before_catching_up(DAY_S);
    stores_fill(0, 0, 100, 10000);
    stores_set(0, "flag", "on");
    stores.network.delay_us = SELKIE_MS(20);
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(60), NULL), 0);
    STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(60));
    assert_int_equal(stores.hosts[1].waited.error, SELKIE_NODE_E_KV_SUPERSEDED);

    stores_init(2, LIMIT); /* nobody is synced, and a member with the value may be about to open its link */
    stores_start(0, 0);
    stores_start(1, 0);
    stores_set(1, "a", "1");
    const uint64_t start = stores.network.now;
    assert_int_equal(stores_wait(1, 0), 0);
    assert_true(stores.network.now - start >= SELKIE_MS(1500));
}

/* Rules: P39.26 */
STORES_TEST(a_loss_after_the_sync_is_reported_unless_a_wait_has_confirmed_the_write) {
    for (unsigned is_confirmed = 0; is_confirmed <= 1; is_confirmed++) {
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_delete(0, "flag");
        stores_until_equal(SELKIE_S(16));
        if (is_confirmed) {
            assert_int_equal(stores_wait(0, 0), 0);
        }
        stores_start(1, DAY_S);
        stores_set(1, "flag", "on");
        stores_until_equal(SELKIE_S(5));
        assert_int_equal(stores_wait(0, 0), is_confirmed ? 0 : SELKIE_NODE_E_KV_SUPERSEDED);
    }
}

/* Member 1 has an unconfirmed write from before it was synced, and member 2 a clock that is ahead. */
static void form_with_early_write(void) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_set(1, "flag", "off");
    stores_start(2, DAY_S);
    stores_until_equal(SELKIE_S(5));
    stores.network.delay_us = SELKIE_MS(20);
}

/* Rules: P39.24, P39.26 */
STORES_TEST(confirmations_do_not_overtake_the_update_that_supersedes_an_early_write) {
    form_with_early_write();
    stores_fill(2, 0, 500, 10000);
    stores_set(2, "flag", "on"); /* it is queued behind the others */
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(60), NULL), 0);
    STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(60));
    assert_int_equal(stores.hosts[1].waited.error, SELKIE_NODE_E_KV_SUPERSEDED);
}

/* Rules: P39.26 */
STORES_TEST(a_stream_of_waits_does_not_hold_up_the_echo) {
    form_with_early_write();
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL), 0);
        stores_run(SELKIE_MS(10));
    }
    assert_true(stores.hosts[1].waits > 0);
    STORES_UNTIL(stores.hosts[1].waits == 100, SELKIE_S(1));
    assert_int_equal(stores.hosts[1].waited.error, 0);
}

/* Rules: P39.25 */
STORES_TEST(a_write_of_a_new_member_is_not_confirmed_while_the_seeds_are_silent) {
    for (unsigned has_file = 0; has_file <= 1; has_file++) {
        stores_init(2, LIMIT);
        stores.hosts[1].has_no_file = !has_file;
        stores_start(1, 0);
        stores_set(1, "a", "1");
        assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(30), NULL), 0);
        STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(31));
        assert_int_equal(stores.hosts[1].waited.error, SELKIE_NODE_E_KV_UNCONFIRMED);

        /* Where the live members are enough, the write must at least not be only in memory. */
        assert_int_equal(selkie_node_kv_wait_for(stores_node(1), SELKIE_KV_WAIT_LIVE, 0, 0, NULL), 0);
        STORES_UNTIL(stores.hosts[1].waits > 1, SELKIE_S(6));
        assert_int_equal(stores.hosts[1].waited.error, has_file ? 0 : SELKIE_NODE_E_KV_UNCONFIRMED);
    }
}

static bool drop_signed_data(struct network *network, struct datagram *datagram) {
    (void)network;
    return datagram->size < 200;
}

/* Rules: P39.25. Member 2 has no store, or no right to it, and its data does not arrive. The seed is silent. */
STORES_TEST(a_member_without_a_store_neither_delays_a_wait_nor_counts_as_a_copy) {
    for (unsigned lacks_right = 0; lacks_right < 2; lacks_right++) {
        certified_init(RIGHTS_OF("", "", "all"), LIMIT);
        certified_set_key(true);
        stores.network.on_datagram = drop_signed_data;
        stores.hosts[1].has_no_file = true;
        stores_start(1, 0);
        stores_set(1, "a", "1");
        assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(30), NULL), 0);
        assert_int_equal(selkie_node_kv_init(stores_node(1)), 0);
        STORES_UNTIL(selkie_node_kv_is_synced(stores_node(1)), SELKIE_S(20));
        stores.seeds = "10.0.0.2";
        stores.network.options.kv_size = lacks_right ? LIMIT : 0;
        certified_start(2, 0);
        certified_issue(2, 0, "none", 2);
        STORES_UNTIL(stores.hosts[1].waits > 0, SELKIE_S(31));
        assert_int_equal(stores.hosts[1].waited.error, SELKIE_NODE_E_KV_UNCONFIRMED);

        assert_int_equal(kv_peer_of(stores_node(1), node_self(stores_node(2))).kind, KV_PEER_UNKNOWN);
        assert_int_equal(network_status(&stores.network, 1, 2), SELKIE_MEMBER_ALIVE);
        assert_int_equal(stores_wait(1, 0), 0); /* it is synced by now */
    }
}

static unsigned confirmed_waits;

static void count_confirmed_wait(unsigned member) {
    if (stores.hosts[member].waited.error == 0) {
        confirmed_waits++;
    }
}

/* Rules: P39.25. Member 2 has no store, and its data does not arrive, so only an overdue wait asks it. */
STORES_TEST(a_stream_of_short_waits_does_not_keep_a_long_wait_from_asking_everyone) {
    certified_init(RIGHTS_OF("", "", "all"), LIMIT);
    certified_set_key(true);
    stores.network.on_datagram = drop_signed_data;
    stores.hosts[1].has_no_file = true;
    stores_start(1, 0);
    stores_set(1, "a", "1");
    assert_int_equal(selkie_node_kv_init(stores_node(1)), 0);
    STORES_UNTIL(selkie_node_kv_is_synced(stores_node(1)), SELKIE_S(20));
    stores.seeds = "10.0.0.2";
    stores.network.options.kv_size = 0;
    certified_start(2, 0);
    certified_issue(2, 0, "none", 2);
    stores_run(SELKIE_S(15));
    assert_int_equal(kv_peer_of(stores_node(1), node_self(stores_node(2))).kind, KV_PEER_UNKNOWN);

    confirmed_waits = 0;
    stores.hosts[1].on_waited = count_confirmed_wait;
    stores_set(1, "b", "2");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(2), NULL), 0);
    for (unsigned i = 0; i < 30; i++) {
        /* Like the writes of a Consul client, these time out before they are overdue. */
        assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_MS(20), NULL), 0);
        stores_run(SELKIE_MS(100));
    }
    assert_int_equal(confirmed_waits, 1);
}

/* Rules: P39.25. After the pause, the first requests overtake the mark. They must not make a member doubt its link. */
STORES_TEST(a_pause_of_the_writer_does_not_make_its_wait_overdue) {
    enum { COUNT = 8, WRITER = COUNT - 1 };
    stores_form(COUNT, LIMIT);
    stores_run(SELKIE_S(20)); /* the links have been silent for long */
    const uint64_t paused_at = stores.network.now;
    stores.network.members[WRITER].paused_until = paused_at + SELKIE_MS(800);
    stores_set(WRITER, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(WRITER), 0, NULL), 0);
    STORES_UNTIL(stores.hosts[WRITER].waits > 0, SELKIE_S(5));
    assert_int_equal(stores.hosts[WRITER].waited.error, 0);
    for (unsigned i = 0; i < COUNT; i++) {
        const struct kv_link *parent = stores_node(i)->kv->links.parent;
        assert_true(parent == NULL || parent->session.started_at < paused_at);
    }
}

/* ---- Leaving ---- */

/* Rules: P39.27 */
STORES_TEST(a_member_that_leaves_at_once_stores_and_passes_on_its_writes) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_fill(1, 0, 50, 10000);
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(60)), 0);
    assert_int_equal(stores_try(1, "a", "1", 0, false), SELKIE_NODE_E_LEAVING);
    for (unsigned ms = 0; !stores.network.members[1].left; ms++) {
        assert_true(ms < 2000);
        stores_run(SELKIE_MS(1));
    }
    assert_int_equal(stores_status(0).entries, 50);
    assert_true(stores.hosts[1].synced_size > 500000);
}

/* Rules: P39.25, P39.27 */
STORES_TEST(a_leaving_member_finishes_its_waits_and_starts_no_other) {
    stores_form(3, LIMIT);
    stores.network.members[2].paused_until = stores.network.now + SELKIE_S(1);
    stores_set(1, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL), 0);
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(60)), 0);
    assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL), SELKIE_NODE_E_LEAVING);
    STORES_UNTIL(stores.network.members[1].left, SELKIE_S(3));
    assert_true(stores.hosts[1].waits == 1 && stores.hosts[1].waited.error == 0);
    assert_string_equal(stores_list(2), "a=1");
}

/* Rules: P39.27 */
STORES_TEST(a_leaving_member_first_serves_a_neighbour_that_is_catching_up) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, 100, 10000);
    stores_run(SELKIE_MS(200));
    stores_restart(0, 0); /* so it has no writes of its own to pass on */
    stores_until_equal(SELKIE_S(16));
    stores.network.delay_us = SELKIE_MS(20);
    stores_start(1, 0);
    STORES_UNTIL(stores_status(1).entries > 0, SELKIE_S(5));
    assert_int_equal(selkie_node_leave(stores_node(0), SELKIE_S(60)), 0);
    STORES_UNTIL(stores.network.members[0].left, SELKIE_S(30));
    assert_true(stores_status(1).entries == 100 && stores_status(1).is_synced);
}
