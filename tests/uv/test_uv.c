/* Nodes on real loops and sockets, on loopback. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/schedule.h"
#include "selkie/uv.h"
#include "uv/inner.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/test.h"

#define DEADLINE SELKIE_S(30)

struct member {
    selkie_uv handle;
    unsigned changes[SELKIE_NODE_CHANGE_COUNT];
    bool closed, close_when_left;
    char log[1000];
};

static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
static char seed[SELKIE_INET_TEXT_SIZE]; /* the address of the member that started last */

/* ---- Members ---- */

static struct member *member_of(void *ctx) {
    return ((selkie_uv *)ctx)->data;
}

static void on_changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    (void)member;
    member_of(ctx)->changes[change]++;
}

static void on_closed(selkie_uv *handle) {
    member_of(handle)->closed = true;
}

static void on_left(void *ctx, bool heard) {
    (void)heard;
    if (member_of(ctx)->close_when_left) {
        selkie_uv_close(ctx, on_closed);
    }
}

static void on_log(void *ctx, enum selkie_log_level level, const char *line) {
    char *log = member_of(ctx)->log;
    size_t length = strlen(log);
    (void)level;
    snprintf(log + length, sizeof member_of(ctx)->log - length, "%s\n", line);
}

static const struct selkie_host host = {
    .struct_size = sizeof host, .changed = on_changed, .left = on_left, .log = on_log};

static void prepare(struct member *member, uv_loop_t *loop) {
    memset(member, 0, sizeof *member);
    assert_int_equal(selkie_uv_init(loop, &member->handle), 0);
    member->handle.data = member;
}

static int start_with(struct member *member, const char *bind, const char *snapshot,
                      const struct selkie_config *config) {
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .config = config};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = bind, .snapshot_path = snapshot, .node = &node};
    int error = selkie_uv_start(&member->handle, &options);
    if (error == 0) {
        struct selkie_inet bound = selkie_uv_bound(&member->handle);
        selkie_inet_format(&bound, seed);
    }
    return error;
}

static void start(struct member *member, uv_loop_t *loop) {
    prepare(member, loop);
    assert_int_equal(start_with(member, "127.0.0.1:0", NULL, NULL), 0);
}

/* ---- Time ---- */

static bool knows_another(const struct member *member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member found;
    while (selkie_node_next(member->handle.node, &cursor, &found)) {
        if (!found.is_self && found.status == SELKIE_MEMBER_ALIVE) {
            return true;
        }
    }
    return false;
}

static bool is_closed(const struct member *member) {
    return member->closed;
}

static void on_tick(uv_timer_t *timer) {
    (void)timer;
}

/* Run the loop until it is true of the member. */
static void until(bool (*is_true)(const struct member *), const struct member *member, uv_loop_t *loop) {
    uint64_t begin = selkie_clock_us();
    uv_timer_t tick;
    uv_timer_init(loop, &tick);
    uv_timer_start(&tick, on_tick, 10, 10);
    while (!is_true(member)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        uv_run(loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&tick, NULL);
    uv_run(loop, UV_RUN_NOWAIT);
}

static void end(struct member *member, uv_loop_t *loop) {
    selkie_uv_close(&member->handle, on_closed);
    until(is_closed, member, loop);
}

static void end_loop(uv_loop_t *loop) {
    assert_int_equal(uv_run(loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(loop), 0);
}

/* ---- Tests ---- */

TEST(members_on_one_loop_find_each_other_and_leave) {
    struct member first, second;
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&first, &loop);
    char address[SELKIE_INET_TEXT_SIZE];
    memcpy(address, seed, sizeof address);
    assert_string_not_equal(address, "127.0.0.1:0");
    start(&second, &loop);
    assert_int_equal(selkie_node_join(second.handle.node, address), 0);
    until(knows_another, &first, &loop);
    until(knows_another, &second, &loop);
    second.close_when_left = true; /* inside the callback of the node */
    assert_int_equal(selkie_node_leave(second.handle.node, SELKIE_S(5)), 0);
    until(is_closed, &second, &loop);
    assert_int_equal(first.changes[SELKIE_NODE_LEFT], 1);
    end(&first, &loop);
    end_loop(&loop);
}

TEST(members_can_have_ipv6) {
    struct member first, second;
    uv_loop_t loop;
    uv_loop_init(&loop);
    prepare(&first, &loop);
    prepare(&second, &loop);
    int error = start_with(&first, "[::1]:0", NULL, NULL);
    if (error == 0) {
        assert_memory_equal(seed, "[::1]:", 6);
        assert_int_equal(selkie_node_join(first.handle.node, NULL), 0);
        char address[SELKIE_INET_TEXT_SIZE];
        memcpy(address, seed, sizeof address);
        assert_int_equal(start_with(&second, "[::1]:0", NULL, NULL), 0);
        assert_int_equal(selkie_node_join(second.handle.node, address), 0);
        until(knows_another, &first, &loop);
        until(knows_another, &second, &loop);
    } else {
        assert_true(error == UV_EADDRNOTAVAIL || error == UV_EAFNOSUPPORT); /* a machine without it */
    }
    end(&first, &loop);
    end(&second, &loop);
    end_loop(&loop);
}

TEST(seeds_can_be_names) {
    struct member first, second;
    char name[80];
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&first, &loop);
    snprintf(name, sizeof name, "localhost%s", strchr(seed, ':'));
    start(&second, &loop);
    assert_int_equal(selkie_node_join(second.handle.node, name), 0);
    until(knows_another, &second, &loop);
    end(&first, &loop);
    /* A lookup that is under way does not hold up the end of the handle. */
    assert_int_equal(selkie_node_join(second.handle.node, "localhost"), 0);
    end(&second, &loop);
    end_loop(&loop);
}

