/* The entries of the key-value store, and the file of one member. */
#include "node/kv/stores.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/kv/file_format.h"

#define LIMIT SELKIE_KV_SIZE_DEFAULT
#define YEAR_S (INT64_C(365) * 86400)

static void start_alone(uint64_t limit) {
    stores_init(1, limit);
    stores_start(0, 0);
}

static void restart(unsigned member, int64_t clock_error_s) {
    network_crash(&stores.network, member);
    stores_start(member, clock_error_s);
}

static struct selkie_kv_entry entry_of(unsigned member, const char *key) {
    struct selkie_kv_entry entry;
    assert_true(selkie_node_kv_get(stores_node(member), key, &entry));
    return entry;
}

/* ---- Reading and writing ---- */

static void entries_are_listed_in_the_order_of_their_keys(void **state) {
    (void)state;
    struct selkie_kv_entry entry = {.key = "b/gone"};
    start_alone(LIMIT);
    stores_set(0, "c", "1");
    stores_set(0, "b/\xc3\xa9", "2");
    assert_int_equal(stores_try(0, "b/", "3", 0, true), 0);
    stores_set(0, "b/", "");
    stores_set(0, "b/gone", "5");
    stores_set(0, "a", "6");
    stores_delete(0, "b/gone");
    stores_delete(0, "never set");
    assert_string_equal(stores_list(0), "a=6 b/= b/@0=3 b/\xc3\xa9=2 c=1");
    assert_true(selkie_node_kv_next(stores_node(0), "b/", &entry, &entry));
    assert_string_equal(entry.value, "2");
    assert_false(selkie_node_kv_next(stores_node(0), "b/", &entry, &entry));
    entry.key = "";
    assert_true(selkie_node_kv_next(stores_node(0), "b/", &entry, &entry));
    assert_true(strcmp(entry.key, "b/") == 0 && !entry.is_ephemeral);
    assert_int_equal(selkie_node_kv_set(stores_node(0), &entry), 0); /* it points into the entry that it replaces */
    assert_int_equal(selkie_node_kv_delete(stores_node(0), "b/", true), 0);
    assert_string_equal(stores_list(0), "a=6 b/= b/\xc3\xa9=2 c=1");
}

static void many_random_writes_agree_with_a_model(void **state) {
    (void)state;
    bool model[500] = {0};
    struct selkie_kv_entry entry, *after = NULL;
    start_alone(64 << 10);
    for (uint64_t i = 1; i <= 4000; i++) {
        const unsigned number = (unsigned)(kv_mix(i) % 500);
        model[number] = kv_mix(~i) % 2 == 0;
        model[number] ? stores_set(0, stores_key(number), "") : stores_delete(0, stores_key(number));
        stores_run(kv_mix(i) % 997 == 0 ? SELKIE_MS(100) : 0);
    }
    stores_run(SELKIE_MS(100));
    restart(0, 0);
    for (unsigned number = 0; number < 500; number++) {
        if (model[number]) {
            assert_true(selkie_node_kv_next(stores_node(0), "k", after, &entry));
            assert_string_equal(entry.key, stores_key(number));
            after = &entry;
        }
    }
    assert_false(selkie_node_kv_next(stores_node(0), "k", after, &entry));
}

static void expect_refusal(struct selkie_kv_entry entry, int error, const char *words) {
    char text[SELKIE_KV_COMPLAINT_SIZE];
    entry.struct_size = sizeof entry;
    assert_int_equal(selkie_node_kv_set(stores_node(0), &entry), error);
    assert_non_null(selkie_node_kv_complaint(stores_node(0), &entry, text));
    assert_non_null(strstr(text, words));
}

