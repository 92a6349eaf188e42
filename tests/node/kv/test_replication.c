/* The key-value store in a cluster: versions, deletes, TTLs, ephemeral entries and limits. */
#include "node/kv/stores.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define LIMIT SELKIE_KV_SIZE_DEFAULT
#define YEAR_S (INT64_C(365) * 86400)

static const unsigned char cluster_key[SELKIE_KEY_SIZE] = {1, 2, 3};

static void partition(unsigned from, uint64_t duration_us) {
    stores.network.partition = from;
    stores_run(duration_us);
}

static void heal(void) {
    stores.network.partition = 0;
    assert_true(network_until_agreed(&stores.network, SELKIE_S(120)) != UINT64_MAX);
    stores_until_equal(SELKIE_S(3));
}

/* ---- Versions ---- */

/* Rules: P39.2 */
static void a_write_replaces_what_its_member_has_seen_whatever_the_clocks_say(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(0, -20 * YEAR_S);
    stores_start(1, 20 * YEAR_S);
    stores_set(1, "a", "from the future");
    stores_until_equal(SELKIE_S(5));
    stores_set(0, "a", "from the past");
    stores_run(SELKIE_MS(200));
    stores_expect_everywhere("a=from the past");
    stores_crash(0), stores_crash(1);
    stores_start(0, -20 * YEAR_S);
    stores_set(0, "a", "after loading");
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    stores_expect_everywhere("a=after loading");
    stores_inject_delta(0, 1, (struct kv_range){2, 0, KV_TIME_END - 1}, NULL, NULL);
    assert_int_equal(stores_try(0, "a", "no time is left", 0, false), SELKIE_NODE_E_TOO_MANY);
}

/* Rules: P39.3 */
static void of_concurrent_writes_the_later_wins_and_then_the_higher_writer(void **state) {
    (void)state;
    stores_form(4, LIMIT);
    partition(2, SELKIE_S(40));
    stores_set(0, "a", "earlier");
    stores_set(3, "b", "earlier");
    stores_set(1, "left", "1");
    stores_run(SELKIE_S(1));
    stores_set(3, "a", "later");
    stores_delete(0, "b");
    heal();
    stores_expect_everywhere("a=later left=1");
    stores_inject_delta(1, 0, (struct kv_range){4, 0, 7}, "tie", "4");
    stores_inject_delta(1, 0, (struct kv_range){6, 0, 7}, "tie", "6");
    stores_inject_delta(1, 0, (struct kv_range){2, 0, 7}, "tie", "2");
    assert_string_equal(stores_get(1, "tie"), "6");
}

/* Rules: P39.5, P39.16 */
static void a_member_that_was_off_for_long_brings_nothing_back(void **state) {
    (void)state;
    stores_form(3, LIMIT);
    stores_fill(0, 0, 1500, 1);
    stores_run(SELKIE_S(1));
    stores_crash(2);
    for (unsigned i = 0; i < 1500; i += i < 600 ? 1 : 7) {
        stores_delete(1, stores_key(i));
    }
    stores_run(SELKIE_S(62));
    const uint64_t entries = stores_status(0).entries, changes = stores.hosts[0].changes;
    assert_int_equal(stores_status(0).tombstones, 0);
    stores_start(2, 0);
    assert_int_equal(stores_status(2).entries, 1500);
    while (stores.hosts[2].synced_calls < 2) {
        stores_run(SELKIE_MS(1));
    }
    assert_int_equal(stores_status(2).entries, entries);
    assert_int_equal(stores_stats(2).kv_entries_repaired, 1500 - entries);
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores.hosts[0].changes, changes);
    stores_crash(2);
    stores_start(2, 0);
    assert_int_equal(stores_status(2).entries, entries); /* the lists are in its file */
}

/* Rules: P39.5 */
static void a_version_that_the_vector_covers_is_never_accepted_again(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    stores_inject_delta(1, 0, (struct kv_range){2, 0, 10}, NULL, NULL);
    stores_inject_delta(1, 0, (struct kv_range){2, 0, 5}, "dead", "1");
    assert_string_equal(stores_list(1), "");
}

/* Rules: P39.16 */
static void a_neighbour_that_missed_a_tombstone_drops_the_entry_and_passes_that_on(void **state) {
    (void)state;
    stores_form(3, SELKIE_KV_SIZE_MIN);
    stores_set(1, "a", "1");
    stores_set(1, "b", "2");
    stores_run(SELKIE_S(1));
    stores_delete(1, "a");
    stores_delete(1, "x");
    stores_delete(1, "y");
    stores_run(SELKIE_MS(100));
    stores_expect_everywhere("b=2");
    assert_int_equal(stores_stats(2).kv_entries_repaired, 1);
}