/* Both members have a loop of their own. The first one stands still until it misses the end of a probe, although the
 * answer came in time. libuv alone would run the timer first, and the member would suspect the other. */
TEST(waiting_answers_count_before_overdue_timers) {
    struct selkie_config config;
    struct member first, second;
    uv_loop_t loops[2];
    selkie_config_lan(&config, 2);
    config.probe_period_us = SELKIE_MS(60);
    config.probe_rtt_us = SELKIE_MS(20);
    uv_loop_init(&loops[0]);
    uv_loop_init(&loops[1]);
    prepare(&first, &loops[0]);
    prepare(&second, &loops[1]);
    assert_int_equal(start_with(&first, "127.0.0.1:0", NULL, &config), 0);
    assert_int_equal(start_with(&second, "127.0.0.1:0", NULL, &config), 0);
    assert_int_equal(selkie_node_join(first.handle.node, seed), 0);
    for (uint64_t begin = selkie_clock_us(); !knows_another(&first) || !knows_another(&second);) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        uv_run(&loops[0], UV_RUN_NOWAIT);
        uv_run(&loops[1], UV_RUN_NOWAIT);
    }
    memset(first.changes, 0, sizeof first.changes);
    for (unsigned round = 0; round < 20; round++) {
        for (uint64_t begin = selkie_clock_us(); selkie_clock_us() - begin < SELKIE_MS(130);) {
            uv_run(&loops[1], UV_RUN_NOWAIT);
        }
        uv_run(&loops[0], UV_RUN_NOWAIT);
        assert_int_equal(first.changes[SELKIE_NODE_SUSPECTED], 0);
    }
    end(&first, &loops[0]);
    end(&second, &loops[1]);
    end_loop(&loops[0]);
    end_loop(&loops[1]);
}

static bool got_a_datagram(const struct member *member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(member->handle.node, &stats);
    return stats.datagrams_received > 0;
}

static unsigned slow_replies;

static void on_slow_reply(void *ctx, const struct selkie_inet *from, uint64_t round_trip_us) {
    (void)ctx, (void)from, (void)round_trip_us;
    slow_replies++;
    (void)poll(NULL, 0, slow_replies == 1 ? 1100 : 10); /* the fault itself. The first outlasts a probe period */
}

static unsigned replies_before_poll, replies_after_poll;

/* If a poll has led to a slow reply, nothing else was read until the next poll. */
static void before_poll(uv_prepare_t *handle) {
    (void)handle;
    assert_true(replies_after_poll == replies_before_poll || slow_replies == replies_after_poll);
    replies_before_poll = slow_replies;
}

static void after_poll(uv_check_t *handle) {
    (void)handle;
    replies_after_poll = slow_replies;
}

