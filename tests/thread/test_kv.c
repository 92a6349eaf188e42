/* The key-value store of nodes in threads: copies, errors, watches and waits. */
#define _POSIX_C_SOURCE 200809L
#include "stores.h"

#include <stdio.h>
#include <string.h>

#include "thread/notifications.h"

TEST(copies_outlive_the_node) {
    struct selkie_kv_list *list;
    struct selkie_kv_entry *entry, ephemeral = entry_with("a/2", "mine");
    selkie_thread *thread = start_store(NULL, NULL);
    struct selkie_inet self = inet_of(thread);
    ephemeral.is_ephemeral = true;
    assert_int_equal(selkie_thread_kv_set(thread, &ephemeral, NULL), 0);
    set(thread, "a/2", "shared");
    set(thread, "a/1", "");
    set(thread, "b", "other");
    assert_int_equal(selkie_thread_kv_get(thread, "a/2", &entry), 0);
    assert_int_equal(selkie_thread_kv_list(thread, "a/", &list), 0);
    stop(thread);
    assert_string_equal(entry->value, "shared");
    assert_int_equal(list->count, 3);
    assert_string_equal(list->entries[0].value, "");
    assert_string_equal(list->entries[1].value, "shared");
    assert_string_equal(list->entries[2].value, "mine");
    assert_memory_equal(&list->entries[2].member, &self, sizeof self);
    selkie_kv_entry_free(entry);
    selkie_kv_list_free(list);
}

TEST(a_standalone_member_is_synced_without_a_wait_and_can_be_joined) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_thread_options options = store_options(NULL, NULL);
    options.kv_standalone = true;
    selkie_thread *first = start_with(&options);
    assert_int_equal(selkie_thread_kv_wait_synced(first, SELKIE_S(10)), 0); /* without the option, it takes 15 s */
    set(first, "key", "value");
    selkie_thread *second = start_store(address_of(first, seed), NULL);
    assert_int_equal(selkie_thread_kv_wait_synced(second, DEADLINE), 0);
    assert_value(second, "key", "value");
    stop(second);
    stop(first);
}

TEST(kv_standalone_needs_a_store_and_no_seeds) {
    struct selkie_thread_options refused[] = {options_with(NULL), store_options("127.0.0.1:1", NULL)};
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        char message[SELKIE_ERRMSG_SIZE];
        selkie_thread *thread;
        refused[i].kv_standalone = true;
        assert_int_equal(selkie_thread_new(&thread, &refused[i], message), SELKIE_NODE_E_INVALID);
        assert_non_null(strstr(message, "kv_standalone"));
    }
}

TEST(a_lone_member_that_waits_for_its_store_names_kv_standalone) {
    selkie_thread *thread = start_store(NULL, NULL);
    await_log(thread, "kv_standalone");
    stop(thread);
}

