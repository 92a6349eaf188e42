/* Which tombstones a store evicts once they fill their space, and that it goes on working in that state. */
#include "node/kv/certified.h"
#include "node/kv/scripted.h"

#include "node/call.h"

/* CAPACITY tombstones with long keys fill the space that each kind may use in a store of SMALL_LIMIT. */
enum { SMALL_LIMIT = 1 << 20, COST = SELKIE_KV_ENTRY_COST + SELKIE_KV_KEY_MAX, CAPACITY = SMALL_LIMIT / COST };

static void run_until_deletes_are_evictable(void) {
    stores_run(SELKIE_S(61));
}

static bool has_entry(unsigned member, const char *key) {
    return kv_entries_find(stores_node(member), &(struct kv_name){key, strlen(key), NULL}) != NULL;
}

static void delete_long_keys(unsigned member, const char *prefix, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        stores_delete(member, stores_long_key(prefix, i));
    }
}

static void delete_ephemeral(unsigned member, const char *key) {
    assert_int_equal(selkie_node_kv_delete(stores_node(member), key, true), 0);
}

/* Leaves no byte free, so that even a short tombstone is one too many. */
static void fill_with_old_deletes(unsigned member) {
    char last_key[SMALL_LIMIT % COST - SELKIE_KV_ENTRY_COST + 1] = {0};
    memset(last_key, 'x', sizeof last_key - 1);
    delete_long_keys(member, "old/", CAPACITY + 10);
    stores_run(SELKIE_S(1));
    stores_delete(member, last_key);
    run_until_deletes_are_evictable();
    assert_int_equal(stores_stats(member).kv_deletes_forgotten, 10);
}

/* Each certificate gets a tenth of the space, which is less than its allowance of 256 KiB. */
static void fill_with_deletes_of_ten_signers(unsigned member) {
    for (unsigned signer = 0; signer < 10; signer++) {
        const char prefix[] = {(char)('0' + signer), '\0'};
        certified_issue(member, 0, "all", 2 + signer);
        delete_long_keys(member, prefix, CAPACITY / 10 + 1);
        stores_run(SELKIE_S(1));
    }
    run_until_deletes_are_evictable();
    assert_int_not_equal(stores_stats(member).kv_deletes_forgotten, 0);
}

/* ---- Brief and lasting tombstones ---- */

/* Rules: P39.7 */
STORES_TEST(ephemeral_deletes_reach_all_members_of_a_store_that_is_full_of_deletes) {
    stores_form(3, SMALL_LIMIT);
    fill_with_old_deletes(0);
    stores_set_ephemeral(1, "room/1", "alice");
    stores_run(SELKIE_S(1));
    delete_ephemeral(1, "room/1");
    stores_set_ephemeral(1, "room/2", "alice");
    assert_int_equal(stores_wait(1, 0), 0);
    stores_expect_everywhere("room/2@1=alice");
}

/* Rules: P39.7 */
STORES_TEST(an_ephemeral_delete_holds_against_a_member_that_has_missed_it) {
    stores_form(3, SMALL_LIMIT);
    fill_with_old_deletes(0);
    stores_set_ephemeral(1, "user", "alice");
    stores_run(SELKIE_S(1));
    stores_partition(2, 0);
    delete_ephemeral(1, "user");
    stores_run(SELKIE_S(20));
    stores_heal();
    stores_expect_everywhere("");
    assert_int_equal(stores.hosts[0].changes, 2); /* so it has never come back */
}

/* Rules: P39.7 */
STORES_TEST(a_flood_of_brief_tombstones_evicts_only_brief_ones) {
    stores_form(1, SMALL_LIMIT);
    stores_delete(0, "kept");
    stores_run(SELKIE_S(1));
    for (unsigned i = 0; i < CAPACITY + 10; i++) {
        stores_set_ephemeral(0, stores_long_key("visitor/", i), "");
        delete_ephemeral(0, stores_long_key("visitor/", i));
    }
    run_until_deletes_are_evictable();
    assert_int_equal(stores_status(0).tombstones, 1 + CAPACITY);
    assert_true(has_entry(0, "kept"));
}