/* The node's timers become overdue meanwhile, so both ways of reading the socket take part. */
TEST(slow_callbacks_do_not_hold_the_loop_for_all_waiting_datagrams) {
    enum { PINGS = 40 };
    static const struct selkie_host slow_host = {.struct_size = sizeof slow_host, .ping_reply = on_slow_reply};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &slow_host};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    struct member first, second;
    uv_loop_t loops[2];
    uv_loop_init(&loops[0]);
    uv_loop_init(&loops[1]);
    prepare(&first, &loops[0]);
    assert_int_equal(selkie_uv_start(&first.handle, &options), 0);
    start(&second, &loops[1]);
    assert_int_equal(selkie_node_join(first.handle.node, seed), 0);
    for (uint64_t begin = selkie_clock_us(); !knows_another(&first) || !knows_another(&second);) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        uv_run(&loops[0], UV_RUN_NOWAIT);
        uv_run(&loops[1], UV_RUN_NOWAIT);
    }
    const struct selkie_inet address = selkie_uv_bound(&second.handle);
    uv_prepare_t before_polls;
    uv_check_t after_polls;
    uv_prepare_init(&loops[0], &before_polls);
    uv_prepare_start(&before_polls, before_poll);
    uv_check_init(&loops[0], &after_polls);
    uv_check_start(&after_polls, after_poll);
    for (uint64_t begin = selkie_clock_us(); slow_replies < 2 * PINGS;) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        for (unsigned i = 0; i < PINGS; i++) {
            assert_int_equal(selkie_node_ping(first.handle.node, &address), 0);
        }
        uv_run(&loops[0], UV_RUN_NOWAIT); /* so that nothing is due, and a poll finds the first reply */
        for (unsigned i = 0; i < PINGS; i++) {
            const unsigned before = slow_replies;
            uv_run(&loops[1], UV_RUN_NOWAIT);
            uv_run(&loops[0], UV_RUN_NOWAIT);
            assert_in_range(slow_replies - before, 0, 4); /* one for each phase of the iteration */
        }
    }
    uv_close((uv_handle_t *)&before_polls, NULL);
    uv_close((uv_handle_t *)&after_polls, NULL);
    end(&first, &loops[0]);
    end(&second, &loops[1]);
    end_loop(&loops[0]);
    end_loop(&loops[1]);
}

TEST(empty_datagrams_are_counted) {
    struct member member;
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&member, &loop);
    struct selkie_inet bound = selkie_uv_bound(&member.handle);
    struct selkie_inet at;
    assert_true(selkie_inet_parse(&at, "127.0.0.1:0"));
    int sender = selkie_inet_open(&at);
    assert_true(sender >= 0);
    assert_true(selkie_inet_send(sender, &bound, "", 0));
    until(got_a_datagram, &member, &loop);
    close(sender);
    end(&member, &loop);
    end_loop(&loop);
}

static bool has_reported_a_join(const struct member *member) {
    return member->changes[SELKIE_NODE_JOINED] > 0;
}

static bool suspects_another(const struct member *member) {
    return member->changes[SELKIE_NODE_SUSPECTED] > 0;
}

/* Returns how often the loop wakes up within a moment. */
static unsigned count_passes(uv_loop_t *loop) {
    unsigned passes = 0;
    for (uint64_t begin = selkie_clock_us(); selkie_clock_us() - begin < SELKIE_MS(200); passes++) {
        uv_run(loop, UV_RUN_ONCE);
    }
    return passes;
}

/* Before libuv 1.44, uv_backend_timeout ignores the watchers that the next iteration has to register. So this function
 * hides their queue, whose first pointer points to itself if it is empty. */
static bool would_sleep_without_a_watcher(uv_loop_t *loop) {
    void *queue = &loop->watcher_queue, *first;
    memcpy(&first, queue, sizeof first);
    memcpy(queue, &queue, sizeof queue);
    const int timeout_ms = uv_backend_timeout(loop);
    memcpy(queue, &first, sizeof first);
    return first != queue && timeout_ms != 0;
}

/* selkie/thread.h runs its loop like this. libuv stops the socket's watcher at each ICMP error. */
TEST(an_embedded_loop_watches_the_socket_after_an_icmp_error) {
    struct member member, gone;
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&member, &loop);
    start(&gone, &loop);
    const struct selkie_inet closed = selkie_uv_bound(&gone.handle);
    end(&gone, &loop);
    for (unsigned round = 0; round < 10; round++) {
        assert_true(selkie_inet_send(member.handle.inner->socket, &closed, "", 1));
        uv_run(&loop, UV_RUN_NOWAIT);
        assert_false(would_sleep_without_a_watcher(&loop));
    }
    end(&member, &loop);
    end_loop(&loop);
}