/* Rules: P39.16 */
static void a_replaced_value_is_never_missing_while_a_member_catches_up(void **state) {
    (void)state;
    stores_form(3, LIMIT);
    stores_fill(0, 0, 300, 1);
    stores_run(SELKIE_S(1));
    stores_crash(2);
    stores_fill(1, 0, 300, 2000);
    stores.network.loss_percent = 5;
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(20));
    assert_int_equal(stores.hosts[2].removals, 0);
}

/* Rules: P39.20 */
static void a_write_that_survived_a_later_delete_also_survives_a_restart(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    stores_delete(1, "a");
    stores_run(SELKIE_S(61));
    stores_inject_delta(1, 0, (struct kv_range){2, 0, 5}, "a", "1");
    stores_run(SELKIE_MS(100));
    stores_crash(1);
    stores_start(1, 0);
    assert_string_equal(stores_list(1), "a=1");
}

/* ---- VM snapshots: all memory of member 1 is in an arena, which is copied ---- */

static struct arena {
    size_t used;
    _Alignas(16) unsigned char bytes[4 << 20];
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
    const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize_in_arena};
    stores_init(2, LIMIT);
    stores.network.options.keys = cluster_key;
    stores.network.options.key_count = has_keys;
    arena.used = 0;
    stores_start(0, 0);
    stores.allocator = &allocator;
    stores_start(1, 0);
    stores_set(1, "before", "1");
    assert_int_equal(stores_try(1, "here", "2", 0, true), 0);
    stores_until_equal(SELKIE_S(5));
    stores_run(SELKIE_MS(100));
    vm_snapshot = arena;
}

static void live_and_restore(bool has_keys, uint64_t life_us) {
    take_vm_snapshot(has_keys);
    const struct stores_host host = stores.hosts[1];
    stores_set(1, "forgotten", "3");
    assert_int_equal(stores_try(1, "other", "4", 0, true), 0);
    stores_run(life_us);
    arena = vm_snapshot;
    memcpy(stores.hosts[1].mirror, host.mirror, sizeof host.mirror);
    stores_set(1, "new", "5");
    assert_int_equal(stores_try(1, "now", "6", 0, true), 0);
    stores_run(SELKIE_S(10));
    assert_true(stores_stats(1).kv_restores > 0);
}

/* Rules: P39.4 */
static void a_restored_machine_does_not_delete_the_writes_that_it_has_forgotten(void **state) {
    for (int has_keys = 0; has_keys <= 1; has_keys++) {
        stores_free(state);
        live_and_restore(has_keys, SELKIE_S(1));
        stores_set(1, "noticed", "7");
        stores_run(SELKIE_MS(100));
        stores_expect_everywhere("before=1 forgotten=3 here@1=2 noticed=7 now@1=6");
    }
}

/* Rules: P39.4 */
static void a_machine_whose_clock_shows_the_restore_loses_no_write(void **state) {
    (void)state;
    live_and_restore(true, SELKIE_S(7));
    stores_expect_everywhere("before=1 forgotten=3 here@1=2 new=5 now@1=6");
}

/* Rules: P39.4 */
static void an_ack_does_not_prove_that_a_write_is_from_before_the_snapshot(void **state) {
    (void)state;
    take_vm_snapshot(false);
    stores_set(1, "forgotten", "3");
    stores_node(1)->kv->clock.latest += SELKIE_S(60); /* so the write after the restore falls between these two */
    stores_set(1, "later", "4");
    stores_run(SELKIE_MS(100));
    arena = vm_snapshot;
    stores_set(1, "new", "5");
    const struct kv_history *history = &stores_node(1)->kv->own.roles[KV_CURRENT];
    kv_own_confirm(stores_node(1), history->id, history->latest); /* an ack for a frame that had no effect */
    stores_run(SELKIE_S(20));
    assert_true(stores_stats(1).kv_restores > 0);
    stores_until_equal(SELKIE_S(1));
    assert_string_equal(stores_list(0), "before=1 forgotten=3 here@1=2 later=4");
}

/* ---- TTLs and ephemeral entries ---- */

/* Rules: P39.7 */
static void a_ttl_needs_no_common_clock(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(0, 0);
    assert_int_equal(stores_try(0, "a", "1", SELKIE_S(20), false), 0);
    stores_run(SELKIE_S(10));
    stores_start(1, YEAR_S);
    stores_run(SELKIE_MS(9900));
    stores_expect_everywhere("a=1");
    stores_run(SELKIE_MS(200));
    stores_expect_everywhere("");
}