/* Rules: P39.7, P39.20 */
STORES_TEST(expiries_in_a_store_that_is_full_of_deletes_cause_no_rewrite) {
    stores_form(1, SMALL_LIMIT);
    fill_with_old_deletes(0);
    const unsigned rewrites = stores.hosts[0].begun_rewrites;
    for (unsigned i = 0; i < 100; i++) {
        stores_set_ttl(0, stores_key(i), "session", SELKIE_MS(200));
        stores_run(SELKIE_MS(20));
    }
    assert_int_equal(stores_wait(0, 0), 0);
    assert_int_equal(stores.hosts[0].begun_rewrites, rewrites);
}

/* Rules: P39.7. Otherwise each reconciliation would exchange tombstones, and those would displace others. */
STORES_TEST(full_stores_evict_the_same_deletes_despite_the_time_in_transit) {
    stores_init(2, SMALL_LIMIT);
    stores.network.delay_us = SELKIE_MS(40);
    stores_start(0, 0);
    stores_start(1, 2); /* clocks may differ a little */
    stores_until_equal(SELKIE_S(20));
    for (unsigned i = 0; i < CAPACITY + 500; i++) {
        stores_delete(i % 2, stores_long_key("old/", i));
        stores_run(SELKIE_MS(1));
    }
    stores_run(SELKIE_S(70));
    assert_int_equal(stores_status(0).tombstones, CAPACITY);
    assert_int_equal(stores_node(0)->kv->entries.total_sum, stores_node(1)->kv->entries.total_sum);
}

/* Rules: P39.7 */
STORES_TEST(a_wrong_clock_does_not_age_a_delete) {
    stores_init(2, SMALL_LIMIT);
    stores_start(0, 0);
    stores_start(1, 6); /* more than any time in transit */
    stores_until_equal(SELKIE_S(20));
    stores_delete(0, "gone");
    stores_run(SELKIE_S(1));
    assert_in_range(stores_update(1, "gone").ttl_us, DAYS(30) - SELKIE_S(1), DAYS(30));
}

/* ---- Signers ---- */

/* Rules: P43.7 */
STORES_TEST(the_old_deletes_of_many_signers_give_way_to_recent_deletes) {
    enum { RECENT = 600 }; /* twice as many as any other signer has, but within the allowance */
    certified_form(RIGHTS_OF("all"), SMALL_LIMIT);
    fill_with_deletes_of_ten_signers(0);
    certified_issue(0, 0, "all", 100);
    delete_long_keys(0, "token/", RECENT);
    run_until_deletes_are_evictable();
    for (unsigned i = 0; i < RECENT; i++) {
        assert_true(has_entry(0, stores_long_key("token/", i)));
    }
    assert_false(has_entry(0, stores_long_key("0", CAPACITY / 10)));
}

/* Rules: P43.7 */
STORES_TEST(a_signer_displaces_only_its_allowance_of_the_deletes_of_others) {
    certified_form(RIGHTS_OF("all"), SMALL_LIMIT);
    fill_with_deletes_of_ten_signers(0);
    certified_issue(0, 0, "store:tmp/*", 100);
    delete_long_keys(0, "tmp/", CAPACITY);
    run_until_deletes_are_evictable();
    unsigned kept = 0;
    for (unsigned i = 0; i < CAPACITY; i++) {
        if (has_entry(0, stores_long_key("tmp/", i))) {
            kept++;
        }
    }
    assert_int_equal(kept, (256 << 10) / COST);
    assert_int_equal(stores_status(0).tombstones, CAPACITY);
}

static void break_link(unsigned member, unsigned other) {
    selkie_node *node = call_begin(stores_node(member));
    kv_link_break(node, stores_link(member, other), 0);
    call_end(node, 0);
}

enum link_fault { NO_FAULT, WRITER_REOPENS, NEIGHBOUR_REOPENS, PACKET_LOSS };

/* The signer exceeds its allowance, so its own tombstones go, but only once the neighbour has them. */
static void confirm_burst_of_deletes(enum link_fault fault) {
    enum { TOKENS = 1500 };
    certified_form(RIGHTS_OF("all", "all"), SMALL_LIMIT);
    fill_with_deletes_of_ten_signers(1);
    for (unsigned i = 0; i < TOKENS; i++) {
        stores_set(0, stores_long_key("token/", i), "");
    }
    stores_until_equal(SELKIE_S(5));
    stores_run(SELKIE_S(2));
    delete_long_keys(0, "token/", TOKENS);
    switch (fault) {
    case NO_FAULT:
        break;
    case WRITER_REOPENS:
        break_link(0, 1);
        break;
    case NEIGHBOUR_REOPENS:
        break_link(1, 0);
        break;
    case PACKET_LOSS:
        stores_partition(1, SELKIE_MS(1500));
        stores.network.partition = 0;
        break;
    }
    assert_int_equal(stores_wait(0, 0), 0);
    assert_int_equal(stores_status(0).entries + stores_status(1).entries, 0);
    run_until_deletes_are_evictable();
    assert_int_equal(stores_status(0).entries + stores_status(1).entries, 0);
    assert_int_equal(stores_status(0).tombstones, CAPACITY);
}