/* Probes alone would take more than a minute. */
TEST(a_member_is_suspect_when_its_machine_refuses_packets) {
    struct selkie_config config;
    struct member first, second, third;
    uv_loop_t loop;
    selkie_config_lan(&config, 3);
    config.probe_period_us = SELKIE_S(60);
    uv_loop_init(&loop);
    prepare(&first, &loop);
    prepare(&second, &loop);
    prepare(&third, &loop);
    assert_int_equal(start_with(&first, "127.0.0.1:0", NULL, &config), 0);
    char address[SELKIE_INET_TEXT_SIZE];
    memcpy(address, seed, sizeof address);
    assert_int_equal(start_with(&second, "127.0.0.1:0", NULL, &config), 0);
    assert_int_equal(selkie_node_join(second.handle.node, address), 0);
    until(has_reported_a_join, &first, &loop);
    struct selkie_inet gone = selkie_uv_bound(&second.handle);
    const bool has_refusals = selkie_inet_enable_icmp_errors(first.handle.inner->socket);
#if defined(__linux__) && !defined(SELKIE_PORTABLE)
    assert_true(has_refusals);
#else
    assert_false(has_refusals);
#endif
    end(&second, &loop);
    assert_int_equal(selkie_node_ping(first.handle.node, &gone), 0);
    if (has_refusals) {
        until(suspects_another, &first, &loop);
    }
    assert_true(count_passes(&loop) < 100);
    assert_int_equal(start_with(&third, "127.0.0.1:0", NULL, &config), 0);
    assert_int_equal(selkie_node_join(third.handle.node, address), 0);
    until(knows_another, &first, &loop); /* it goes on sending and receiving */
    struct selkie_node_stats stats;
    selkie_node_get_stats(first.handle.node, &stats);
    assert_int_equal(stats.sends_failed, 0);
    end(&first, &loop);
    end(&third, &loop);
    end_loop(&loop);
}

static void expect_complaint(struct member *member, const struct selkie_uv_options *options, int error,
                             const char *complaint) {
    assert_int_equal(selkie_uv_start(&member->handle, options), error);
    assert_null(member->handle.node);
    if (strstr(selkie_uv_errmsg(&member->handle), complaint) == NULL) {
        fail_msg("expected \"%s\" in: %s", complaint, selkie_uv_errmsg(&member->handle));
    }
}

#define OPTIONS(...) (&(struct selkie_uv_options){.struct_size = sizeof(struct selkie_uv_options), __VA_ARGS__})

TEST(bad_options_are_refused_with_a_complaint) {
    static const struct selkie_node_options encrypted = {.struct_size = sizeof encrypted, .keys = key, .key_count = 1};
    struct member member, other;
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&other, &loop);
    prepare(&member, &loop);
    expect_complaint(&member, OPTIONS(.bind = "nonsense"), UV_EINVAL, "bind: \"nonsense\" is not an address");
    expect_complaint(&member, OPTIONS(.bind = "0.0.0.0:0"), UV_EACCES, "the node has no key");
    assert_int_equal(selkie_uv_start_cause(&member.handle), SELKIE_UV_CAUSE_INSECURE);
    expect_complaint(&member, OPTIONS(.bind = seed), UV_EADDRINUSE, "address already in use");
    assert_int_equal(selkie_uv_start_cause(&member.handle), SELKIE_UV_CAUSE_BIND);
    expect_complaint(&member, OPTIONS(.bind = ":0", .advertise = "10.0.0.5"), UV_EACCES, "there is no key");
    assert_int_equal(selkie_uv_start_cause(&member.handle), SELKIE_UV_CAUSE_INSECURE);
    expect_complaint(&member, OPTIONS(.bind = "127.0.0.1:0", .advertise = "224.0.0.1", .node = &encrypted), UV_EINVAL,
                     "advertise: 224.0.0.1:");
    expect_complaint(&member, OPTIONS(.bind = "127.0.0.1:0", .advertise = "2001:db8::1", .node = &encrypted),
                     UV_EAFNOSUPPORT, "is IPv6");
    expect_complaint(&member, OPTIONS(.bind = "127.0.0.1:0", .advertise = "fe80::1"), UV_EINVAL,
                     "advertise: fe80::1: a link-local address");
    expect_complaint(&member, OPTIONS(.bind = "[fe80::1%eth0]:0"), UV_EINVAL, "bind: [fe80::1%eth0]:0: a link-local");
    expect_complaint(&member, OPTIONS(.bind = ":0", .snapshot_path = "/"), UV_EISDIR, "snapshot /: ");
    assert_int_equal(selkie_uv_start_cause(&member.handle), SELKIE_UV_CAUSE_OTHER);
    struct {
        struct selkie_uv_options known;
        uint64_t more;
    } newer = {{.struct_size = sizeof newer, .bind = "127.0.0.1:0"}, 1};
    expect_complaint(&member, &newer.known, UV_EINVAL, "options: struct_size");
    struct {
        struct selkie_node_options known;
        uint64_t more;
    } newer_node = {{.struct_size = sizeof newer_node}, 1};
    expect_complaint(&member, OPTIONS(.bind = "127.0.0.1:0", .node = &newer_node.known), UV_EINVAL,
                     "node: struct_size");
    assert_int_equal(start_with(&member, ":0", NULL, NULL), 0); /* the handle is as good as new */
    assert_memory_equal(seed, "127.0.0.1:", 10);
    assert_int_equal(start_with(&other, ":0", NULL, NULL), UV_EALREADY);
    end(&member, &loop);
    end(&other, &loop);
    end_loop(&loop);
}

