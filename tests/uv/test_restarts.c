/* A handle is closed, or its node leaves, in each callback. The program then starts it again in the same memory, with
 * the same address and files. Also the second start of a handle whose first start has failed. */
#define _GNU_SOURCE
#include "selkie/uv.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/authority.h"
#include "common/program.h"
#include "common/scratch.h"
#include "common/test.h"

#define BAD_SEED "a:b:c:["

static const unsigned char key[SELKIE_KEY_SIZE] = {1}; /* for the seed `lan` */

static uv_loop_t loop;
static selkie_uv subject_handle, peer_handle;
static bool is_subject_open;
static bool keeps_own_snapshot; /* the subject has host.write_snapshot, which replaces the snapshot file */

/* ---- System calls ---- */

static atomic_bool is_disk_slow;
static atomic_uint finished_syncs;

int fsync(int file) { /* NOLINT(readability-inconsistent-declaration-parameter-name) */
    (void)file;
    if (is_disk_slow) {
        (void)usleep(200000); /* longer than the loop waits for a revocation */
    }
    finished_syncs++;
    return 0;
}

static bool are_sockets_refused;
static unsigned refused_ipv4_sockets;

int socket(int family, int type, int protocol) { /* NOLINT(readability-inconsistent-declaration-parameter-name) */
    if (!are_sockets_refused) {
        return (int)syscall(SYS_socket, family, type, protocol);
    }
    if (family == AF_INET) {
        refused_ipv4_sockets++;
    }
    errno = EAFNOSUPPORT;
    return -1;
}

/* ---- Members ---- */

