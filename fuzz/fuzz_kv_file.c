/* Fuzzes the file of the key-value store. The input is the file itself, or blocks that get valid checksums and may then
 * be cut or damaged. Whatever a node has loaded, it writes a file that is intact and gives the next node the same. */
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/kv/file_format.h"

#define NOW_MS UINT64_C(1000000000)

enum { FILE_SIZE_MAX = 1 << 20, BLOCKS_MAX = 64, SALT = 7 };

/* The first byte of the input. */
enum { IS_RAW = 1, IS_CUT = 2, IS_DAMAGED = 4, LACKS_MEMORY = 8 };

static struct {
    unsigned char bytes[FILE_SIZE_MAX];
    size_t size;
} file;

static void append_to_file(const void *bytes, size_t size) {
    FUZZ_MUST(size <= sizeof file.bytes - file.size);
    memcpy(file.bytes + file.size, bytes, size);
    file.size += size;
}

/* A block is its age in seconds as a signed byte, the size of its records, and these. */
static void build_file(struct input *input) {
    kv_file_header_write(file.bytes, SALT);
    file.size = KV_FILE_HEADER_SIZE;
    for (uint32_t number = 0; number < BLOCKS_MAX && input->left > 0; number++) {
        unsigned char header[KV_BLOCK_HEADER_SIZE];
        uint64_t date = SELKIE_MS(NOW_MS) + SELKIE_S(128) - SELKIE_S(input_u8(input) ^ 128);
        size_t size = input_u8(input);
        const uint8_t *records = input_bytes(input, &size);
        kv_block_header_write(header, SALT, &(struct kv_block){number, date, {records, size, false}, false});
        append_to_file(header, sizeof header);
        append_to_file(records, size);
    }
}

static void write_file(struct host *host, const struct selkie_kv_write *write) {
    file.size = write->is_first ? 0 : file.size;
    append_to_file(write->bytes, write->size);
    selkie_node_kv_written(host->node, NULL);
}

/* Starts a node, and returns the error of loading the file. */
static int load_file(struct host *host, unsigned allocations_until_failure, enum selkie_kv_file *state) {
    struct selkie_node_options options = {
        .struct_size = sizeof options, .address = host_address(1), .trusted_network = true, .kv_size = 4096};
    selkie_inet_set_generation(&options.address, NOW_MS);
    *host = (struct host){.now = SELKIE_S(1000), .random = file.size, .kv_write = write_file};
    host_start(host, &options);
    unsigned char *exact = malloc(file.size + (file.size == 0)); /* so that reading beyond the end is noticed */
    FUZZ_MUST(exact != NULL);
    host->allocations_until_failure = allocations_until_failure;
    int error = selkie_node_kv_load(host->node, memcpy(exact, file.bytes, file.size), file.size, state);
    host->allocations_until_failure = 0;
    free(exact);
    FUZZ_MUST(error == 0 || (error == SELKIE_NODE_E_NO_MEMORY && allocations_until_failure > 0));
    host_look(host);
    return error;
}

/* Entries with a TTL are left out, because the dates of the input may be inconsistent. */
static uint64_t hash_entries(const selkie_node *node) {
    struct selkie_kv_entry entry;
    uint64_t hash = 0;
    for (bool has = selkie_node_kv_next(node, NULL, NULL, &entry); has;
         has = selkie_node_kv_next(node, NULL, &entry, &entry)) {
        hash = entry.ttl_us == 0 ? ((hash * 31 + entry.time) * 31 + entry.writer) * 31 + entry.value_size : hash;
    }
    return hash;
}

static void check_round_trip(struct host *host) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "new"};
    if (selkie_node_kv_set(host->node, &entry) != 0) {
        return;
    }
    struct selkie_kv_status status = {0};
    FUZZ_MUST(selkie_node_kv_wait(host->node, 0, NULL) == 0); /* which syncs the file */
    for (unsigned wakes = 0; !status.is_flushed; wakes++) {
        FUZZ_MUST(wakes < 100);
        selkie_node_wake(host->node);
        selkie_node_kv_get_status(host->node, &status);
    }
    struct host next;
    enum selkie_kv_file state;
    FUZZ_MUST(load_file(&next, 0, &state) == 0 && state == SELKIE_KV_FILE_INTACT);
    FUZZ_MUST(hash_entries(next.node) == hash_entries(host->node));
    host_end(&next);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size < FILE_SIZE_MAX / 2 ? size : FILE_SIZE_MAX / 2};
    unsigned what = input_u8(&input), position = input_u16(&input);
    if (what & IS_RAW) {
        file.size = input_copy(&input, file.bytes, input.left);
    } else {
        build_file(&input);
    }
    if (position < file.size) {
        file.bytes[position] ^= what & IS_DAMAGED ? 1 : 0;
        file.size = what & IS_CUT ? position : file.size;
    }
    struct host host;
    enum selkie_kv_file state;
    if (load_file(&host, what & LACKS_MEMORY ? position : 0, &state) == 0) {
        check_round_trip(&host);
    }
    host_end(&host);
    return 0;
}