static void run_briefly(struct member *member, uv_loop_t *loop, const char *snapshot) {
    prepare(member, loop);
    assert_int_equal(start_with(member, ":0", snapshot, NULL), 0);
    assert_int_equal(selkie_node_join(member->handle.node, NULL), 0);
    end(member, loop);
}

TEST(a_restart_reads_the_snapshot_that_was_written) {
    char folder[] = "/tmp/selkie-test-XXXXXX", path[64];
    struct member member;
    uv_loop_t loop;
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/snapshot", folder);
    uv_loop_init(&loop);
    run_briefly(&member, &loop, path);
    assert_int_equal(access(path, F_OK), 0);
    run_briefly(&member, &loop, path);
    assert_string_equal(member.log, "");
    assert_int_equal(truncate(path, 20), 0);
    run_briefly(&member, &loop, path); /* which also replaces it */
    assert_non_null(strstr(member.log, "the snapshot is damaged"));
    run_briefly(&member, &loop, path);
    assert_string_equal(member.log, "");
    end_loop(&loop);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(folder), 0); /* nothing else is left in it */
}

static bool missed_a_snapshot(const struct member *member) {
    return selkie_uv_snapshot_errors(&member->handle) > 0;
}

static pthread_t loop_thread;
static unsigned allocations;

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx, (void)old_size;
    assert_true(pthread_equal(pthread_self(), loop_thread));
    allocations++;
    return new_size > 0 ? realloc(memory, new_size) : (free(memory), NULL);
}

TEST(only_the_thread_of_the_loop_uses_the_allocator) {
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    const struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .allocator = &allocator};
    struct member first, second;
    char path[] = "/tmp/selkie-uv-XXXXXX", name[40];
    uv_loop_t loop;
    loop_thread = pthread_self();
    assert_true(close(mkstemp(path)) == 0);
    uv_loop_init(&loop);
    start(&first, &loop);
    snprintf(name, sizeof name, "localhost%s", strrchr(seed, ':'));
    prepare(&second, &loop);
    assert_int_equal(
        selkie_uv_start(&second.handle, OPTIONS(.bind = "127.0.0.1:0", .snapshot_path = path, .node = &node)), 0);
    assert_int_equal(selkie_node_join(second.handle.node, name), 0);
    until(knows_another, &second, &loop);
    end(&second, &loop);
    end(&first, &loop);
    end_loop(&loop);
    assert_true(allocations > 0);
    unlink(path);
}

TEST(a_snapshot_that_cannot_be_written_is_logged_and_counted) {
    struct member member;
    uv_loop_t loop;
    uv_loop_init(&loop);
    prepare(&member, &loop);
    assert_int_equal(start_with(&member, ":0", "/nonexistent/snapshot", NULL), 0);
    assert_int_equal(selkie_node_join(member.handle.node, NULL), 0);
    until(missed_a_snapshot, &member, &loop);
    assert_int_equal(selkie_uv_snapshot_errors(&member.handle), 1);
    end(&member, &loop);
    assert_non_null(strstr(member.log, "cannot write the snapshot /nonexistent/snapshot: no such file"));
    end_loop(&loop);
}