/* Rules: P39.9 */
static void input_over_a_limit_is_refused_with_the_limit_in_the_message(void **state) {
    (void)state;
    static char large[SELKIE_KV_VALUE_MAX + 2];
    const char *key = large + sizeof large - 1 - SELKIE_KV_KEY_MAX;
    memset(large, 'x', sizeof large - 1);
    start_alone(20000);
    expect_refusal((struct selkie_kv_entry){.key = key - 1}, SELKIE_NODE_E_KV_TOO_LARGE, "255");
    expect_refusal((struct selkie_kv_entry){.key = ""}, SELKIE_NODE_E_INVALID, "1 to 255");
    expect_refusal((struct selkie_kv_entry){.key = NULL}, SELKIE_NODE_E_INVALID, "1 to 255");
    expect_refusal((struct selkie_kv_entry){.key = "a\nb"}, SELKIE_NODE_E_INVALID, "control");
    expect_refusal((struct selkie_kv_entry){.key = "\xff"}, SELKIE_NODE_E_INVALID, "UTF-8");
    expect_refusal((struct selkie_kv_entry){.key = "selkie/x"}, SELKIE_NODE_E_INVALID, "reserved");
    expect_refusal((struct selkie_kv_entry){.key = "a", .value_size = 1}, SELKIE_NODE_E_INVALID, "NULL");
    expect_refusal((struct selkie_kv_entry){.key = "a", .ttl_us = SELKIE_KV_TTL_MAX + 1}, SELKIE_NODE_E_INVALID,
                   "3650");
    expect_refusal((struct selkie_kv_entry){.key = "a", .value = large, .value_size = sizeof large - 1},
                   SELKIE_NODE_E_KV_TOO_LARGE, "16384");
    assert_int_equal(stores_try(0, key, large + 1, SELKIE_KV_TTL_MAX, false), 0);
    assert_int_equal(stores_status(0).size, 96 + 255 + 16384);
    stores_fill(0, 0, 1, 20000 - (96 + 255 + 16384) - (96 + 6));
    expect_refusal((struct selkie_kv_entry){.key = "a"}, SELKIE_NODE_E_KV_FULL, "20000");
    stores_fill(0, 0, 1, 20000 - (96 + 255 + 16384) - (96 + 6)); /* that does not enlarge the store */
    stores_delete(0, stores_key(0));
    const struct selkie_kv_entry own = {.struct_size = sizeof own, .key = "selkie/x", .may_be_reserved = true};
    assert_int_equal(selkie_node_kv_set(stores_node(0), &own), 0);
    assert_int_equal(selkie_node_kv_delete(stores_node(0), own.key, false), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_kv_delete(stores_node(0), own.key, true), SELKIE_NODE_E_INVALID);
    assert_int_equal(stores_status(0).entries, 2);
    assert_int_equal(selkie_node_kv_delete_reserved(stores_node(0), own.key, false), 0);
    assert_int_equal(stores_status(0).entries, 1);
    stores_run(SELKIE_MS(100));
    restart(0, 0);
    assert_int_equal(entry_of(0, key).value_size, SELKIE_KV_VALUE_MAX);
}

static void a_node_without_a_size_has_no_store(void **state) {
    (void)state;
    static char metrics[1 << 16];
    start_alone(0);
    expect_refusal((struct selkie_kv_entry){.key = "a"}, SELKIE_NODE_E_NO_KV, "no key-value store");
    assert_int_equal(selkie_node_kv_wait(stores_node(0), 0, NULL), SELKIE_NODE_E_NO_KV);
    assert_string_equal(stores_list(0), "");
    selkie_node_metrics(stores_node(0), metrics, sizeof metrics);
    assert_null(strstr(metrics, "selkie_kv_synced"));
    network_crash(&stores.network, 0);
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN - 1;
    assert_int_equal(network_try(&stores.network, 0, ""), SELKIE_NODE_E_INVALID);
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN;
    stores_start(0, 0);
    selkie_node_metrics(stores_node(0), metrics, sizeof metrics);
    assert_non_null(strstr(metrics, "\nselkie_kv_limit_bytes 1024\n"));
}

static void replace_and_then_free(unsigned member, const struct selkie_kv_entry *entry) {
    if (entry->value != NULL) {
        stores_delete(member, entry->key);
        assert_string_equal(entry->value, "1");
    } else {
        stores_set(member, "b", "2");
        network_crash(&stores.network, member);
        assert_string_equal(entry->key, "a");
    }
}

static void a_callback_may_write_and_free_the_node(void **state) {
    (void)state;
    start_alone(SELKIE_KV_SIZE_MIN);
    stores.hosts[0].on_changed = replace_and_then_free;
    stores_set(0, "a", "1");
    assert_null(stores_node(0));
    assert_int_equal(stores.hosts[0].changes, 2);
}

/* Rules: P39.6 */
static void tombstones_last_a_minute_and_take_a_quarter_of_the_limit(void **state) {
    (void)state;
    start_alone(40 * (96 + 6));
    for (unsigned i = 0; i < 30; i++) {
        stores_delete(0, stores_key(i));
    }
    stores_run(SELKIE_S(59));
    assert_int_equal(stores_status(0).tombstones, 10);
    assert_int_equal(stores_status(0).size, 0);
    stores_run(SELKIE_S(2));
    assert_int_equal(stores_status(0).tombstones, 0);
    assert_int_equal(stores.hosts[0].changes, 0);
}