TEST(errors_say_what_is_wrong) {
    static char value[SELKIE_KV_VALUE_MAX + 2];
    char message[SELKIE_ERRMSG_SIZE];
    selkie_kv_watch *watch;
    selkie_thread *without = start(NULL), *thread = start_store(NULL, NULL);
    struct selkie_kv_entry entry = entry_with("key", memset(value, 'v', sizeof value - 1));
    assert_int_equal(selkie_thread_kv_set(thread, &entry, message), SELKIE_NODE_E_KV_TOO_LARGE);
    assert_non_null(strstr(message, "16"));
    assert_int_equal(selkie_thread_kv_set(thread, NULL, message), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_kv_set(without, &entry, message), SELKIE_NODE_E_NO_KV);
    assert_string_equal(message, selkie_node_strerror(SELKIE_NODE_E_NO_KV));
    assert_int_equal(selkie_thread_kv_watch(without, NULL, &watch), SELKIE_NODE_E_NO_KV);
    assert_int_equal(selkie_thread_kv_wait_synced(without, UINT64_MAX), SELKIE_NODE_E_NO_KV);
    assert_int_equal(selkie_thread_kv_wait_synced(thread, SELKIE_MS(20)), SELKIE_NODE_E_TIMEOUT);
    assert_int_equal(selkie_thread_kv_wait_synced(thread, 0), SELKIE_NODE_E_TIMEOUT);
    assert_int_equal(selkie_thread_kv_wait(thread, SELKIE_KV_WAIT_TIMEOUT_MAX + 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_kv_start_wait(thread, UINT64_MAX, NULL), 0);
    assert_int_equal(selkie_thread_kv_wait_disks(thread, 1, DEADLINE), SELKIE_NODE_E_KV_TOO_FEW_DISKS);
    assert_int_equal(selkie_thread_kv_delete(thread, SELKIE_KV_RESERVED_PREFIX "key", false), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_leave(thread, ENOUGH), 0);
    assert_int_equal(selkie_thread_kv_wait_synced(thread, UINT64_MAX), SELKIE_NODE_E_LEAVING);
    assert_int_equal(selkie_thread_kv_wait(thread, 0), SELKIE_NODE_E_LEAVING);
    stop(without);
    stop(thread);
}

/* Reads all changes, and compares them with a text such as "a=1 b ", in which b was deleted. */
static void assert_changes(selkie_thread *thread, selkie_kv_watch *watch, const char *expected) {
    char text[200] = "";
    struct selkie_kv_entry *change;
    while (selkie_thread_kv_next_change(thread, watch, &change) == 0 && change != NULL) {
        size_t length = strlen(text);
        snprintf(text + length, sizeof text - length, change->value != NULL ? "%s=%s " : "%s%.0s ", change->key,
                 change->value != NULL ? (const char *)change->value : "");
        selkie_kv_entry_free(change);
    }
    assert_string_equal(text, expected);
}

TEST(a_slow_watcher_gets_only_the_latest_state) {
    char key[20];
    selkie_kv_watch *watch, *forgotten;
    selkie_thread *thread = start_store(NULL, NULL);
    set(thread, "w/b", "0");
    set(thread, "w/a", "0");
    assert_int_equal(selkie_thread_kv_watch(thread, NULL, &forgotten), 0);
    assert_int_equal(selkie_thread_kv_watch(thread, "w/", &watch), 0);
    assert_changes(thread, watch, "w/a=0 w/b=0 ");
    for (unsigned i = 0; i < 1000; i++) {
        snprintf(key, sizeof key, "w/%u", i);
        set(thread, "w/a", key);
        set(thread, key, "brief");
        assert_int_equal(selkie_thread_kv_delete(thread, key, false), 0);
    }
    assert_int_equal(selkie_thread_kv_delete(thread, "w/b", false), 0);
    set(thread, "x", "not watched");
    uint64_t id;
    unsigned announcements = 0;
    assert_int_equal(selkie_thread_kv_start_wait(thread, DEADLINE, &id), 0);
    struct selkie_thread_notification *notification;
    for (; (notification = selkie_thread_wait(thread, DEADLINE))->kind != SELKIE_THREAD_NOTIFY_KV_WAITED;
         selkie_thread_notification_free(notification)) {
        announcements += notification->kind == SELKIE_THREAD_NOTIFY_KV_CHANGED;
    }
    assert_true(notification->kv_wait->wait == id && notification->kv_wait->error == 0);
    selkie_thread_notification_free(notification);
    assert_int_equal(announcements, 3); /* one for each new watch, and one after we had read to the end */
    assert_changes(thread, watch, "w/a=w/999 w/b ");
    selkie_thread_kv_unwatch(thread, watch);
    set(thread, "w/a", "unwatched");
    stop(thread);
}

/* The store's file of a member that has written "flag". */
struct file {
    uint64_t wall_clock_us;
    size_t size;
    char bytes[2000];
};

static uint64_t read_stopped_clock(void *file) {
    return ((struct file *)file)->wall_clock_us;
}

static int discard_datagram(void *file, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)file, (void)to, (void)bytes, (void)size;
    return 0;
}

static void append_to_file(void *ctx, const struct selkie_kv_write *write) {
    struct file *file = ctx;
    assert_true(write->size <= sizeof file->bytes - file->size);
    memcpy(file->bytes + file->size, write->bytes, write->size);
    file->size += write->size;
}

