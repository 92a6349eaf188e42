/* A program with its own host frees its node, or leaves, in each callback. It then starts again with what it has kept:
 * the snapshot and the store's file. */
#include "node/fixture.h"

#include <string.h>

#include "common/program.h"
#include "common/test.h"

enum { PEER, SUBJECT };

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

/* ---- The subject's host ---- */

static struct file {
    size_t size;
    char bytes[20000];
} store_file, temporary_file;

static void write_to_file(void *ctx, const struct selkie_kv_write *write) {
    struct file *file = write->is_rewrite ? &temporary_file : &store_file;
    (void)ctx;
    if (write->is_first) {
        file->size = 0;
    }
    assert_true(write->size <= sizeof file->bytes - file->size);
    if (write->size > 0) {
        memcpy(file->bytes + file->size, write->bytes, write->size);
    }
    file->size += write->size;
    if (write->is_last) {
        store_file = temporary_file;
    }
}

static void on_kv_write(void *ctx, const struct selkie_kv_write *write) {
    write_to_file(ctx, write);
    program_notice(CALLBACK_KV_WRITE);
    if (node_of(SUBJECT) != NULL) {
        selkie_node_kv_written(node_of(SUBJECT), NULL);
    }
}

static void on_snapshot(void *ctx, const void *snapshot, size_t size) {
    struct member *member = ctx;
    memcpy(member->snapshot, snapshot, size);
    member->snapshot_size = size;
    program_notice(CALLBACK_WRITE_SNAPSHOT);
}

static void on_resolve(void *ctx, uint32_t lookup, const char *name) {
    (void)ctx, (void)name;
    program_notice(CALLBACK_RESOLVE);
    if (node_of(SUBJECT) != NULL) {
        selkie_node_resolved(node_of(SUBJECT), lookup, &network.members[PEER].address, 1);
    }
}

static void fill_host(struct member *member, struct selkie_host *host) {
    if (member == &network.members[PEER]) {
        program_fill_peer(host);
        return;
    }
    program_fill_host(host);
    host->kv_write = on_kv_write;
    host->write_snapshot = on_snapshot;
    host->resolve = on_resolve;
}

static void load_store(struct member *member) {
    enum selkie_kv_file state;
    if (member == &network.members[SUBJECT]) {
        assert_int_equal(selkie_node_kv_load(member->node, store_file.bytes, store_file.size, &state), 0);
        assert_int_equal(state, SELKIE_KV_FILE_INTACT);
    }
}

static void start_subject(void) {
    network_date(&network, SUBJECT);
    network_start(&network, SUBJECT, PROGRAM_SEEDS);
}

static void stop_subject(void) {
    selkie_node_kv_drain(node_of(SUBJECT), write_to_file, NULL);
    network_crash(&network, SUBJECT);
}

static void run(void) {
    network_run(&network, SELKIE_MS(10));
}

static bool is_stopped(void) {
    return node_of(SUBJECT) == NULL;
}

static selkie_node *subject(void) {
    return node_of(SUBJECT);
}

static selkie_node *peer(void) {
    return node_of(PEER);
}

static const struct program_host own_host = {start_subject, stop_subject, run, is_stopped, subject, peer};

/* ---- Tests ---- */

static void start_peer(void) {
    network_init(&network, 2, 1);
    network.options.keys = key; /* for the seed `lan` */
    network.options.key_count = 1;
    network.options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    network.on_host = fill_host;
    network.on_new_node = load_store;
    network_date(&network, PEER);
    network_start(&network, PEER, NULL);
    selkie_node_kv_expect_no_cluster(peer());
    store_file.size = 0;
}

static void end_in_each_callback(enum program_ending ending) {
    for (enum callback callback = 0; callback < CALLBACK_COUNT; callback++) {
        print_message("%s\n", callback_rows[callback].name);
        start_peer();
        program_run_twice(&own_host, callback, ending);
        network_free(&network);
    }
}

NETWORK_TEST(a_node_can_be_freed_in_each_callback_and_start_again) {
    end_in_each_callback(PROGRAM_STOPS);
}

NETWORK_TEST(a_node_can_leave_in_each_callback_and_start_again) {
    end_in_each_callback(PROGRAM_LEAVES);
}