static int try_start(selkie_uv *handle, const struct selkie_host *host, struct selkie_uv_options options) {
    const struct selkie_node_options node = {
        .struct_size = sizeof node, .host = host, .keys = key, .key_count = 1, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    options.struct_size = sizeof options;
    options.node = &node;
    return selkie_uv_start(handle, &options);
}

static void start_peer(void) {
    struct selkie_host host = {.struct_size = sizeof host};
    const struct selkie_uv_options options = {.bind = "127.0.0.1:0", .seeds = "", .kv_standalone = true};
    program_fill_peer(&host);
    assert_int_equal(selkie_uv_init(&loop, &peer_handle), 0);
    assert_int_equal(try_start(&peer_handle, &host, options), 0);
}

/* It answers even if the handle was closed meanwhile, as a program's own lookup may. */
static void on_resolve(void *ctx, uint32_t lookup, const char *name) {
    const struct selkie_inet peer = selkie_uv_bound(&peer_handle);
    char text[SELKIE_INET_TEXT_SIZE];
    (void)name;
    program_notice(CALLBACK_RESOLVE);
    selkie_uv_resolved(ctx, lookup, selkie_inet_format(&peer, text));
}

static void on_snapshot(void *ctx, const void *snapshot, size_t size) {
    (void)ctx, (void)snapshot, (void)size;
    program_notice(CALLBACK_WRITE_SNAPSHOT);
}

static struct selkie_uv_options subject_options(const char *seeds) {
    return (struct selkie_uv_options){.bind = scratch_address(),
                                      .seeds = seeds,
                                      .snapshot_path = "snapshot",
                                      .kv_path = "store",
                                      .revocations_path = "revocations"};
}

static void open_subject(void) {
    assert_int_equal(selkie_uv_init(&loop, &subject_handle), 0);
    is_subject_open = true;
}

static void start_subject(void) {
    struct selkie_host host = {
        .struct_size = sizeof host, .resolve = on_resolve, .write_snapshot = keeps_own_snapshot ? on_snapshot : NULL};
    program_fill_host(&host);
    open_subject();
    assert_int_equal(try_start(&subject_handle, &host, subject_options(PROGRAM_SEEDS)), 0);
}

static void on_subject_closed(selkie_uv *handle) {
    (void)handle;
    assert_true(is_subject_open);
    is_subject_open = false;
}

static void close_subject(void) {
    selkie_uv_close(&subject_handle, on_subject_closed);
}

static void stop_loop(uv_timer_t *timer) {
    uv_close((uv_handle_t *)timer, NULL);
    uv_stop(&loop);
}

static void run(void) {
    uv_timer_t timer;
    uv_timer_init(&loop, &timer);
    uv_timer_start(&timer, stop_loop, 10, 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_run(&loop, UV_RUN_NOWAIT); /* some versions of libuv stop before they have closed the timer */
}

static bool is_stopped(void) {
    return !is_subject_open;
}

static selkie_node *subject(void) {
    return subject_handle.node;
}

static selkie_node *peer(void) {
    return peer_handle.node;
}

static const struct program_host uv_host = {start_subject, close_subject, run, is_stopped, subject, peer};

static void open_loop(void) {
    assert_int_equal(scratch_enter(NULL), 0);
    assert_int_equal(uv_loop_init(&loop), 0);
}

/* Fails if a handle is still open. */
static void close_loop(void) {
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_false(is_subject_open);
    assert_int_equal(scratch_leave(NULL), 0);
}

/* ---- Ending in a callback ---- */

static void end_in_each_callback(enum program_ending ending) {
    for (enum callback callback = 0; callback < CALLBACK_COUNT; callback++) {
        if (callback == CALLBACK_KV_WRITE) {
            continue; /* the handle writes the store's file itself */
        }
        print_message("%s\n", callback_rows[callback].name);
        keeps_own_snapshot = callback == CALLBACK_WRITE_SNAPSHOT;
        open_loop();
        start_peer();
        program_run_twice(&uv_host, callback, ending);
        selkie_uv_close(&peer_handle, NULL);
        close_loop();
    }
}

TEST(a_handle_can_be_closed_in_each_callback_and_start_again) {
    end_in_each_callback(PROGRAM_STOPS);
}

TEST(a_handle_can_leave_in_each_callback_and_start_again) {
    end_in_each_callback(PROGRAM_LEAVES);
}

/* ---- Starts that fail ---- */

/* The node finds the bad seed last, when it has already asked for its first snapshot. */
TEST(a_failed_start_writes_no_snapshot_and_can_be_repeated_with_other_files) {
    struct selkie_uv_options other = subject_options(NULL);
    other.snapshot_path = "other";
    other.seeds = "";
    open_loop();
    open_subject();
    assert_int_equal(try_start(&subject_handle, NULL, subject_options(BAD_SEED)), UV_EINVAL);
    assert_int_equal(selkie_uv_snapshot_status(&subject_handle), 0); /* 1 would mean that a thread has the path */
    assert_int_equal(try_start(&subject_handle, NULL, other), 0);
    close_subject();
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_not_equal(access("snapshot", F_OK), 0);
    assert_int_equal(access("other", F_OK), 0);
    close_loop();
}

static void close_on_snapshot(void *ctx, const void *snapshot, size_t size) {
    (void)ctx, (void)snapshot, (void)size;
    close_subject();
}

TEST(a_handle_can_be_closed_in_a_callback_of_a_start_that_fails) {
    const struct selkie_host host = {.struct_size = sizeof host, .write_snapshot = close_on_snapshot};
    open_loop();
    open_subject();
    assert_int_equal(try_start(&subject_handle, &host, subject_options(BAD_SEED)), UV_EINVAL);
    close_loop();
}

static void revoke_on_snapshot(void *ctx, const void *snapshot, size_t size) {
    (void)ctx, (void)snapshot, (void)size;
    assert_int_equal(selkie_node_revoke(subject(), authority_revocation(1, "web-1", 11)), 0);
}

/* The next start would free the path that the writer uses. */
TEST(a_start_that_fails_waits_for_the_revocation_of_a_callback) {
    const struct selkie_host host = {.struct_size = sizeof host, .write_snapshot = revoke_on_snapshot};
    const struct selkie_node_options node = {
        .struct_size = sizeof node, .host = &host, .credential = authority_credential(1, "ops-1", "all", 10)};
    const struct selkie_uv_options options = {.struct_size = sizeof options,
                                              .bind = "127.0.0.1:0",
                                              .node = &node,
                                              .seeds = BAD_SEED,
                                              .revocations_path = "revocations"};
    open_loop();
    open_subject();
    finished_syncs = 0;
    is_disk_slow = true;
    assert_int_equal(selkie_uv_start(&subject_handle, &options), UV_EINVAL);
    is_disk_slow = false;
    assert_int_equal(finished_syncs, 2); /* of the file and its directory */
    close_subject();
    close_loop();
}

static void join_on_snapshot(void *ctx, const void *snapshot, size_t size) {
    (void)ctx, (void)snapshot, (void)size;
    assert_int_equal(selkie_node_join(subject(), "localhost"), 0);
}

TEST(a_lookup_of_a_start_that_has_failed_is_dropped) {
    const struct selkie_host host = {.struct_size = sizeof host, .write_snapshot = join_on_snapshot};
    open_loop();
    open_subject();
    assert_int_equal(try_start(&subject_handle, &host, subject_options(BAD_SEED)), UV_EINVAL);
    for (unsigned i = 0; i < 20; i++) { /* nothing tells when the lookup has ended */
        run();
    }
    close_subject();
    close_loop();
}

TEST(without_ipv6_only_a_wildcard_falls_back_to_all_ipv4_addresses) {
    static const struct {
        const char *bind;
        unsigned ipv4_sockets;
    } rows[] = {{NULL, 1}, {":0", 1}, {"::", 1}, {"::0", 1}, {"::1", 0}, {"[::1]:0", 0}};
    open_loop();
    open_subject();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        refused_ipv4_sockets = 0;
        are_sockets_refused = true;
        const int error = try_start(&subject_handle, NULL, (struct selkie_uv_options){.bind = rows[i].bind});
        are_sockets_refused = false;
        assert_int_equal(error, UV_EAFNOSUPPORT);
        assert_int_equal(refused_ipv4_sockets, rows[i].ipv4_sockets);
    }
    close_subject();
    close_loop();
}