/* Rules: P39.7 */
static void an_entry_cannot_be_read_after_its_ttl_even_before_the_timer_runs(void **state) {
    (void)state;
    start_alone(LIMIT);
    assert_int_equal(stores_try(0, "a", "1", SELKIE_S(2), false), 0);
    stores_run(SELKIE_MS(1500));
    assert_int_equal(entry_of(0, "a").ttl_us, SELKIE_MS(500));
    stores.network.now += SELKIE_MS(500);
    assert_string_equal(stores_get(0, "a"), "-");
    stores_run(SELKIE_MS(100));
    assert_string_equal(stores_list(0), "");
    restart(0, -YEAR_S); /* the file knows that it has expired */
    assert_string_equal(stores_list(0), "");
}

/* ---- Records ---- */

static bool is_record(const char *bytes, size_t size) {
    struct selkie_reader in = {(const unsigned char *)bytes, size, false};
    struct kv_record record;
    return kv_record_read(&in, &record) && in.left == 0;
}

#define WRITER "\x02\0\0\0\0\0\0\0"
#define IS_RECORD(bytes) is_record(bytes, sizeof(bytes) - 1)

/* Rules: P39.1 */
static void records_have_the_documented_format(void **state) {
    (void)state;
    static const char sample[] = "\x06" WRITER "\xac\x02"
                                 "\x05\x01\x12\x03"
                                 "kon"
                                 "\x01\x01\x01"
                                 "t"
                                 "\0\x04";
    unsigned char bytes[64];
    struct selkie_writer out = {bytes, sizeof bytes, false};
    struct kv_record delta = {.type = KV_DELTA, .range = {2, 300, 310}};
    kv_record_write(&out, &delta);
    kv_delta_add(&out, &delta, &(struct kv_item){"k", "on", 1, 2, .time = 305, .ttl_us = 2001});
    kv_delta_add(&out, &delta, &(struct kv_item){"t", NULL, 1, 0, .time = 306, .is_tombstone = true});
    kv_record_finish(&out, &delta);
    assert_int_equal(out.next - bytes, sizeof sample - 1);
    assert_memory_equal(bytes, sample, sizeof sample - 1);
    for (size_t size = 0; size < sizeof sample; size++) {
        assert_int_equal(is_record(sample, size), size == sizeof sample - 1);
    }
    assert_true(IS_RECORD("\x0c" WRITER "\x01\x02\x03\0\x04"));
    assert_true(IS_RECORD("\x04" WRITER "\xff\xff\xff\xff\xff\xff\xff\xff\x3f"));
    assert_false(IS_RECORD("\x04" WRITER "\x80\x80\x80\x80\x80\x80\x80\x80\x40")); /* the time 2^62 */
    assert_false(IS_RECORD("\x06" WRITER "\0\x01\x01\0\n\0\0"));                   /* a control character */
    assert_false(IS_RECORD("\x06" WRITER "\0\x01\x01\0\0\0\0"));                   /* a zero in the key */
    assert_false(IS_RECORD("\x06" WRITER "\0\x01\x01\x09kv\0\0"));                 /* a tombstone with a value */
    assert_false(IS_RECORD("\x06\x03\0\0\0\0\0\0\0\0\0\x01"));                     /* an odd writer without a member */
    assert_false(IS_RECORD("\x12"));
}

/* ---- The file ---- */

/* Rules: P39.20 */
static void changes_reach_the_file_within_100_ms_and_it_stays_small(void **state) {
    (void)state;
    const struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
    assert_int_equal(stores_try(0, "here", "only now", 0, true), 0);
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
    const uint64_t writer = entry_of(0, stores_key(0)).writer;
    restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT);
    assert_int_equal(stores_status(0).entries, 4);
    assert_int_equal(entry_of(0, stores_key(0)).writer, writer);
    assert_int_equal(selkie_node_kv_load(stores_node(0), "", 0, &stores.hosts[0].loaded), SELKIE_NODE_E_INVALID);
}

