/* The records of the key-value store, and which of two writes wins. */
#include "node/kv/scripted.h"

#include <sodium.h>

/* ---- Records ---- */

#define TAG "\x08\x07\x06\x05\x04\x03\x02\x01"
#define TAG_NUMBER UINT64_C(0x0102030405060708)
#define IDENTITY "\0\x0a\0\0\x01\x1f\x0a\0\0\0\0\0\0"
#define IS_RECORD(bytes) is_record(bytes, sizeof(bytes) - 1)
#define EXPECT_FORMAT(bytes, hash_count, ...)                                                                          \
    expect_format(bytes, sizeof(bytes) - 1, hash_count, (struct kv_record){__VA_ARGS__})

static bool is_record(const char *bytes, size_t size) {
    struct selkie_reader in = {(const unsigned char *)bytes, size, false};
    struct kv_record record;
    return kv_record_read(&in, &record) && in.left == 0;
}

/* Each hash is TAG. */
static void expect_format(const char *sample, size_t size, size_t hash_count, struct kv_record record) {
    for (unsigned round = 0; round < 2; round++) { /* the second writes what the first has read */
        unsigned char bytes[64];
        struct selkie_writer out = {bytes, sizeof bytes, false};
        kv_record_write(&out, &record, hash_count);
        for (size_t i = 0; i < hash_count; i++) {
            selkie_put_u64(&out, TAG_NUMBER);
        }
        assert_int_equal(out.next - bytes, size);
        assert_memory_equal(bytes, sample, size);
        assert_true(kv_record_read(&(struct selkie_reader){(const unsigned char *)sample, size, false}, &record));
    }
    for (size_t cut = 0; cut <= size; cut++) {
        assert_int_equal(is_record(sample, cut), cut == size);
    }
}

/* Rules: P39.1 */
STORES_TEST(records_have_the_documented_format) {
    EXPECT_FORMAT("\x03", 0, .type = KV_CLOSE);
    EXPECT_FORMAT("\x12\x01\x04\x80\x08\x05\x06" TAG, 0, KV_OPEN,
                  .opening = {true, false, false, 4, 1024, 5, 6, TAG_NUMBER, 0, 0});
    EXPECT_FORMAT("\x13\x06\x04\x01\x02\x03" TAG, 0, KV_ACCEPT,
                  .opening = {false, true, true, 4, 1, 2, 3, TAG_NUMBER, 0, 0});
    EXPECT_FORMAT("\x14\x04\xac\x02" TAG "\x03\x01\x02kon", 0, KV_UPDATE,
                  .update = {"k", "on", 1, 2, 300, TAG_NUMBER, .ttl_us = 2001, .is_estimated = true});
    EXPECT_FORMAT("\x14\x03\x01" TAG "\x01\x01\0k", 0, KV_UPDATE,
                  .update = {"k", "", 1, 0, 1, TAG_NUMBER, .ttl_us = 1, .is_tombstone = true, .is_lasting = true});
    EXPECT_FORMAT("\x15\x02" TAG TAG, 2, .type = KV_SUMS);
    EXPECT_FORMAT("\x16\x01\0\0\0\0\0\0\0" TAG "\x01" TAG, 1, KV_LIST, .range = {1, TAG_NUMBER});
    EXPECT_FORMAT("\x17", 0, .type = KV_LISTS_END);
    EXPECT_FORMAT("\x18", 0, .type = KV_CHECKED);
    EXPECT_FORMAT("\x19\0", 0, .type = KV_SYNCED);
    EXPECT_FORMAT("\x1a" IDENTITY TAG "\x09\0\0\0\0\0\0\0", 0, KV_MARK,
                  .mark = {network_address("10.0.0.1:7946"), TAG_NUMBER, 9, {0}});
    EXPECT_FORMAT("\x1e" IDENTITY TAG "\x09\0\0\0\0\0\0\0\x07\x03\x02k/", 0, KV_SCOPED_MARK,
                  .mark = {network_address("10.0.0.1:7946"), TAG_NUMBER, 9, {7, 3, "\x02k/"}});
    EXPECT_FORMAT("\x1b\x01\x07\x01" TAG, 1, KV_CLUSTER, .cluster = {true, false, false, false, 7, 0});
    EXPECT_FORMAT("\x1b\x06\x07\0", 0, KV_CLUSTER, .cluster = {false, true, true, false, 7, 0});
    EXPECT_FORMAT("\x1b\x11\x07\0", 0, KV_CLUSTER, .cluster = {true, false, false, true, 7, 0});
}

