/* Fuzzes snapshots: whatever the file holds, a node starts with it, and stores one that the next run reads the same.
 *
 * The first byte of the input says whether the checksum is made right, and the rest is the file. */
#include <sodium.h>
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"

enum { CHECKSUM = 16, FILE_ROOM = 32768, SELF = 13 /* where the identity is */ };

struct file {
    unsigned char bytes[FILE_ROOM];
    size_t size;
};

static void keep(struct host *host, const void *snapshot, size_t size) {
    struct file *file = (struct file *)host->target;
    FUZZ_MUST(size <= FILE_ROOM);
    memcpy(file->bytes, snapshot, size);
    file->size = size;
}

/* Start a node with a file, and let it run for a while without seeds. */
static void run(const void *snapshot, size_t size, struct file *stored) {
    struct selkie_node_options options;
    struct host host = {.now = SELKIE_S(1000), .random = 1, .target = stored, .stored = keep};
    SELKIE_INIT(&options);
    options.address = host_address(1);
    options.trusted_network = true;
    options.max_members = 50;
    options.snapshot = snapshot;
    options.snapshot_size = size;
    stored->size = 0;
    host_start(&host, &options);
    FUZZ_MUST(selkie_node_join(host.node, "") == 0);
    FUZZ_MUST(stored->size > CHECKSUM);
    for (unsigned second = 0; second < 12; second++) {
        host.now += SELKIE_S(1);
        selkie_node_wake(host.node);
    }
    host_look(&host);
    host_end(&host);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static struct file given, first, second;
    struct input input = {bytes, size};
    bool is_whole = input_u8(&input) & 1;
    given.size = input.left < FILE_ROOM - CHECKSUM ? input.left : FILE_ROOM - CHECKSUM;
    given.size = input_copy(&input, given.bytes, given.size);
    FUZZ_MUST(sodium_init() >= 0);
    if (is_whole) {
        crypto_generichash(given.bytes + given.size, CHECKSUM, given.bytes, given.size, NULL, 0);
        given.size += CHECKSUM;
    }
    run(given.bytes, given.size, &first);
    run(first.bytes, first.size, &second);
    size_t members = SELF + 1 + 12, most = first.size - CHECKSUM; /* after our own identity, whose generation rises */
    FUZZ_MUST(first.size == second.size);
    FUZZ_MUST(memcmp(first.bytes + members, second.bytes + members, most - members) == 0);
    return 0;
}
