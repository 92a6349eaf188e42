/* The file of the key-value store: writing, loading and merging it. */
#include "node/kv/certified.h"

#include <sodium.h>

#include "node/kv/file_format.h"
#include "node/kv/kv.h"

/* ---- Writing ---- */

/* Rules: P39.20 */
STORES_TEST(changes_reach_the_file_within_100_ms_and_it_stays_small) {
    stores_start_all(1, LIMIT);
    const struct stores_host *host = &stores.hosts[0];
    stores_set_ephemeral(0, "here", "only now");
    stores_run(SELKIE_S(1));
    assert_int_equal(host->writes, 0);
    for (unsigned i = 0; i < 200; i++) {
        stores_fill(0, 0, 5, 1000);
        stores_run(SELKIE_MS(100));
        assert_true(host->file.size < 2 * 5200 + (64 << 10) + 5200);
    }
    assert_in_range(host->rewrites, 10, 20);
    assert_int_equal(stores_status(0).file_size, host->file.size);
    stores_delete(0, stores_key(1));
    stores_run(SELKIE_MS(100));
    const uint64_t time = stores_entry(0, stores_key(0)).time;
    stores_restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT);
    assert_int_equal(stores_status(0).entries, 4);
    assert_int_equal(stores_entry(0, stores_key(0)).time, time);
    assert_int_equal(selkie_node_kv_load(stores_node(0), "", 0, &stores.hosts[0].loaded), SELKIE_NODE_E_INVALID);
}

/* Rules: P39.20 */
STORES_TEST(a_rewrite_goes_block_by_block_while_writes_go_on) {
    stores_start_all(1, LIMIT);
    struct stores_host *host = &stores.hosts[0];
    host->is_disk_slow = true;
    stores_fill(0, 0, 100, 10000);
    stores_run(SELKIE_S(1));
    assert_true(host->writes == 1 && host->rewrites == 0);
    stores_delete_range(0, 0, 20); /* the new file already has some of these */
    stores_fill(0, 20, 20, 1);
    while (host->rewrites == 0) {
        selkie_node_kv_written(stores_node(0), NULL);
        stores_run(SELKIE_MS(1));
    }
    const uint64_t digest = stores_status(0).digest;
    stores_restart(0, 0);
    assert_int_equal(stores_status(0).entries, 80);
    assert_int_equal(stores_status(0).digest, digest);
}

/* Rules: P39.20 */
STORES_TEST(a_delete_reaches_the_file_although_its_tombstone_is_dropped_at_once) {
    stores_start_all(1, LIMIT);
    kv_set_tombstone_lifetimes(stores_node(0), SELKIE_MS(1), SELKIE_MS(1));
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(100));
    stores_delete(0, "a");
    stores_run(SELKIE_MS(100));
    stores_restart(0, 0);
    assert_string_equal(stores_list(0), "");
}

/* Member 0 has a slow disk and a store that takes several writes, and drops each tombstone before the file has it. */
static void start_with_frequent_rewrites(void) {
    stores_form(1, LIMIT);
    kv_set_tombstone_lifetimes(stores_node(0), SELKIE_MS(1), SELKIE_MS(1));
    stores_fill(0, 0, 200, 5000);
    stores_run(SELKIE_S(1));
    stores.hosts[0].is_disk_slow = true;
}

static void finish_slow_write(void) {
    stores_run(SELKIE_MS(10));
    selkie_node_kv_written(stores_node(0), NULL);
}

/* Rules: P39.20 */
STORES_TEST(a_rewrite_finishes_before_the_next_begins) {
    start_with_frequent_rewrites();
    const struct stores_host *host = &stores.hosts[0];
    const unsigned rewrites = host->rewrites;
    for (unsigned i = 0; i < 50; i++) {
        stores_delete(0, stores_key(i));
        finish_slow_write();
        assert_in_range(host->begun_rewrites - host->rewrites, 0, 1);
    }
    assert_true(host->rewrites > rewrites + 3);
    for (unsigned i = 0; i < 30; i++) {
        finish_slow_write();
    }
    const unsigned writes = host->writes;
    stores.hosts[0].is_disk_slow = false;
    stores_run(SELKIE_S(10));
    assert_int_equal(host->writes, writes);
    stores_restart(0, 0);
    assert_int_equal(stores_status(0).entries, 150);
}

