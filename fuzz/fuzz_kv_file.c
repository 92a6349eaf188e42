/* Fuzzes the file of the key-value store, also that of version 0.3. The input is the file itself, or blocks that get
 * valid checksums and may then be cut or damaged.
 *
 * Whatever a node has loaded, it writes a file that is intact and gives the next node the same. It drops what a
 * neighbour lacks only if the file is stale. Merging the file costs a node no value, and is idempotent. */
#include "fuzz/host.h"
#include "fuzz/input.h"
#include "fuzz/store.h"
#include "node/core/codec.h"
#include "node/kv/file_format.h"

#define NOW_MS UINT64_C(1000000000000)
#define STALE_AGE_US SELKIE_S(UINT64_C(40) * 86400)

enum { FILE_SIZE_MAX = 1 << 20, BLOCKS_MAX = 64, SALT = 7, LIMIT = 1024 };

/* The first two bytes of the input. The next two are a position in the file, or the allocation that fails. */
enum {
    IS_RAW = 1,
    IS_CUT = 2,
    IS_DAMAGED = 4,
    LACKS_MEMORY = 8,
    IS_LEGACY = 16,
    IS_NEWER = 32,
    IS_STALE = 64,
    IS_UNFINISHED = 128,      /* it ends within a rewrite */
    HAS_CLUSTER_RECORD = 256, /* otherwise the file gets one with our fingerprint */
    MERGES_ANY_CLUSTER = 512,
    MERGES_IN_STEPS = 1024 /* each input runs with and without it */
};

static struct file {
    unsigned char bytes[FILE_SIZE_MAX];
    size_t size;
} given, written;

static void append_to_file(struct file *file, const void *bytes, size_t size) {
    FUZZ_MUST(size <= sizeof file->bytes - file->size);
    memcpy(file->bytes + file->size, bytes, size);
    file->size += size;
}

/* ---- The file of the input ---- */

static void build_header(unsigned what) {
    enum { MAGIC_SIZE = 8 };
    kv_file_header_write(&(struct selkie_writer){given.bytes, sizeof given.bytes, false}, SALT);
    given.size = KV_FILE_HEADER_SIZE;
    if (what & (IS_LEGACY | IS_NEWER)) {
        struct selkie_writer out = {given.bytes + MAGIC_SIZE, KV_FILE_HEADER_SIZE - MAGIC_SIZE, false};
        selkie_put_u32(&out, what & IS_LEGACY ? 1 : 3);
        selkie_put_u64(&out, SALT);
        selkie_put_u64(&out, codec_hash(0, given.bytes + MAGIC_SIZE, sizeof(uint32_t) + sizeof(uint64_t)));
    }
}

/* A block is its age in seconds as a signed byte, the size of its records, and these. */
static void build_block(struct input *input, const selkie_node *node, unsigned what, uint32_t number) {
    unsigned char header[KV_BLOCK_HEADER_SIZE], records[STORE_RECORDS_MAX];
    struct selkie_writer out = {records, sizeof records, false};
    if (number == 0 && (what & (IS_LEGACY | HAS_CLUSTER_RECORD)) == 0) {
        const struct kv_record cluster = {.type = KV_CLUSTER, .cluster = {.was_synced = true}};
        kv_record_write(&out, &cluster, kv_fingerprints_count(node));
        kv_fingerprints_write(node, SALT, &out);
    }
    uint64_t time = SELKIE_MS(NOW_MS) + SELKIE_S(128) - SELKIE_S(input_u8(input) ^ 128);
    time -= what & IS_STALE ? STALE_AGE_US : 0;
    const size_t size = sizeof records - out.left + input_copy(input, out.next, input_u8(input));
    const struct kv_block block = {number, time, {records, size, false}, (what & IS_UNFINISHED) != 0};
    kv_block_header_write(header, SALT, &block);
    append_to_file(&given, header, sizeof header);
    append_to_file(&given, records, size);
}

/* Returns true if it has changed a byte that a checksum covers. */
static bool build_file(struct input *input, const selkie_node *node, unsigned what, size_t position) {
    if (what & IS_RAW) {
        given.size = input_copy(input, given.bytes, input->left);
        return false;
    }
    build_header(what);
    for (uint32_t number = 0; number < BLOCKS_MAX && input->left > 0; number++) {
        build_block(input, node, what, number);
    }
    if (position < given.size && (what & IS_CUT)) {
        given.size = position;
    }
    if (position < given.size && (what & IS_DAMAGED)) {
        given.bytes[position] ^= 1;
        return true;
    }
    return false;
}