/* Rules: P39.1 */
STORES_TEST(records_beyond_the_limits_are_invalid) {
    static char large[KV_RECORD_MAX] = "\x14\0\x01" TAG "\0\x01\x80\x80\x01k";
    enum { HEAD_SIZE = 17, SIZE_OFFSET = 13 };
    assert_true(IS_RECORD("\x14\0\xff\xff\xff\xff\xff\xff\xff\xff\x3f" TAG "\0\x01\0k"));
    assert_false(IS_RECORD("\x14\0\x80\x80\x80\x80\x80\x80\x80\x80\x40" TAG "\0\x01\0k")); /* the time 2^62 */
    assert_false(IS_RECORD("\x1b\0\x80\x80\x80\x80\x80\x80\x80\x80\x80\0\0"));             /* a number of 10 bytes */
    assert_false(IS_RECORD("\x14\x10\x01" TAG "\0\x01\0k"));                               /* an unknown flag */
    assert_false(IS_RECORD("\x14\0\x01" TAG "\0\0\0"));                                    /* an empty key */
    assert_false(IS_RECORD("\x14\0\x01" TAG "\0\x01\0\n"));                                /* a control character */
    assert_false(IS_RECORD("\x14\0\x01" TAG "\0\x02\0k\0"));                               /* a zero in the key */
    assert_false(IS_RECORD("\x14\0\x01" TAG "\0\x01\0\xff"));                              /* not UTF-8 */
    assert_false(IS_RECORD("\x14\x01\x01" TAG "\x01\x01\x01kv"));                /* a tombstone with a value */
    assert_false(IS_RECORD("\x14\x01\x01" TAG "\0\x01\0k"));                     /* and one without a TTL */
    assert_false(IS_RECORD("\x14\0\x01" TAG "\x80\x80\x80\x80\x80\x10\x01\0k")); /* a TTL of 17 years */
    assert_false(IS_RECORD("\x14\x08" IDENTITY "\x01" TAG "\0\x01\0k"));         /* a tag that is not its member's */
    assert_false(IS_RECORD("\x11") || IS_RECORD("\x1c"));
    assert_true(is_record(large, HEAD_SIZE + SELKIE_KV_VALUE_MAX));
    large[SIZE_OFFSET]++;
    assert_false(is_record(large, HEAD_SIZE + SELKIE_KV_VALUE_MAX + 1));
    snprintf(large, sizeof large, "\x15\x80\x08");
    assert_true(is_record(large, 3 + 8 * 1024));
    large[1]++;
    assert_false(is_record(large, 3 + 8 * 1025));
}

static uint64_t siphash(uint64_t key, const char *text) {
    unsigned char padded[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];
    uint64_t result = 0;
    selkie_put_u64(&(struct selkie_writer){padded, sizeof padded, false}, key);
    crypto_shorthash(hash, (const unsigned char *)text, strlen(text), padded);
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &result);
    return result;
}

/* Rules: P39.1, P39.3 */
STORES_TEST(tags_and_hashes_are_as_documented) {
    stores_start_all(1, LIMIT);
    stores_set_ttl(0, "key", "value", SELKIE_S(9));
    stores_delete(0, "gone");
    const struct kv_update value = stores_update(0, "key"), tombstone = stores_update(0, "gone");
    assert_int_equal(value.tag, siphash(siphash(2 * SELKIE_S(9), "key"), "value"));
    assert_int_equal(tombstone.tag, siphash(siphash(1, "gone"), ""));
    assert_int_equal(kv_mix(UINT64_C(0x9e3779b97f4a7c15)), UINT64_C(0xe220a8397b1dcdaf)); /* splitmix64, seed 0 */
    const uint64_t value_hash = kv_mix(value.tag ^ kv_mix(value.time));
    assert_int_equal(stores_status(0).digest, value_hash);
    assert_int_equal(stores_node(0)->kv->entries.total_sum,
                     value_hash + kv_mix(tombstone.tag ^ kv_mix(tombstone.time | UINT64_C(1) << 63)));
}

/* ---- Times ---- */

