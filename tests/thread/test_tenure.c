/* A cache with the option owns_among, whose requests wait in the queue of a thread. */
#define _POSIX_C_SOURCE 200809L
#include "nodes.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#define BACKLOG_US SELKIE_S(7)

enum { KEYS = 30 };

static struct pair pair; /* the first makes all requests, and takes over the keys of the second */
static int keys[KEYS];   /* of the second */

static struct entry {
    char value[8];
    uint64_t tenure;
} first_entries[KEYS], second_entries[KEYS];

/* Handles a put or a get, whose number is the index of its key. */
static void serve(struct entry *entries, struct selkie_thread_notification *notification) {
    const struct selkie_node_message *request = notification->message;
    struct entry *entry = &entries[request->number];
    if (strcmp(request->name, "put") == 0) {
        snprintf(entry->value, sizeof entry->value, "%s", (const char *)request->payload);
        entry->tenure = notification->tenure;
    }
    const char *value = entry->tenure == notification->tenure ? entry->value : "";
    assert_int_equal(selkie_thread_notification_respond(notification, value, strlen(value)), 0);
}

static void ask(uint32_t index, const char *name, const char *value) {
    struct selkie_node_message request = message_with(name, value);
    request.number = index;
    assert_int_equal(
        selkie_thread_request_owner(pair.first, &keys[index], sizeof keys[index], NULL, &request, DEADLINE, NULL), 0);
}

static void ask_for_all_keys(const char *name, const char *value) {
    for (uint32_t index = 0; index < KEYS; index++) {
        ask(index, name, value);
    }
}

/* Runs the program of the first, and that of the second unless it is NULL, until this many requests have ended. Returns
 * how many responses had this value. */
static unsigned run_programs(selkie_thread *second, unsigned requests, const char *value) {
    unsigned count = 0;
    for (const uint64_t begin = selkie_clock_us(); requests > 0;) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        struct selkie_thread_notification *next = second != NULL ? selkie_thread_next(second) : NULL;
        struct entry *entries = next != NULL ? second_entries : first_entries;
        if (next == NULL) {
            next = selkie_thread_wait(pair.first, SELKIE_MS(10));
        }
        if (next != NULL && next->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
            serve(entries, next);
            continue;
        }
        if (next != NULL && next->kind == SELKIE_THREAD_NOTIFY_RESPONSE) {
            assert_int_equal(next->response->error, 0);
            count += strcmp(next->response->payload, value) == 0;
            requests--;
        }
        selkie_thread_notification_free(next);
    }
    return count;
}

static bool first_owns(int key) {
    return selkie_thread_owns(pair.first, &key, sizeof key, NULL);
}

static void start_caches(void) {
    char seed[SELKIE_INET_TEXT_SIZE];
    const struct selkie_node_options node = {.struct_size = sizeof node, .owns_among = "", .never_impaired = true};
    struct selkie_thread_options options = options_with(NULL);
    options.node = &node;
    options.stall_timeout_us = UINT64_MAX;
    pair.first = start_with(&options);
    options.seeds = address_of(pair.first, seed);
    pair.second = start_with(&options);
    await_change(pair.first, SELKIE_NODE_JOINED);
    for (int index = 0, key = 0; index < KEYS; key++) {
        assert_true(key < 1000);
        if (!first_owns(key)) {
            keys[index++] = key;
        }
    }
}

static int count_received(selkie_node *node, void *ctx) {
    struct selkie_node_stats stats;
    (void)ctx;
    selkie_node_get_stats(node, &stats);
    return (int)stats.requests_received;
}

/* The second node does not run during this call. The first fails it, takes over its requests, and gets new writes. */
static int overwrite_at_first(selkie_node *paused, void *ctx) {
    const uint64_t begin = selkie_clock_us();
    (void)paused, (void)ctx;
    assert_int_equal(run_programs(NULL, KEYS, "old"), KEYS);
    ask_for_all_keys("put", "new");
    assert_int_equal(run_programs(NULL, KEYS, "new"), KEYS);
    while (selkie_clock_us() - begin < BACKLOG_US) {
        (void)poll(NULL, 0, 100);
    }
    return 0;
}

TEST(writes_that_have_waited_in_the_queue_of_a_failed_member_are_not_read) {
    start_caches();
    const uint64_t begin = selkie_clock_us();
    ask_for_all_keys("put", "old");
    while (selkie_thread_call(pair.second, count_received, NULL) < KEYS) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        (void)poll(NULL, 0, 10);
    }
    assert_int_equal(selkie_thread_call(pair.second, overwrite_at_first, NULL), 0);

    /* The second handles its queue only when it admits requests again, so after all its breaks. */
    while (first_owns(keys[0])) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        (void)poll(NULL, 0, 10);
    }
    ask_for_all_keys("get", "");
    while (selkie_thread_call(pair.second, count_received, NULL) < 2 * KEYS) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        (void)poll(NULL, 0, 10);
    }
    assert_int_equal(run_programs(pair.second, KEYS, "old"), 0);
    assert_string_equal(second_entries[0].value, "old"); /* it has handled the late write */

    /* The cache works again, and the function agrees with the field. */
    ask(0, "put", "latest");
    ask(0, "get", "");
    assert_int_equal(run_programs(pair.second, 2, "latest"), 2);
    assert_int_equal(selkie_thread_tenure(pair.second, &keys[0], sizeof keys[0]), second_entries[0].tenure);
    (void)selkie_thread_stop(pair.second, ENOUGH);
    (void)selkie_thread_stop(pair.first, ENOUGH);
}