/* ---- Nodes ---- */

static void write_file(void *ctx, const struct selkie_kv_write *write) {
    (void)ctx;
    written.size = write->is_first ? 0 : written.size;
    append_to_file(&written, write->bytes, write->size);
}

static void write_at_once(struct host *host, const struct selkie_kv_write *write) {
    write_file(NULL, write);
    selkie_node_kv_written(host->node, NULL);
}

static void start_node(struct host *host) {
    struct selkie_node_options options = {
        .struct_size = sizeof options, .address = host_address(1), .trusted_network = true, .kv_size = LIMIT};
    selkie_inet_set_generation(&options.address, NOW_MS);
    *host = (struct host){.now = SELKIE_S(1000), .kv_write = write_at_once};
    host_start(host, &options);
}

/* So that reading beyond the end is noticed. The caller frees it. */
static void *exact_copy(const struct file *file) {
    void *bytes = malloc(file->size + (file->size == 0));
    FUZZ_MUST(bytes != NULL);
    return memcpy(bytes, file->bytes, file->size);
}

static int load_file(const struct host *host, const struct file *file, enum selkie_kv_file *state) {
    void *bytes = exact_copy(file);
    const int error = selkie_node_kv_load(host->node, bytes, file->size, state);
    free(bytes);
    return error;
}

static int merge_file(const struct host *host, unsigned what, enum selkie_kv_file *state) {
    void *bytes = exact_copy(&given);
    const bool any_cluster = (what & MERGES_ANY_CLUSTER) != 0;
    FUZZ_MUST(selkie_node_kv_merge(host->node, bytes, given.size, any_cluster, NULL) == SELKIE_NODE_E_INVALID);
    FUZZ_MUST(selkie_node_kv_merge_step(host->node, NULL, 1, any_cluster, state) == SELKIE_NODE_E_INVALID);
    int error;
    do {
        error = what & MERGES_IN_STEPS ? selkie_node_kv_merge_step(host->node, bytes, given.size, any_cluster, state)
                                       : selkie_node_kv_merge(host->node, bytes, given.size, any_cluster, state);
    } while (error == 1);
    free(bytes);
    return error;
}

/* ---- Properties ---- */

/* The delete makes the node write, even if its store is full. */
static void check_round_trip(struct host *host, enum selkie_kv_file state) {
    written.size = 0;
    if (selkie_node_kv_delete(host->node, "new", false) != 0) {
        return;
    }
    if (state == SELKIE_KV_FILE_OTHER_CLUSTER) { /* P39.23 */
        host->now += SELKIE_S(1);
        selkie_node_wake(host->node);
        selkie_node_kv_drain(host->node, write_file, NULL);
        FUZZ_MUST(written.size == 0);
        selkie_node_kv_set_aside(host->node, true);
    }
    selkie_node_kv_drain(host->node, write_file, NULL);
    struct host next;
    start_node(&next);
    FUZZ_MUST(load_file(&next, &written, &state) == 0 && state == SELKIE_KV_FILE_INTACT);
    struct store_copy copy = store_copy(host->node);
    store_must_cover(next.node, &copy);
    store_copy_free(&copy);
    FUZZ_MUST(next.node->kv->entries.total_sum == host->node->kv->entries.total_sum);
    FUZZ_MUST(next.node->kv->file.is_aside == host->node->kv->file.is_aside);
    FUZZ_MUST(load_file(&next, &written, &state) == SELKIE_NODE_E_INVALID);
    host_end(&next);
}

/* P39.16: a synced neighbour with the highest horizon says that it has nothing. */
static void check_empty_list(const struct host *host, unsigned what) {
    const struct kv_opening opening = {.is_synced = true, .horizon = KV_TIME_END, .sum = 1};
    unsigned char records[STORE_RECORDS_MAX];
    struct selkie_writer out = {records, sizeof records, false};
    kv_record_write(&out, &(struct kv_record){.type = KV_OPEN, .opening = opening}, 0);
    kv_record_write(&out, &(struct kv_record){.type = KV_LIST, .range = {0, UINT64_MAX}}, 0);
    kv_record_write(&out, &(struct kv_record){.type = KV_LISTS_END}, 0);
    const struct selkie_inet sender = host_address(2);
    struct store_copy before = store_copy(host->node);
    store_inject_frame(host->node, &sender, 0, records, sizeof records - out.left);
    if ((what & (IS_STALE | IS_RAW)) == 0) {
        store_must_cover(host->node, &before);
    }
    store_copy_free(&before);
}