/* Rules: P39.20 */
static void a_rewrite_goes_block_by_block_while_writes_go_on(void **state) {
    (void)state;
    struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
    host->is_disk_slow = true;
    stores_fill(0, 0, 100, 10000);
    stores_run(SELKIE_S(1));
    assert_int_equal(host->writes, 1);
    stores_delete(0, stores_key(0)); /* which the new file already has */
    stores_set(0, stores_key(1), "new");
    stores_delete(0, stores_key(99));
    while (host->rewrites == 0) {
        selkie_node_kv_written(stores_node(0), NULL);
        stores_run(SELKIE_MS(1));
    }
    assert_in_range(host->writes, 4, 5);
    restart(0, 0);
    assert_int_equal(stores_status(0).entries, 98);
    assert_string_equal(stores_get(0, stores_key(1)), "new");
}

/* Rules: P39.20 */
static void a_delete_reaches_the_file_although_its_tombstone_is_dropped_at_once(void **state) {
    (void)state;
    start_alone(SELKIE_KV_SIZE_MIN);
    stores_set(0, "a", "1");
    stores_set(0, "b", "2");
    stores_run(SELKIE_MS(100));
    stores_delete(0, "a");
    assert_int_equal(stores_try(0, "b", "3", 1, false), 0);
    stores_delete(0, "x");
    stores_delete(0, "y");
    stores_run(SELKIE_MS(100));
    restart(0, 0);
    assert_string_equal(stores_list(0), "");
}

static void load_variant(const struct stores_file *whole, size_t size, size_t flipped) {
    struct stores_file *file = &stores.hosts[0].file;
    file->bytes = realloc(file->bytes, whole->size);
    memcpy(file->bytes, whole->bytes, whole->size);
    file->size = size;
    if (flipped < size) {
        file->bytes[flipped] ^= 0x10;
    }
    restart(0, 0);
}

/* Rules: P39.21 */
static void every_prefix_of_the_file_is_an_older_store_and_damage_is_told_from_a_torn_end(void **state) {
    (void)state;
    static const char *const lists[] = {"", "a=1", "a=1 b=2", "b=2"};
    struct stores_host *host = &stores.hosts[0];
    size_t ends[3];
    start_alone(LIMIT);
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
    restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT); /* the damaged file was replaced without a change */
    assert_string_equal(stores_list(0), "a=1");
    free(whole.bytes);
}

/* Rules: P39.20 P39.21 */
static void a_defect_in_a_rewrite_is_damage_and_the_entries_before_it_are_loaded(void **state) {
    (void)state;
    enum { COUNT = 300, VALUE_SIZE = 1000, BLOCK_ENTRIES = 5, CUT_BLOCKS = 3 };
    struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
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
    assert_int_equal(kv_file_header_read(&in, &salt), SELKIE_KV_FILE_INTACT);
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
static void the_file_of_another_program_or_a_later_version_is_not_loaded(void **state) {
    (void)state;
    unsigned char bytes[64] = "selkiekv\x02", key[crypto_shorthash_KEYBYTES] = {0};
    enum selkie_kv_file loaded;
    start_alone(LIMIT);
    crypto_shorthash(bytes + 20, bytes + 8, 12, key);
    assert_int_equal(selkie_node_kv_load(stores_node(0), bytes, sizeof bytes, &loaded), 0);
    assert_int_equal(loaded, SELKIE_KV_FILE_NEWER);
    memset(bytes, '#', sizeof bytes);
    for (size_t size = 1; size <= sizeof bytes; size *= 8) {
        assert_int_equal(selkie_node_kv_load(stores_node(0), bytes, size, &loaded), 0);
        assert_int_equal(loaded, SELKIE_KV_FILE_FOREIGN);
    }
}

/* Rules: P39.22 */
static void after_a_failed_write_the_file_is_rewritten(void **state) {
    (void)state;
    struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(100));
    host->disk_error = "no space left";
    stores_set(0, "b", "2");
    stores_run(SELKIE_S(10));
    assert_true(stores_status(0).is_file_failing && network_logged(&stores.network, 0, "no space left") > 0);
    assert_int_equal(stores_stats(0).kv_file_errors, 4);
    host->disk_error = NULL;
    stores_set(0, "c", "3");
    stores_run(SELKIE_S(6));
    assert_true(!stores_status(0).is_file_failing && stores_status(0).is_flushed);
    restart(0, 0);
    assert_int_equal(host->loaded, SELKIE_KV_FILE_INTACT);
    assert_string_equal(stores_list(0), "a=1 b=2 c=3");
}