/* Rules: P39.20, P39.25 */
STORES_TEST(a_rewrite_that_has_a_deleted_value_does_not_confirm_the_delete) {
    start_with_frequent_rewrites();
    const struct stores_host *host = &stores.hosts[0];
    stores_delete(0, stores_key(0));
    STORES_UNTIL(host->begun_rewrites > host->rewrites, SELKIE_S(1));
    stores_delete_range(0, 1, 100); /* the new file already has some of these */
    assert_int_equal(selkie_node_kv_wait(stores_node(0), 0, NULL), 0);
    while (host->waits == 0) {
        finish_slow_write();
    }
    assert_int_equal(host->waited.error, 0);
    stores_cut_power(0);
    stores_start(0, 0);
    assert_int_equal(stores_status(0).entries, 99);
}

/* Rules: P39.20 */
STORES_TEST(an_idle_store_with_many_signers_writes_nothing) {
    certified_form(RIGHTS_OF("all"), LIMIT);
    for (unsigned i = 0; i < 1000; i++) {
        certified_issue(0, 0, "store-read,store:k*,service:web,service:node-exporter,tag:zone=*,tag:role=web", 2 + i);
        stores_set(0, stores_key(i), "1");
    }
    stores_run(SELKIE_S(1));
    const unsigned writes = stores.hosts[0].writes;
    stores_run(SELKIE_S(10));
    assert_int_equal(stores.hosts[0].writes, writes);
}

/* Rules: P39.20 */
STORES_TEST(a_later_update_in_the_file_replaces_an_earlier_one_with_a_higher_version) {
    stores_start_all(1, LIMIT);
    kv_set_tombstone_lifetimes(stores_node(0), SELKIE_S(1), SELKIE_S(1));
    stores_delete(0, "a");
    stores_run(SELKIE_S(2));
    assert_int_equal(kv_merge(stores_node(0), (struct kv_update){"a", "1", 1, 1, .time = 5}, 0), 0);
    selkie_node_wake(stores_node(0));
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores.hosts[0].rewrites, 1);
    stores_restart(0, 0);
    assert_string_equal(stores_list(0), "a=1");
}

/* Rules: P39.20, P39.21 */
STORES_TEST(a_step_of_the_wall_clock_causes_a_rewrite) {
    stores_init(1, LIMIT);
    stores_start(0, -YEAR_S);
    stores_until_equal(SELKIE_S(16));
    stores_set_ttl(0, "a", "1", SELKIE_S(100));
    stores_run(SELKIE_S(1));
    const unsigned rewrites = stores.hosts[0].rewrites;
    stores.hosts[0].clock_error_s += 2;
    stores_run(SELKIE_S(6));
    assert_int_equal(stores.hosts[0].rewrites, rewrites);
    stores.hosts[0].clock_error_s = 0;
    stores_run(SELKIE_S(6));
    stores_restart(0, 0);
    assert_in_range(stores_entry(0, "a").ttl_us, SELKIE_S(86), SELKIE_S(88));
}

/* Rules: P39.22 */
STORES_TEST(after_a_failed_write_the_file_is_rewritten) {
    stores_form(1, LIMIT); /* becoming synced also causes a rewrite */
    struct stores_host *host = &stores.hosts[0];
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(100));
    host->disk_error = "no space left";
    stores_set(0, "b", "2");
    stores_run(SELKIE_S(10));
    assert_true(stores_status(0).is_file_failing && stores_logged(0, "no space left") > 0);
    assert_int_equal(stores_stats(0).kv_file_errors, 4);
    host->disk_error = NULL;
    stores_set(0, "c", "3");
    stores_run(SELKIE_S(6));
    assert_true(!stores_status(0).is_file_failing && stores_status(0).is_flushed);
    stores_restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT);
    assert_string_equal(stores_list(0), "a=1 b=2 c=3");
}

/* Rules: P39.22 */
STORES_TEST(retries_of_a_failed_write_back_off_to_16_s) {
    stores_form(1, LIMIT);
    stores.hosts[0].disk_error = "no space left";
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(100));
    static const unsigned delays_s[] = {1, 2, 4, 8, 16, 16, 16};
    for (unsigned i = 0; i < sizeof delays_s / sizeof *delays_s; i++) {
        stores_run(SELKIE_S(delays_s[i]) - SELKIE_MS(100));
        assert_int_equal(stores_stats(0).kv_file_errors, i + 1);
        stores_run(SELKIE_MS(100));
    }
}

STORES_TEST(draining_completes_the_file_during_a_write_and_without_memory) {
    stores_start_all(1, LIMIT);
    struct stores_host *host = &stores.hosts[0];
    host->is_disk_slow = true;
    stores_fill(0, 0, 40, 10000);
    stores_run(SELKIE_MS(100));
    stores_delete(0, stores_key(0));
    host->memory.chance = 100;
    selkie_node_kv_drain(stores_node(0), stores_write, &stores.network.members[0]);
    host->memory.chance = 0;
    assert_int_equal(host->synced_size, host->file.size);
    stores_restart(0, 0);
    assert_int_equal(stores_status(0).entries, 39);
}