static struct file file_with_flag(const char *value, uint64_t wall_clock_us) {
    struct file file = {.wall_clock_us = wall_clock_us};
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = &file,
                                     .now = selkie_clock_with_sleep_us,
                                     .wall_clock = read_stopped_clock,
                                     .send = discard_datagram,
                                     .kv_write = append_to_file};
    struct selkie_node_options options = {
        .struct_size = sizeof options, .host = &host, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    const struct selkie_kv_entry entry = entry_with("flag", value);
    selkie_node *node;
    assert_true(selkie_inet_parse(&options.address, "127.0.0.1:1"));
    selkie_inet_set_generation(&options.address, wall_clock_us / 1000);
    assert_int_equal(selkie_node_new(&node, &options), 0);
    assert_int_equal(selkie_node_kv_set(node, &entry), 0);
    selkie_node_kv_drain(node, append_to_file, &file);
    selkie_node_free(node);
    return file;
}

static int merge_file(selkie_node *node, void *ctx) {
    const struct file *file = ctx;
    enum selkie_kv_file state;
    return selkie_node_kv_merge(node, file->bytes, file->size, true, &state);
}

/* Rules: P39.4 */
TEST(a_watch_gets_the_winner_of_two_writes_with_the_same_time) {
    const uint64_t now_us = selkie_inet_generation_now() * 1000;
    struct file files[] = {file_with_flag("on", now_us), file_with_flag("off", now_us)};
    unsigned overtaken = 0;
    for (unsigned first = 0; first < 2; first++) { /* a hash decides, so the winner comes last in one of the orders */
        selkie_kv_watch *watch;
        struct selkie_kv_entry *winner;
        selkie_thread *thread = start_store(NULL, NULL);
        assert_int_equal(selkie_thread_kv_watch(thread, "", &watch), 0);
        assert_int_equal(selkie_thread_call(thread, merge_file, &files[first]), 0);
        assert_changes(thread, watch, first == 0 ? "flag=on " : "flag=off ");
        assert_int_equal(selkie_thread_call(thread, merge_file, &files[1 - first]), 0);
        assert_int_equal(selkie_thread_kv_get(thread, "flag", &winner), 0);
        assert_int_equal(winner->time, now_us);
        if (strcmp(winner->value, first == 0 ? "on" : "off") != 0) {
            assert_changes(thread, watch, first == 0 ? "flag=off " : "flag=on ");
            overtaken++;
        }
        selkie_kv_entry_free(winner);
        stop(thread);
    }
    assert_int_equal(overtaken, 1);
}

TEST(a_full_queue_loses_neither_changes_nor_the_outcome_of_a_wait) {
    selkie_kv_watch *watch;
    selkie_thread *thread = start_store(NULL, NULL);
    set(thread, "key", "old");
    for (size_t size = 0; size <= QUEUE_BYTES_MAX; size += sizeof(struct notification)) {
        assert_int_equal(selkie_thread_kv_watch(thread, "", &watch), 0); /* each is announced */
        selkie_thread_kv_unwatch(thread, watch);
    }
    assert_int_equal(selkie_thread_kv_watch(thread, "", &watch), 0);
    set(thread, "key", "new");
    assert_int_equal(selkie_thread_kv_start_wait(thread, DEADLINE, NULL), 0);
    store(thread, "later", "1"); /* by now the first wait has ended */
    selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_MISSED));
    selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_KV_WAITED));
    assert_changes(thread, watch, "key=new later=1 ");
    set(thread, "later", "2");
    selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_KV_CHANGED));
    stop(thread);
}

TEST(a_newcomer_is_told_when_it_is_synced_and_what_changes) {
    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_kv_watch *watch;
    struct selkie_kv_entry ephemeral = entry_with("key", "mine");
    selkie_thread *first = start_store(NULL, NULL);
    ephemeral.is_ephemeral = true;
    set(first, "key", "shared");
    assert_int_equal(selkie_thread_kv_set(first, &ephemeral, NULL), 0);
    selkie_thread *second = start_store(address_of(first, seed), NULL);
    selkie_thread_notification_free(await(second, SELKIE_THREAD_NOTIFY_KV_SYNCED));
    assert_int_equal(selkie_thread_kv_wait_synced(second, 0), 0);
    assert_int_equal(selkie_thread_kv_watch(second, "", &watch), 0);
    selkie_thread_notification_free(await(second, SELKIE_THREAD_NOTIFY_KV_CHANGED));
    assert_changes(second, watch, "key=shared key=mine ");
    stop(first);
    selkie_thread_notification_free(await(second, SELKIE_THREAD_NOTIFY_KV_CHANGED));
    assert_changes(second, watch, "key ");
    assert_value(second, "key", "shared");
    stop(second);
}