static bool is_synced(const struct member *member) {
    return selkie_node_kv_is_synced(member->handle.node);
}

TEST(a_standalone_store_takes_no_seeds_and_is_synced_without_a_wait) {
    const struct selkie_node_options node = {.struct_size = sizeof node, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    struct selkie_uv_options options = {.struct_size = sizeof options,
                                        .bind = "127.0.0.1:0",
                                        .node = &node,
                                        .seeds = "127.0.0.1:1",
                                        .kv_standalone = true};
    struct member member;
    uv_loop_t loop;
    uv_loop_init(&loop);
    prepare(&member, &loop);
    expect_complaint(&member, &options, UV_EINVAL, "kv_standalone: expected no seeds");
    options.seeds = NULL;
    assert_int_equal(selkie_uv_start(&member.handle, &options), 0);
    const uint64_t begin = selkie_clock_us();
    until(is_synced, &member, &loop);
    assert_true(selkie_clock_us() - begin < SELKIE_S(10)); /* without the option, it takes 15 s */
    end(&member, &loop);
    end_loop(&loop);
}

TEST(the_options_take_a_key_file_and_seeds) {
    char path[] = "/tmp/selkie_key_XXXXXX", digits[2 * SELKIE_KEY_SIZE];
    struct member first, second;
    uv_loop_t loop;
    int file = mkstemp(path);
    uv_loop_init(&loop);
    prepare(&first, &loop);
    prepare(&second, &loop);
    expect_complaint(&first, OPTIONS(.bind = "127.0.0.1:0", .key_file = path), UV_EINVAL, "there is no key in it");
    assert_int_equal(selkie_uv_start_cause(&first.handle), SELKIE_UV_CAUSE_KEY_FILE);
    memset(digits, '1', sizeof digits);
    assert_int_equal(write(file, digits, sizeof digits), sizeof digits);
    close(file);
    expect_complaint(&first, OPTIONS(.bind = "127.0.0.1:0", .key_file = path, .seeds = "a:b"), UV_EINVAL, "seeds: ");
    assert_int_equal(selkie_uv_start(&first.handle, OPTIONS(.bind = "127.0.0.1:0", .key_file = path)), 0);
    struct selkie_inet bound = selkie_uv_bound(&first.handle);
    selkie_inet_format(&bound, seed);
    assert_int_equal(selkie_uv_start(&second.handle, OPTIONS(.bind = "127.0.0.1:0", .key_file = path, .seeds = seed)),
                     0);
    until(knows_another, &first, &loop);
    memset(digits, 0x11, SELKIE_KEY_SIZE);
    assert_int_equal(selkie_node_remove_key(first.handle.node, (unsigned char *)digits), SELKIE_NODE_E_KEY_IN_USE);
    end(&first, &loop);
    end(&second, &loop);
    end_loop(&loop);
    unlink(path);
}

static bool has_seen_join(const struct member *member) {
    return member->changes[SELKIE_NODE_JOINED] > 0;
}

static bool has_seen_impairment(const struct member *member) {
    return member->changes[SELKIE_NODE_IMPAIRMENT] > 0;
}

TEST(a_member_whose_loop_keeps_blocking_is_impaired_unless_it_opts_out) {
    struct member sick, exempt;
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .never_impaired = true};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&sick, &loop);
    prepare(&exempt, &loop);
    assert_int_equal(selkie_uv_start(&exempt.handle, &options), 0);
    assert_int_equal(selkie_node_join(exempt.handle.node, seed), 0);
    until(has_seen_join, &exempt, &loop);
    for (unsigned i = 0; i < 2; i++) {
        (void)poll(NULL, 0, 4500); /* a pause counts from the time at which the node wanted to wake */
        /* A node that has used up its slice skips one iteration, and would then see a single long pause. */
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    until(has_seen_impairment, &exempt, &loop);
    struct selkie_cursor cursor = {0};
    for (struct selkie_node_member found; selkie_node_next(exempt.handle.node, &cursor, &found);) {
        assert_int_equal(found.is_impaired != 0, !found.is_self);
    }
    end(&sick, &loop);
    end(&exempt, &loop);
    end_loop(&loop);
}

TEST(a_handle_closes_without_a_node) {
    struct member member;
    uv_loop_t loop;
    uv_loop_init(&loop);
    prepare(&member, &loop);
    end(&member, &loop);
    end_loop(&loop);
}