/* ---- Loading ---- */

static void load_variant(const struct stores_file *whole, size_t size, size_t flipped) {
    stores_put_file(0, whole->bytes, size);
    if (flipped < size) {
        stores.hosts[0].file.bytes[flipped] ^= 0x10;
    }
    stores_restart(0, 0);
}

/* Rules: P39.21 */
STORES_TEST(every_prefix_of_the_file_is_an_older_store_and_damage_is_told_from_a_torn_end) {
    static const char *const lists[] = {"", "a=1", "a=1 b=2", "b=2"};
    size_t ends[3];
    stores_start_all(1, LIMIT);
    struct stores_host *host = &stores.hosts[0];
    for (unsigned i = 0; i < 3; i++) {
        i < 2 ? stores_set(0, i == 0 ? "a" : "b", i == 0 ? "1" : "2") : stores_delete(0, "a");
        stores_run(SELKIE_MS(100));
        ends[i] = host->file.size;
    }
    const struct stores_file whole = host->file;
    host->file.bytes = NULL;
    for (size_t at = 0, blocks = 0; at < whole.size; at++) {
        const bool is_boundary = at == 0 || at == ends[blocks];
        blocks += at == ends[blocks];
        const enum selkie_kv_file if_cut = blocks == 0 ? SELKIE_KV_FILE_DAMAGED : SELKIE_KV_FILE_TORN;
        load_variant(&whole, at, SIZE_MAX);
        assert_string_equal(stores_list(0), lists[blocks]);
        assert_int_equal(host->loaded, is_boundary ? SELKIE_KV_FILE_INTACT : if_cut);
        load_variant(&whole, whole.size, at);
        assert_string_equal(stores_list(0), lists[blocks]);
        assert_int_equal(host->loaded, SELKIE_KV_FILE_DAMAGED);
    }
    load_variant(&whole, whole.size, ends[0]);
    stores_run(SELKIE_MS(100));
    stores_restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT); /* the damaged file was replaced without a change */
    assert_string_equal(stores_list(0), "a=1");
    free(whole.bytes);
}

/* Rules: P39.20, P39.21 */
STORES_TEST(a_defect_in_a_rewrite_is_damage_and_the_entries_before_it_are_loaded) {
    enum { COUNT = 300, VALUE_SIZE = 1000, BLOCK_ENTRIES = 5, CUT_BLOCKS = 3 };
    stores_start_all(1, LIMIT);
    struct stores_host *host = &stores.hosts[0];
    stores_fill(0, 0, COUNT, VALUE_SIZE);
    stores_run(SELKIE_MS(100));
    assert_true(host->rewrites == 1 && host->writes == 2);
    const struct stores_file whole = host->file;
    host->file.bytes = NULL;
    for (unsigned percent = 10; percent < 100; percent += 40) {
        const unsigned before = COUNT * percent / 100;
        load_variant(&whole, whole.size, whole.size * percent / 100);
        assert_int_equal(host->loaded, SELKIE_KV_FILE_DAMAGED);
        assert_in_range(stores_status(0).entries, before - BLOCK_ENTRIES, before);
    }
    load_variant(&whole, whole.size - 7, SIZE_MAX);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_DAMAGED);
    assert_in_range(stores_status(0).entries, COUNT - BLOCK_ENTRIES, COUNT - 1);

    struct selkie_reader in = {whole.bytes, whole.size, false};
    struct kv_block block;
    uint64_t salt;
    bool is_legacy;
    assert_int_equal(kv_file_header_read(&in, &salt, &is_legacy), SELKIE_KV_FILE_INTACT);
    for (uint32_t number = 0; number < CUT_BLOCKS; number++) { /* a cut between two blocks leaves no invalid block */
        assert_true(kv_block_read(&in, salt, number, &block));
        load_variant(&whole, whole.size - in.left, SIZE_MAX);
        assert_int_equal(host->loaded, SELKIE_KV_FILE_DAMAGED);
    }
    load_variant(&whole, whole.size, SIZE_MAX);
    assert_true(host->loaded == SELKIE_KV_FILE_INTACT && stores_status(0).entries == COUNT);
    free(whole.bytes);
}

