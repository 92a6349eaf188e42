/* What a program can do with the key-value store of one member: read, write, and call it from its callbacks. */
#include "common/seed.h"
#include "node/kv/stores.h"
#include "selkie/private/kv.h"

/* ---- Reading and writing ---- */

STORES_TEST(entries_are_listed_in_the_order_of_their_keys) {
    struct selkie_kv_entry entry = {.key = "b/gone"};
    stores_start_all(1, LIMIT);
    stores_set(0, "c", "1");
    stores_set(0, "b/\xc3\xa9", "2");
    stores_set_ephemeral(0, "b/", "3");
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

STORES_TEST(many_random_writes_agree_with_a_model) {
    bool model[500] = {0};
    struct selkie_kv_entry entry, *after = NULL;
    stores_start_all(1, 64 << 10);
    const uint64_t first = shifted_seed(1);
    for (uint64_t i = first; i < first + 4000; i++) {
        const unsigned number = (unsigned)(kv_mix(i) % 500);
        model[number] = kv_mix(~i) % 2 == 0;
        model[number] ? stores_set(0, stores_key(number), "") : stores_delete(0, stores_key(number));
        stores_run(kv_mix(i) % 997 == 0 ? SELKIE_MS(100) : 0);
    }
    stores_run(SELKIE_MS(100));
    stores_restart(0, 0);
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
    char text[SELKIE_ERRMSG_SIZE];
    entry.struct_size = sizeof entry;
    assert_int_equal(selkie_node_kv_set(stores_node(0), &entry), error);
    assert_non_null(selkie_node_kv_validate(stores_node(0), &entry, text));
    assert_non_null(strstr(text, words));
}

/* Rules: P39.10 */
STORES_TEST(input_over_a_limit_is_refused_with_the_limit_in_the_message) {
    static char large[SELKIE_KV_VALUE_MAX + 2];
    const char *key = large + sizeof large - 1 - SELKIE_KV_KEY_MAX;
    memset(large, 'x', sizeof large - 1);
    stores_start_all(1, 20000);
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
    stores_set_ttl(0, key, large + 1, SELKIE_KV_TTL_MAX);
    assert_int_equal(stores_status(0).size, 96 + 255 + 16384);
    stores_fill(0, 0, 1, 20000 - (96 + 255 + 16384) - (96 + 6));
    expect_refusal((struct selkie_kv_entry){.key = "a"}, SELKIE_NODE_E_KV_FULL, "20000");
    stores_fill(0, 0, 1, 20000 - (96 + 255 + 16384) - (96 + 6)); /* that does not enlarge the store */
    stores_delete(0, stores_key(0));
    const struct selkie_kv_entry own = {.struct_size = sizeof own, .key = "selkie/x"};
    assert_int_equal(selkie_node_kv_set(stores_node(0), &own), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_kv_set_reserved(stores_node(0), &own), 0);
    assert_int_equal(selkie_node_kv_delete(stores_node(0), own.key, false), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_kv_delete(stores_node(0), own.key, true), SELKIE_NODE_E_INVALID);
    assert_int_equal(stores_status(0).entries, 2);
    assert_int_equal(selkie_node_kv_delete_reserved(stores_node(0), own.key, false), 0);
    assert_int_equal(stores_status(0).entries, 1);
    stores_run(SELKIE_MS(100));
    stores_restart(0, 0);
    assert_int_equal(stores_entry(0, key).value_size, SELKIE_KV_VALUE_MAX);
}

/* Rules: P39.10 */
STORES_TEST(a_store_above_its_limit_takes_deletes_and_smaller_values) {
    stores_start_all(1, LIMIT);
    stores_fill(0, 0, 10, 1000);
    stores_run(SELKIE_MS(100));
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN;
    stores_restart(0, 0);
    assert_int_equal(stores_try(0, "a", "", 0, false), SELKIE_NODE_E_KV_FULL);
    assert_int_equal(stores_try(0, "a", "", 0, true), SELKIE_NODE_E_KV_FULL);
    stores_fill(0, 0, 1, 999);
    stores_delete(0, stores_key(1));
    stores_delete(0, "never set");
    assert_int_equal(stores_try(0, stores_key(1), "", 0, false), SELKIE_NODE_E_KV_FULL);
    assert_int_equal(stores_status(0).entries, 9);
    assert_int_equal(stores_stats(0).kv_writes_refused, 3);
}

STORES_TEST(a_node_without_a_size_has_no_store) {
    static char metrics[1 << 16];
    stores_start_all(1, 0);
    expect_refusal((struct selkie_kv_entry){.key = "a"}, SELKIE_NODE_E_NO_KV, "no key-value store");
    assert_int_equal(selkie_node_kv_wait(stores_node(0), 0, NULL), SELKIE_NODE_E_NO_KV);
    assert_string_equal(stores_list(0), "");
    selkie_node_metrics(stores_node(0), metrics, sizeof metrics);
    assert_null(strstr(metrics, "selkie_kv_synced"));
    stores_crash(0);
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN - 1;
    assert_int_equal(network_try(&stores.network, 0, ""), SELKIE_NODE_E_INVALID);
    stores.network.options.kv_size = SELKIE_KV_SIZE_MIN;
    stores_start(0, 0);
    selkie_node_metrics(stores_node(0), metrics, sizeof metrics);
    assert_non_null(strstr(metrics, "\nselkie_kv_limit_bytes 1024\n"));
}

/* ---- Reports ---- */

/* Rules: P39.9 */
STORES_TEST(a_repeated_value_is_replicated_but_reported_only_with_a_ttl) {
    stores_form(2, LIMIT);
    const struct {
        const char *value;
        uint64_t ttl_us;
        unsigned changes;
    } writes[] = {{"1", 0, 1}, {"1", 0, 1},  {"2", 0, 2}, {"2", HOURS(1), 3}, {"2", HOURS(1), 4},
                  {"2", 0, 5}, {"22", 0, 6}, {"", 0, 7},  {"", 0, 7}};
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        stores_set_ttl(0, "a", writes[i].value, writes[i].ttl_us);
        const uint64_t time = stores_wall_clock(0);
        stores_run(SELKIE_MS(50));
        assert_int_equal(stores_entry(1, "a").time, time);
        assert_int_equal(stores.hosts[0].changes, writes[i].changes);
        assert_int_equal(stores.hosts[1].changes, writes[i].changes);
    }
    stores_delete(0, "a"); /* a tombstone has the same empty value */
    assert_int_equal(stores.hosts[0].removals, 1);
}