/* Rules: P39.24 */
static void one_wrong_wall_clock_does_not_expire_an_entry_for_all(void **state) {
    static const int64_t errors_s[][2] = {{0, YEAR_S}, {0, 80}, {-YEAR_S, 0}}; /* in the first and second run */
    for (unsigned i = 0; i < 3; i++) {
        stores_free(state);
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_start(1, errors_s[i][0]);
        assert_int_equal(stores_try(1, "a", "1", SELKIE_S(100), false), 0);
        stores_run(SELKIE_S(5));
        stores_crash(1);
        stores_start(1, errors_s[i][1]);
        assert_string_equal(stores_list(1), i == 0 ? "" : "a=1");
        stores_run(SELKIE_S(94));
        stores_expect_everywhere("a=1");
        stores_run(SELKIE_S(6));
        stores_expect_everywhere("");
    }
}

/* Rules: P39.24 */
static void two_wall_clocks_that_agree_expire_a_loaded_entry(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    assert_int_equal(stores_try(0, "a", "1", SELKIE_S(100), false), 0);
    stores_run(SELKIE_S(1));
    stores_crash(0), stores_crash(1);
    stores_start(0, 200);
    stores_start(1, 200);
    stores_until_equal(SELKIE_S(5));
    assert_int_equal(stores.hosts[0].changes + stores.hosts[1].changes, 2);
    assert_int_equal(stores_status(0).size + stores_status(1).size, 0);
}

/* Rules: P39.8 */
static void ephemeral_entries_follow_their_member(void **state) {
    (void)state;
    stores_form(3, LIMIT);
    stores_set(0, "a", "shared");
    assert_int_equal(stores_try(1, "a", "1", 0, true), 0);
    assert_int_equal(stores_try(2, "a", "2", 0, true), 0);
    stores_run(SELKIE_MS(100));
    for (unsigned is_long = 0; is_long <= 1; is_long++) {
        stores_expect_everywhere("a=shared a@1=1 a@2=2");
        partition(2, SELKIE_S(is_long ? 100 : 40));
        assert_string_equal(stores_list(0), "a=shared a@1=1");
        assert_string_equal(stores_list(2), "a=shared a@2=2");
        assert_int_equal(stores_status(0).writers, is_long ? 2 : 3);
        heal();
    }
    stores_expect_everywhere("a=shared a@1=1 a@2=2");
    stores_crash(2);
    stores_start(2, 0);
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(5)), 0);
    stores_run(SELKIE_S(2));
    stores_crash(1);
    stores_expect_everywhere("a=shared");
}

/* Rules: P39.8 */
static void ephemeral_entries_move_with_their_member_even_if_memory_is_short(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    assert_int_equal(stores_try(1, "a", "1", 0, true), 0);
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

/* ---- Limits ---- */

/* Rules: P39.10 */
static void a_member_accepts_twice_its_limit_and_then_stalls_without_harm(void **state) {
    (void)state;
    stores_init(2, 10000);
    stores_start(0, 0);
    stores_fill(0, 0, 9, 1000);
    stores.network.options.kv_size = 4000;
    stores_start(1, 0);
    stores_run(SELKIE_S(25));
    assert_int_equal(stores_status(1).entries, 7);
    assert_true(stores_status(1).is_stalled && !stores_status(1).is_synced);
    assert_true(network_logged(&stores.network, 1, "twice its limit of 4000 bytes") > 0);
    assert_int_equal(stores_stats(1).kv_stalls, 3);
    assert_int_equal(stores_status(0).entries, 9);
    stores_delete(0, stores_key(0));
    stores_delete(0, stores_key(1));
    assert_int_equal(network_logged(&stores.network, 1, "no longer refuses"), 0);
    stores_until_equal(SELKIE_S(21));
    stores_run(SELKIE_S(3));
    assert_true(stores_status(1).entries == 7 && !stores_status(1).is_stalled);
    assert_int_equal(network_logged(&stores.network, 1, "no longer refuses"), 1);
}

/* Writer 2n has the time n, and one entry or none. */
static void inject_writers(unsigned first, unsigned count, bool with_entries) {
    static unsigned char bytes[60000];
    struct selkie_writer out = {bytes, sizeof bytes, false};
    for (unsigned n = first; n < first + count; n++) {
        struct kv_record delta = {.type = KV_DELTA, .range = {2 * (uint64_t)n, 0, n}};
        kv_record_write(&out, &delta);
        if (with_entries) {
            kv_delta_add(&out, &delta, &(struct kv_item){stores_key(n), NULL, 6, 0, .time = n});
        }
        kv_record_finish(&out, &delta);
        if (out.left < 100 || n + 1 == first + count) {
            stores_inject(1, 0, bytes, (size_t)(out.next - bytes));
            out = (struct selkie_writer){bytes, sizeof bytes, false};
        }
    }
}

/* Rules: P39.11 */
static void the_version_vector_is_bounded(void **state) {
    (void)state;
    char text[SELKIE_KV_COMPLAINT_SIZE];
    stores_form(2, 2 << 20);
    inject_writers(1, 1, true);
    inject_writers(2, KV_IDLE_WRITERS_MAX + 10, false);
    assert_int_equal(stores_status(1).writers, KV_IDLE_WRITERS_MAX + 1);
    assert_int_equal(kv_writer_time(stores_node(1), 2), 1);
    assert_int_equal(kv_writer_time(stores_node(1), 22), 0);
    assert_int_equal(kv_writer_time(stores_node(1), 24), 12);
    inject_writers(20000, 16384 + 2048 - 1, true);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "a"};
    assert_int_equal(selkie_node_kv_set(stores_node(1), &entry), SELKIE_NODE_E_KV_FULL);
    assert_non_null(strstr(selkie_node_kv_complaint(stores_node(1), &entry, text), "18432"));
    stores_delete(1, stores_key(1));
    inject_writers(40000, 20000, true);
    assert_int_equal(stores_status(1).writers, 3 * 16384 + 2 * 2048);
    assert_true(stores_status(1).is_stalled);
    assert_int_equal(network_logged(&stores.network, 1, "twice its limit of 18432 writers"), 1);
}