/* Rules: P39.21 */
STORES_TEST(damage_in_any_byte_of_a_file_changes_no_other_member) {
    stores_form(2, LIMIT);
    stores_set(0, "a", "1");
    stores_set(0, "b", "2");
    stores_run(SELKIE_MS(200));
    stores_delete(0, "b");
    stores_set_ttl(0, "c", "3", HOURS(1));
    stores_run(SELKIE_MS(200));
    const struct stores_file whole = stores_copy_file(0);
    const unsigned changes = stores.hosts[1].changes;
    const uint64_t sum = stores_node(1)->kv->entries.total_sum;
    stores.seeds = "10.0.0.2";
    for (size_t at = 0; at < whole.size; at++) {
        load_variant(&whole, whole.size, at);
        assert_int_equal(stores.hosts[0].loaded, SELKIE_KV_FILE_DAMAGED);
        stores_until_equal(SELKIE_S(10));
        assert_string_equal(stores_list(0), "a=1 c=3");
        assert_int_equal(stores_node(1)->kv->entries.total_sum, sum);
    }
    assert_int_equal(stores.hosts[1].changes, changes);
    free(whole.bytes);
}

/* Rules: P39.21 */
STORES_TEST(the_file_of_another_program_or_a_later_version_is_not_loaded) {
    unsigned char bytes[64] = "selkiekv\x03", key[crypto_shorthash_KEYBYTES] = {0};
    enum selkie_kv_file loaded;
    stores_start_all(1, LIMIT);
    crypto_shorthash(bytes + 20, bytes + 8, 12, key);
    assert_int_equal(selkie_node_kv_load(stores_node(0), bytes, sizeof bytes, &loaded), 0);
    assert_int_equal(loaded, SELKIE_KV_FILE_NEWER);
    static const unsigned char video[] = {0, 0, 0, 0x18, 'f', 't', 'y', 'p', 'm', 'p', '4', '2'};
    memcpy(bytes, video, sizeof video); /* it begins with a few zeros */
    assert_int_equal(selkie_node_kv_load(stores_node(0), bytes, sizeof bytes, &loaded), 0);
    assert_int_equal(loaded, SELKIE_KV_FILE_FOREIGN);
    memset(bytes, '#', sizeof bytes);
    for (size_t size = 1; size <= sizeof bytes; size *= 8) {
        assert_int_equal(selkie_node_kv_load(stores_node(0), bytes, size, &loaded), 0);
        assert_int_equal(loaded, SELKIE_KV_FILE_FOREIGN);
    }
}

/* Rules: P39.21 */
STORES_TEST(a_ttl_runs_on_while_the_member_is_off_but_never_grows) {
    stores_form(1, LIMIT);
    stores_set_ttl(0, "long", "1", SELKIE_S(100));
    stores_set_ttl(0, "short", "2", SELKIE_S(30));
    stores_run(SELKIE_S(10));
    stores_set(0, "z", "3");
    stores_run(SELKIE_MS(100));
    const struct stores_file file = stores_copy_file(0);
    stores_restart(0, 40);
    assert_string_equal(stores_list(0), "long=1 z=3");
    assert_in_range(stores_entry(0, "long").ttl_us, SELKIE_S(49), SELKIE_S(50));
    stores_put_file(0, file.bytes, file.size);
    stores_restart(0, -YEAR_S);
    assert_in_range(stores_entry(0, "long").ttl_us, SELKIE_S(89), SELKIE_S(90));
    free(file.bytes);
}

/* ---- Merging ---- */

/* Rules: P39.23 */
STORES_TEST(a_merge_keeps_newer_writes_and_deletes_and_reaches_all_members) {
    enum selkie_kv_file loaded;
    stores_start_all(1, LIMIT);
    stores_set(0, "deleted", "old");
    stores_set(0, "lost", "old");
    stores_set(0, "replaced", "old");
    stores_run(SELKIE_MS(100));
    const struct stores_file backup = stores_copy_file(0);
    stores_form(2, LIMIT);
    stores_delete(0, "deleted");
    stores_set(0, "replaced", "new");
    assert_int_equal(selkie_node_kv_merge(stores_node(0), backup.bytes, backup.size, false, &loaded), 0);
    stores_run(SELKIE_MS(100));
    stores_expect_everywhere("lost=old replaced=new");
    assert_int_equal(selkie_node_kv_merge(stores_node(0), NULL, 1, false, &loaded), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_leave(stores_node(0), SELKIE_S(1)), 0);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), "", 0, false, &loaded), SELKIE_NODE_E_LEAVING);
    free(backup.bytes);
}

/* Rules: P39.21, P39.23 */
STORES_TEST(a_merge_stops_at_twice_the_limit_but_a_load_does_not) {
    enum selkie_kv_file loaded;
    stores_start_all(1, LIMIT);
    stores_fill(0, 0, 10, 1000);
    stores_run(SELKIE_MS(100));
    const struct stores_file file = stores_copy_file(0);
    stores_start_all(1, 4000);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), SELKIE_NODE_E_KV_FULL);
    assert_int_equal(stores_status(0).entries, 7);
    load_variant(&file, file.size, SIZE_MAX);
    assert_int_equal(stores_status(0).entries, 10);
    free(file.bytes);
}