/* Rules: P39.2 */
STORES_TEST(a_write_replaces_what_its_member_has_seen_whatever_the_clocks_say) {
    stores_init(2, LIMIT);
    stores_start(0, -20 * YEAR_S);
    stores_start(1, 20 * YEAR_S);
    stores_set(1, "a", "from the future");
    stores_delete(1, "b");
    const uint64_t future = stores_wall_clock(1);
    stores_until_equal(SELKIE_S(5));
    stores_set(0, "a", "from the past");
    stores_set(0, "b", "1");
    stores_set(0, "c", "2");
    assert_int_equal(stores_entry(0, "a").time, future + 1);
    assert_int_equal(stores_entry(0, "c").time, stores_wall_clock(0)); /* other keys are not affected */
    stores_run(SELKIE_MS(200));
    stores_expect_everywhere("a=from the past b=1 c=2");
    stores_crash(1);
    stores_restart(0, -20 * YEAR_S);
    stores_set(0, "a", "after loading");
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(30));
    stores_expect_everywhere("a=after loading b=1 c=2");
}

/* Rules: P39.2 */
STORES_TEST(writes_follow_a_wall_clock_that_is_set_after_the_start) {
    stores_init(2, LIMIT);
    stores.hosts[1].has_no_wall_clock = true;
    for (unsigned i = 0; i < 2; i++) {
        stores_start(i, -YEAR_S);
        stores.hosts[i].clock_error_s = 0;
    }
    stores_run(SELKIE_S(1));
    stores_set(0, "a", "1");
    stores_set(1, "b", "2");
    assert_int_equal(stores_entry(0, "a").time, stores_wall_clock(0));
    assert_int_equal(stores_entry(1, "b").time, stores_wall_clock(1) - DAYS(365)); /* it counts from its start */
}

/* Rules: P39.1, P39.2 */
STORES_TEST(the_last_valid_time_blocks_only_its_own_key) {
    stores_form(2, LIMIT);
    stores_crash(1);
    scripted_start(1, 0, 0);
    scripted_connect(false, 0);
    scripted_send_value("a", "1", KV_TIME_END - 1, 1);
    assert_int_equal(stores_try(0, "a", "no time is left", 0, false), SELKIE_NODE_E_TOO_MANY);
    stores.hosts[0].clock_error_s = 200000 * YEAR_S;
    stores_set(0, "b", "2");
    stores_run(SELKIE_MS(100));
    stores_restart(0, 0);
    assert_string_equal(stores_list(0), "a=1 b=2");
}

/* ---- Conflicts ---- */

/* Rules: P39.4 */
STORES_TEST(of_concurrent_writes_the_later_wins) {
    stores_form(4, LIMIT);
    stores_partition(2, SELKIE_S(40));
    stores_set(0, "a", "earlier");
    stores_set(3, "b", "earlier");
    stores_delete(2, "c");
    stores_set(1, "left", "1");
    stores_run(SELKIE_MS(1));
    stores_set(3, "a", "later");
    stores_delete(0, "b");
    stores_set(0, "c", "later");
    stores_heal();
    stores_expect_everywhere("a=later c=later left=1");
}

/* Rules: P39.4 */
STORES_TEST(the_higher_time_and_then_the_higher_tag_wins_in_any_order) {
    static const char *const orders[] = {"012", "021", "102", "120", "201", "210"};
    static const uint64_t times[] = {6, 7, 7}, tags[] = {UINT64_MAX, 1, UINT64_C(1) << 63};
    stores_init(2, LIMIT);
    stores_start(0, 0);
    scripted_start(1, 0, 0);
    scripted_connect(false, 0);
    for (size_t i = 0; i < sizeof orders / sizeof *orders; i++) {
        for (const char *next = orders[i]; *next != '\0'; next++) {
            scripted_send_value(orders[i], (char[]){*next, '\0'}, times[*next - '0'], tags[*next - '0']);
        }
        assert_string_equal(stores_get(0, orders[i]), "2");
    }
}

/* Rules: P39.3, P39.4 */
STORES_TEST(clones_that_write_a_key_in_the_same_microsecond_agree) {
    stores_form(3, LIMIT);
    stores_set(0, "before", "1");
    stores_run(SELKIE_MS(200));
    stores_put_file(2, stores.hosts[1].file.bytes, stores.hosts[1].file.size);
    stores.network.members[2].random = stores.network.members[1].random;
    for (unsigned i = 1; i <= 2; i++) {
        stores_crash(i);
        stores_start(i, 1);
    }
    stores_until_equal(SELKIE_S(5));
    stores_set(1, "value", "1");
    stores_set(2, "value", "2");
    stores_set(1, "kind", "");
    stores_delete(2, "kind");
    stores_set(1, "ttl", "1");
    stores_set_ttl(2, "ttl", "1", SELKIE_S(1));
    assert_int_equal(stores_entry(1, "value").time, stores_entry(2, "value").time);
    stores_run(SELKIE_S(2));
    char list[100];
    snprintf(list, sizeof list, "%s", stores_list(0));
    stores_expect_everywhere(list);
}