/* Rules: P39.23 */
static void failing_allocations_lose_no_entry(void **state) {
    (void)state;
    bool is_set[200];
    stores_form(4, LIMIT);
    for (unsigned i = 0; i < 200; i++) {
        stores.hosts[i % 4].memory.chance = 20;
        is_set[i] = stores_try(i % 4, stores_key(i), "1", 0, false) == 0;
        stores_run(SELKIE_MS(i % 50 == 0 ? 3000 : 7));
    }
    for (unsigned i = 0; i < 4; i++) {
        assert_true(stores.hosts[i].memory.denied > 0);
        stores.hosts[i].memory.chance = 0;
    }
    stores_until_equal(SELKIE_S(30));
    stores_run(SELKIE_MS(200));
    stores_crash(3);
    stores_start(3, 0);
    for (unsigned i = 0; i < 200; i++) {
        assert_string_equal(stores_get(3, stores_key(i)), is_set[i] ? "1" : "-");
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_write_replaces_what_its_member_has_seen_whatever_the_clocks_say, stores_free),
        cmocka_unit_test_teardown(of_concurrent_writes_the_later_wins_and_then_the_higher_writer, stores_free),
        cmocka_unit_test_teardown(a_member_that_was_off_for_long_brings_nothing_back, stores_free),
        cmocka_unit_test_teardown(a_version_that_the_vector_covers_is_never_accepted_again, stores_free),
        cmocka_unit_test_teardown(a_neighbour_that_missed_a_tombstone_drops_the_entry_and_passes_that_on, stores_free),
        cmocka_unit_test_teardown(a_replaced_value_is_never_missing_while_a_member_catches_up, stores_free),
        cmocka_unit_test_teardown(a_write_that_survived_a_later_delete_also_survives_a_restart, stores_free),
        cmocka_unit_test_teardown(a_restored_machine_does_not_delete_the_writes_that_it_has_forgotten, stores_free),
        cmocka_unit_test_teardown(a_machine_whose_clock_shows_the_restore_loses_no_write, stores_free),
        cmocka_unit_test_teardown(an_ack_does_not_prove_that_a_write_is_from_before_the_snapshot, stores_free),
        cmocka_unit_test_teardown(a_ttl_needs_no_common_clock, stores_free),
        cmocka_unit_test_teardown(one_wrong_wall_clock_does_not_expire_an_entry_for_all, stores_free),
        cmocka_unit_test_teardown(two_wall_clocks_that_agree_expire_a_loaded_entry, stores_free),
        cmocka_unit_test_teardown(ephemeral_entries_follow_their_member, stores_free),
        cmocka_unit_test_teardown(ephemeral_entries_move_with_their_member_even_if_memory_is_short, stores_free),
        cmocka_unit_test_teardown(a_member_accepts_twice_its_limit_and_then_stalls_without_harm, stores_free),
        cmocka_unit_test_teardown(the_version_vector_is_bounded, stores_free),
        cmocka_unit_test_teardown(failing_allocations_lose_no_entry, stores_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