static void draining_completes_the_file_during_a_write_and_without_memory(void **state) {
    (void)state;
    struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
    host->is_disk_slow = true;
    stores_fill(0, 0, 40, 10000);
    stores_run(SELKIE_MS(100));
    stores_delete(0, stores_key(0));
    host->memory.chance = 100;
    selkie_node_kv_drain(stores_node(0), stores_write, &stores.network.members[0]);
    host->memory.chance = 0;
    assert_int_equal(host->synced_size, host->file.size);
    restart(0, 0);
    assert_int_equal(stores_status(0).entries, 39);
}

/* Rules: P39.23 */
static void a_file_is_loaded_completely_whatever_the_limit_or_fails(void **state) {
    (void)state;
    struct stores_host *host = &stores.hosts[0];
    start_alone(LIMIT);
    stores_fill(0, 0, 10, 1000);
    stores_run(SELKIE_MS(100));
    const struct stores_file file = host->file;
    host->file.size = 0;
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN;
    int error = SELKIE_NODE_E_NO_MEMORY;
    for (uint32_t n = 1; error != 0; n++) {
        assert_int_equal(error, SELKIE_NODE_E_NO_MEMORY);
        restart(0, 0);
        host->memory.fail_at = host->memory.asked + n;
        error = selkie_node_kv_load(stores_node(0), file.bytes, file.size, &host->loaded);
        host->memory.fail_at = 0;
    }
    assert_int_equal(stores_status(0).entries, 10);
}

/* Rules: P39.24 */
static void a_ttl_runs_on_while_the_member_is_off(void **state) {
    (void)state;
    start_alone(LIMIT);
    assert_int_equal(stores_try(0, "long", "1", SELKIE_S(100), false), 0);
    assert_int_equal(stores_try(0, "short", "2", SELKIE_S(10), false), 0);
    stores_run(SELKIE_S(1));
    for (unsigned run = 0; run < 2; run++) { /* the second run has a file with undecided entries */
        restart(0, 40);
        assert_string_equal(stores_list(0), "long=1");
        assert_in_range(entry_of(0, "long").ttl_us, SELKIE_S(57), SELKIE_S(59));
        stores_delete(0, "x");
        stores_run(SELKIE_S(1));
    }
    stores_run(SELKIE_S(58));
    assert_string_equal(stores_list(0), "");
    stores_run(SELKIE_S(41));
    assert_int_equal(stores_status(0).size, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(entries_are_listed_in_the_order_of_their_keys, stores_free),
        cmocka_unit_test_teardown(many_random_writes_agree_with_a_model, stores_free),
        cmocka_unit_test_teardown(input_over_a_limit_is_refused_with_the_limit_in_the_message, stores_free),
        cmocka_unit_test_teardown(a_node_without_a_size_has_no_store, stores_free),
        cmocka_unit_test_teardown(a_callback_may_write_and_free_the_node, stores_free),
        cmocka_unit_test_teardown(tombstones_last_a_minute_and_take_a_quarter_of_the_limit, stores_free),
        cmocka_unit_test_teardown(an_entry_cannot_be_read_after_its_ttl_even_before_the_timer_runs, stores_free),
        cmocka_unit_test_teardown(records_have_the_documented_format, stores_free),
        cmocka_unit_test_teardown(changes_reach_the_file_within_100_ms_and_it_stays_small, stores_free),
        cmocka_unit_test_teardown(a_rewrite_goes_block_by_block_while_writes_go_on, stores_free),
        cmocka_unit_test_teardown(a_delete_reaches_the_file_although_its_tombstone_is_dropped_at_once, stores_free),
        cmocka_unit_test_teardown(every_prefix_of_the_file_is_an_older_store_and_damage_is_told_from_a_torn_end,
                                  stores_free),
        cmocka_unit_test_teardown(a_defect_in_a_rewrite_is_damage_and_the_entries_before_it_are_loaded, stores_free),
        cmocka_unit_test_teardown(the_file_of_another_program_or_a_later_version_is_not_loaded, stores_free),
        cmocka_unit_test_teardown(after_a_failed_write_the_file_is_rewritten, stores_free),
        cmocka_unit_test_teardown(draining_completes_the_file_during_a_write_and_without_memory, stores_free),
        cmocka_unit_test_teardown(a_file_is_loaded_completely_whatever_the_limit_or_fails, stores_free),
        cmocka_unit_test_teardown(a_ttl_runs_on_while_the_member_is_off, stores_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