/* Rules: P39.3 */
STORES_TEST(a_write_keeps_its_version_through_syncing_and_restarts) {
    stores_init(2, LIMIT);
    stores_start(1, 0);
    stores_set(1, "a", "1");
    const struct kv_update written = stores_update(1, "a");
    stores_start(0, 3600);
    stores_until_equal(SELKIE_S(20));
    stores_restart(1, DAY_S);
    stores_until_equal(SELKIE_S(20));
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(stores_update(i, "a").time, written.time);
        assert_int_equal(stores_update(i, "a").tag, written.tag);
    }
}

/* ---- VM snapshots: all memory of member 1 is in an arena, which is copied ---- */

static struct arena {
    size_t used;
    _Alignas(16) unsigned char bytes[2 << 20];
} arena, vm_snapshot;

static void *resize_in_arena(void *ctx, void *memory, size_t old_size, size_t size) {
    unsigned char *block = arena.bytes + arena.used;
    (void)ctx;
    arena.used += (size + 15) / 16 * 16;
    assert_true(arena.used <= sizeof arena.bytes);
    if (size > 0 && old_size > 0) {
        memcpy(block, memory, old_size < size ? old_size : size);
    }
    return size > 0 ? block : NULL;
}

static void take_vm_snapshot(bool has_keys) {
    static const unsigned char cluster_key[SELKIE_KEY_SIZE] = {1, 2, 3};
    const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize_in_arena};
    stores_init(2, LIMIT);
    stores.network.options.keys = cluster_key;
    stores.network.options.key_count = has_keys;
    arena.used = 0;
    stores_start(0, 0);
    stores.allocator = &allocator;
    stores_start(1, 0);
    stores_set(1, "deleted", "1");
    stores_set_ephemeral(1, "here", "2");
    stores_until_equal(SELKIE_S(5));
    assert_int_equal(stores_wait(1, 0), 0);
    stores_run(SELKIE_MS(100));
    vm_snapshot = arena;
}

static void live_and_restore(bool has_keys, uint64_t life_us) {
    take_vm_snapshot(has_keys);
    const struct stores_host host = stores.hosts[1];
    stores_set(1, "forgotten", "3");
    stores_delete(1, "deleted");
    stores_set_ephemeral(1, "here", "4");
    stores_set_ephemeral(1, "other", "5");
    assert_int_equal(stores_wait(1, 0), 0);
    stores_run(life_us);
    arena = vm_snapshot;
    memcpy(stores.hosts[1].mirror, host.mirror, sizeof host.mirror);
}

/* Rules: P39.3, P39.8, P39.24 */
STORES_TEST(a_machine_that_is_restored_from_a_vm_snapshot_is_merely_stale) {
    for (unsigned variant = 0; variant < 4; variant++) {
        live_and_restore(variant % 2 == 0, variant < 2 ? SELKIE_S(1) : SELKIE_S(7));
        stores_set(1, "new", "6");
        if (stores_wait(1, 0) == 0) {
            assert_string_equal(stores_get(0, "new"), "6");
        }
        stores_run(SELKIE_S(20));
        stores_expect_everywhere("forgotten=3 here@1=2 new=6");
        assert_int_equal(stores_wait(1, 0), 0);
    }
}

/* Rules: P39.24 */
STORES_TEST(a_restored_machine_whose_clock_was_set_back_does_not_repeat_a_mark) {
    take_vm_snapshot(false);
    stores.hosts[1].clock_error_s = -DAY_S;
    assert_int_equal(stores_wait(1, 0), 0);
    stores_run(SELKIE_MS(100));
    arena = vm_snapshot;
    stores_set_ephemeral(1, "new", "3");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(30), NULL), 0);
    STORES_UNTIL(stores.hosts[1].waits == 3, SELKIE_S(30));
    assert_int_equal(stores.hosts[1].waited.error, 0);
    assert_string_equal(stores_list(0), "deleted=1 here@1=2 new@1=3");
}