/* P39.28: the neighbour sends a value that a file of version 0.3 may know to be deleted, which costs no other value. */
static void check_legacy_write(const struct host *host) {
    const struct kv_update update = {.key = "z", .key_size = 1, .time = 1, .tag = 2};
    unsigned char record[STORE_RECORDS_MAX];
    struct selkie_writer out = {record, sizeof record, false};
    kv_record_write(&out, &(struct kv_record){.type = KV_UPDATE, .update = update}, 0);
    const struct selkie_inet sender = host_address(2);
    struct store_copy before = store_copy(host->node);
    store_inject_frame(host->node, &sender, 0, record, sizeof record - out.left);
    store_must_cover(host->node, &before);
    store_copy_free(&before);
}

/* A file can have two values with one version, of which loading keeps the last and merging the first. */
static void must_have_versions(const selkie_node *node, const selkie_node *loaded) {
    struct store_copy copy = store_copy(loaded);
    for (size_t i = 0; i < copy.count; i++) {
        const struct kv_entry *entry = kv_entries_find_for(node, &copy.updates[i]);
        const bool is_signed = copy.updates[i].signature.bytes != NULL; /* only merging verifies */
        FUZZ_MUST(is_signed || (entry != NULL && entry->time >= copy.updates[i].time));
    }
    store_copy_free(&copy);
}

static void check_merge(const selkie_node *loaded, enum selkie_kv_file loaded_state, unsigned what, unsigned position) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "a", .value = "own", .value_size = 3};
    struct host host;
    enum selkie_kv_file state;
    start_node(&host);
    FUZZ_MUST(selkie_node_kv_set(host.node, &entry) == 0);
    struct store_copy before = store_copy(host.node);
    host.allocations_until_failure = what & LACKS_MEMORY ? position : 0;
    const int error = merge_file(&host, what, &state);
    host.allocations_until_failure = 0;
    store_must_cover(host.node, &before);
    store_copy_free(&before);
    const struct kv_entries *entries = &host.node->kv->entries;
    for (unsigned i = 0; i < KV_SPACES; i++) {
        FUZZ_MUST(entries->spaces[i].size <= UINT64_C(2) * LIMIT);
    }
    if (error == 0) {
        FUZZ_MUST(state == loaded_state || state == SELKIE_KV_FILE_OTHER_CLUSTER || (what & MERGES_ANY_CLUSTER));
        FUZZ_MUST(state != SELKIE_KV_FILE_OTHER_CLUSTER || entries->visible_count + entries->tombstone_count == 1);
        must_have_versions(host.node, loaded);
        const uint64_t sum = entries->total_sum;
        FUZZ_MUST(merge_file(&host, what, &state) == 0 && entries->total_sum == sum);
    }
    store_must_add_up(host.node);
    host_end(&host);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size < FILE_SIZE_MAX / 4 ? size : FILE_SIZE_MAX / 4};
    const unsigned what = input_u16(&input), position = input_u16(&input);
    struct host host;
    enum selkie_kv_file state;
    start_node(&host);
    const bool is_damaged = build_file(&input, host.node, what, position);
    host.allocations_until_failure = what & LACKS_MEMORY ? position : 0;
    const int error = load_file(&host, &given, &state);
    host.allocations_until_failure = 0;
    FUZZ_MUST(error == 0 || (error == SELKIE_NODE_E_NO_MEMORY && (what & LACKS_MEMORY)));
    FUZZ_MUST(!is_damaged || (state != SELKIE_KV_FILE_INTACT && state != SELKIE_KV_FILE_TORN));
    FUZZ_MUST(state <= SELKIE_KV_FILE_DAMAGED || host.node->kv->entries.added_bytes == 0);
    host_look(&host);
    check_merge(host.node, state, what & ~(unsigned)MERGES_IN_STEPS, position);
    check_merge(host.node, state, what | MERGES_IN_STEPS, position);
    if (error == 0) {
        check_empty_list(&host, what);
        check_legacy_write(&host);
        check_round_trip(&host, state);
    }
    store_must_add_up(host.node);
    host_end(&host);
    return 0;
}