/* Rules: P39.7, P39.25 */
STORES_TEST(a_confirmed_burst_of_deletes_reaches_all_members) {
    confirm_burst_of_deletes(NO_FAULT);
    confirm_burst_of_deletes(WRITER_REOPENS);
    confirm_burst_of_deletes(NEIGHBOUR_REOPENS);
    confirm_burst_of_deletes(PACKET_LOSS);
}

/* Rules: P39.7 */
STORES_TEST(recent_tombstones_stay_for_a_minute_unless_the_excess_reaches_the_limit) {
    stores_form(1, SMALL_LIMIT);
    delete_long_keys(0, "flood/", 3 * CAPACITY);
    stores_run(SELKIE_MS(59990));
    assert_int_equal(stores_status(0).tombstones, 2 * SMALL_LIMIT / COST);
    stores_run(SELKIE_MS(20));
    assert_int_equal(stores_status(0).tombstones, CAPACITY);
}

/* ---- Tombstones that a receiver awaits ---- */

/* Rules: P39.7, P39.20 */
STORES_TEST(tombstones_wait_for_a_hung_disk_until_the_excess_reaches_the_limit) {
    stores_form(1, SMALL_LIMIT);
    stores.hosts[0].is_disk_slow = true;
    stores_set(0, "gone", "1");
    stores_run(SELKIE_S(1));
    stores_delete(0, "gone");
    stores_run(SELKIE_S(1));
    delete_long_keys(0, "flood/", 3 * CAPACITY);
    run_until_deletes_are_evictable();
    assert_int_equal(stores_status(0).tombstones, 2 * SMALL_LIMIT / COST);
    assert_false(has_entry(0, "gone"));

    stores.hosts[0].is_disk_slow = false;
    selkie_node_kv_written(stores_node(0), NULL);
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_status(0).tombstones, CAPACITY);
    stores_restart(0, 0);
    assert_string_equal(stores_get(0, "gone"), "-");
}

static void send_delete(const char *key, uint64_t ttl_us) {
    scripted_send_update((struct kv_update){.key = key,
                                            .key_size = strlen(key),
                                            .value = "",
                                            .time = stores_wall_clock(0),
                                            .ttl_us = ttl_us,
                                            .is_tombstone = true,
                                            .is_lasting = true});
}

/* Rules: P39.14. Otherwise it could circle through a bypass, and be new to each member every time. */
STORES_TEST(a_tombstone_that_deletes_nothing_and_is_the_next_to_go_is_not_relayed) {
    stores_init(3, SMALL_LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    stores_set(0, "known", "1");
    fill_with_old_deletes(0);
    scripted_start(2, 0, 0);
    scripted_connect(true, 0);
    const uint64_t received = stores_stats(1).kv_writes_received;
    const unsigned rewrites = stores.hosts[0].begun_rewrites;
    send_delete(stores_long_key("unknown/", 0), DAYS(1));
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_stats(1).kv_writes_received, received);
    assert_int_equal(stores.hosts[0].begun_rewrites, rewrites);

    /* A tombstone of the same age that does delete a value has to go on, and so does a recent tombstone. */
    send_delete("known", DAYS(1));
    send_delete(stores_long_key("unknown/", 1), DAYS(30));
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_stats(1).kv_writes_received, received + 2);
}

/* Rules: P39.14. Time in transit does not age it, so it could circle just before the end of its first minute. */
STORES_TEST(a_recent_tombstone_that_is_the_next_to_go_is_not_relayed_either) {
    stores_init(3, SMALL_LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    delete_long_keys(0, "recent/", CAPACITY);
    stores_run(SELKIE_S(2));
    scripted_start(2, 0, 0);
    scripted_connect(true, 0);
    const uint64_t received = stores_stats(1).kv_writes_received;
    send_delete(stores_long_key("unknown/", 0), DAYS(30) - SELKIE_S(58));
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_stats(0).kv_deletes_forgotten, 1);
    assert_int_equal(stores_stats(1).kv_writes_received, received);
}