static void write_twice(unsigned member, const struct selkie_kv_entry *entry) {
    if (strcmp(entry->key, "trigger") == 0) {
        stores_set(member, "a", "2");
        stores_set(member, "a", "2");
    }
}

/* Rules: P39.9 */
STORES_TEST(a_repetition_does_not_swallow_a_report_that_is_still_due) {
    stores_start_all(1, LIMIT);
    stores_set(0, "a", "1");
    stores.hosts[0].on_changed = write_twice;
    stores_set(0, "trigger", "");
    assert_string_equal(stores_list(0), "a=2 trigger=");
}

/* ---- Calls from inside callbacks ---- */

static void replace_and_then_free(unsigned member, const struct selkie_kv_entry *entry) {
    if (entry->value != NULL) {
        stores_delete(member, entry->key);
        assert_string_equal(entry->value, "1");
    } else {
        stores_set(member, "b", "2");
        stores_crash(member);
        assert_string_equal(entry->key, "a");
    }
}

STORES_TEST(a_callback_may_write_and_free_the_node) {
    stores_start_all(1, SELKIE_KV_SIZE_MIN);
    stores.hosts[0].on_changed = replace_and_then_free;
    stores_set(0, "a", "1");
    assert_null(stores_node(0));
    assert_int_equal(stores.hosts[0].changes, 2);
}

enum action { WRITE, WAIT, MERGE, SET_ASIDE, LEAVE, DRAIN_AND_FREE, ACTION_COUNT };
enum callback { CHANGED, SYNCED, WRITTEN, WAITED, CALLBACK_COUNT };

static struct {
    enum action action;
    bool is_done;
    struct stores_file file; /* to merge */
} nested;

static void act_once(unsigned member) {
    selkie_node *node = stores_node(member);
    enum selkie_kv_file loaded;
    if (nested.is_done) {
        return;
    }
    nested.is_done = true;
    stores_set(member, "a", "2");
    switch (nested.action) {
    case WAIT:
        assert_int_equal(selkie_node_kv_wait(node, 0, NULL), 0);
        break;
    case MERGE:
        assert_int_equal(selkie_node_kv_merge(node, nested.file.bytes, nested.file.size, false, &loaded), 0);
        break;
    case SET_ASIDE:
        selkie_node_kv_set_aside(node, true);
        break;
    case LEAVE:
        assert_int_equal(selkie_node_leave(node, SELKIE_S(5)), 0);
        break;
    case DRAIN_AND_FREE:
        selkie_node_kv_drain(node, stores_write, &stores.network.members[member]);
        stores_crash(member);
        break;
    default:
        break;
    }
}

static void act_on_change(unsigned member, const struct selkie_kv_entry *entry) {
    act_once(member);
    assert_string_equal(entry->key + 1, ""); /* it outlives whatever the callback did */
}

static void act_in_callback(enum callback callback, enum action action) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_set(0, "m", "1");
    stores_run(SELKIE_MS(100));
    nested.file = stores_copy_file(0);
    nested.action = action;
    nested.is_done = false;
    stores_start(1, 0);
    struct stores_host *host = &stores.hosts[1];
    stores_set(1, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL), 0);
    host->on_changed = callback == CHANGED ? act_on_change : NULL;
    host->on_synced = callback == SYNCED ? act_once : NULL;
    host->on_write = callback == WRITTEN ? act_once : NULL;
    host->on_waited = callback == WAITED ? act_once : NULL;
    stores_run(SELKIE_S(4));
    assert_true(nested.is_done);
    assert_int_equal(stores.network.members[1].left, action == LEAVE);
    if (action != DRAIN_AND_FREE) {
        assert_int_equal(host->waits, action == WAIT ? 2 : 1);
        assert_int_equal(host->waited.error, 0);
        assert_string_equal(stores_list(0), "a=2 m=1");
    }
    stores_restart(1, 0);
    assert_string_equal(stores_get(1, "a"), "2");
    free(nested.file.bytes);
}

STORES_TEST(each_callback_may_make_each_call) {
    for (enum callback callback = 0; callback < CALLBACK_COUNT; callback++) {
        for (enum action action = 0; action < ACTION_COUNT; action++) {
            act_in_callback(callback, action);
        }
    }
}
