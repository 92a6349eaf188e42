/* Fuzzes the replication of the key-value store. Two nodes write and exchange entries, while frames with arbitrary
 * records arrive on their links, and arbitrary digests and confirmations in datagrams. A node loses a value only to a
 * higher version. The stores stay valid and bounded, and converge unless a forged update was applied. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/store.h"
#include "fuzz/wire.h"

enum { STEPS_MAX = 60, LIMIT = 64 << 10, BULK_KEYS = 300 };

static struct {
    struct wire wire;
    bool is_honest; /* all entries come from the nodes' own writes */
} world;

static selkie_node *node_at(unsigned index) {
    return world.wire.hosts[index].node;
}

/* ---- The programs ---- */

static void check_write(int error) {
    FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_KV_FULL || error == SELKIE_NODE_E_NO_MEMORY ||
              (error == SELKIE_NODE_E_TOO_MANY && !world.is_honest));
}

/* The first byte holds the key; 16: ephemeral; 32: a delete; 64: a TTL; 128: wait for it. */
static void write_entry(struct input *input, unsigned index) {
    static const unsigned char zeros[SELKIE_KV_VALUE_MAX];
    unsigned what = input_u8(input);
    size_t size = input_u8(input) % 129;
    const char key[] = {(char)('a' + what % 16), '\0'};
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = zeros,
                                          .value_size = size * size,
                                          .ttl_us = what & 64 ? SELKIE_S(3) : 0,
                                          .is_ephemeral = (what & 16) != 0};
    check_write(what & 32 ? selkie_node_kv_delete(node_at(index), key, entry.is_ephemeral)
                          : selkie_node_kv_set(node_at(index), &entry));
    if (what & 128) {
        check_write(selkie_node_kv_wait(node_at(index), 0, NULL));
    }
}

/* Enough keys for all buckets of reconciliation. An odd byte deletes them; the next two bits select the keys. */
static void write_many(struct input *input, unsigned index) {
    const unsigned what = input_u8(input);
    const bool is_delete = what % 2 == 1;
    for (unsigned i = 0; i < BULK_KEYS; i++) {
        const char key[] = {(char)('0' + what / 2 % 4), (char)('A' + i / 26), (char)('A' + i % 26), '\0'};
        const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = key};
        check_write(is_delete ? selkie_node_kv_delete(node_at(index), key, false)
                              : selkie_node_kv_set(node_at(index), &entry));
    }
}

/* The first node has a file, so that confirmations are also about disks. */
static void write_file(struct host *host, const struct selkie_kv_write *write) {
    (void)write;
    selkie_node_kv_written(host->node, NULL);
}

static void fail_allocation(struct input *input, unsigned index) {
    world.wire.hosts[index].allocations_until_failure = 1 + input_u8(input);
}

/* ---- Forgeries ---- */

/* Writing a valid record gives one that is valid, too, and that is written alike. */
static void check_encoding(struct selkie_reader in) {
    struct kv_record record;
    while (in.left > 0 && kv_record_read(&in, &record)) {
        unsigned char first[STORE_RECORDS_MAX], second[STORE_RECORDS_MAX];
        struct selkie_writer out = {first, sizeof first, false};
        kv_record_write(&out, &record, 0);
        const size_t size = sizeof first - out.left;
        struct selkie_reader written = {first, size, false};
        FUZZ_MUST(!out.failed && kv_record_read(&written, &record) && written.left == 0);
        kv_record_write(&(struct selkie_writer){second, size, false}, &record, 0);
        FUZZ_MUST(memcmp(first, second, size) == 0);
    }
}

static void inject_frame(selkie_node *node, const struct selkie_inet *sender, unsigned flags, const void *records,
                         size_t size) {
    const uint64_t added_bytes = node->kv->entries.added_bytes;
    struct store_copy before = store_copy(node);
    check_encoding((struct selkie_reader){records, size, false});
    store_inject_frame(node, sender, flags, records, size);
    store_must_cover(node, &before);
    store_copy_free(&before);
    world.is_honest = world.is_honest && node->kv->entries.added_bytes == added_bytes;
}

/* The first byte holds the last byte of the sender's address, and the flags of store.h. */
static void forge_frame(struct input *input, unsigned index) {
    const unsigned what = input_u8(input);
    size_t size = input_u8(input);
    const uint8_t *records = input_bytes(input, &size);
    const struct selkie_inet sender = wire_identity(what % 64);
    if (what % 64 != 0 && what % 64 != index + 1) { /* the channel drops these */
        inject_frame(node_at(index), &sender, what, records, size);
    }
}

/* An input cannot guess a version, so this is an update from the other node with a version near that of our entry.
 * The first byte holds the key, and above it the member if it is ephemeral. The second has the flags of the record; 16
 * and 32 raise and lower the time, and 64 and 128 the tag. The third is the TTL in tenths of a second. */
static void forge_update(struct input *input, unsigned index) {
    const unsigned name = input_u8(input), flags = input_u8(input), ttl = input_u8(input);
    const char key = (char)('a' + name % 16);
    struct kv_update update = {.key = &key,
                               .key_size = 1,
                               .ttl_us = SELKIE_MS(100) * ttl,
                               .member = wire_identity(1 + name / 16 % WIRE_MALICIOUS),
                               .is_tombstone = (flags & 1) != 0,
                               .is_lasting = (flags & 2) != 0,
                               .is_estimated = (flags & 4) != 0,
                               .is_ephemeral = (flags & 8) != 0};
    const struct kv_entry *ours = kv_entries_find_for(node_at(index), &update);
    update.time = (ours != NULL ? ours->time : 2) + (flags >> 4 & 1) - (flags >> 5 & 1);
    update.tag = (ours != NULL ? ours->tag : 2) + (flags >> 6 & 1) - (flags >> 7 & 1);
    update.time %= KV_TIME_END;
    if (update.is_ephemeral) {
        update.tag = kv_ephemeral_tag(&update.member, update.tag);
    }
    unsigned char record[STORE_RECORDS_MAX];
    struct selkie_writer out = {record, sizeof record, false};
    kv_record_write(&out, &(struct kv_record){.type = KV_UPDATE, .update = update}, 0);
    const struct selkie_inet sender = wire_identity(WIRE_NODES - index);
    inject_frame(node_at(index), &sender, 0, record, sizeof record - out.left);
}

/* The origin of a mark is a random number, so eight bytes 0xf0 + n stand for that of node n. */
static void insert_origins(unsigned char *bytes, size_t size) {
    for (unsigned n = 0; n < WIRE_NODES; n++) {
        unsigned char placeholder[sizeof(uint64_t)];
        memset(placeholder, (int)(0xf0 + n), sizeof placeholder);
        for (size_t i = 0; i + sizeof placeholder <= size; i++) {
            if (memcmp(bytes + i, placeholder, sizeof placeholder) == 0) {
                selkie_put_u64(&(struct selkie_writer){bytes + i, size - i, false},
                               node_at(n)->kv->confirmations.origin);
            }
        }
    }
}

static void forge_datagram(struct input *input, unsigned index) {
    unsigned char payload[1 + UINT8_MAX] = {input_u8(input) % 2 ? PAYLOAD_KV_CONFIRMATION : PAYLOAD_KV_DIGEST};
    const size_t size = 1 + input_copy(input, payload + 1, input_u8(input));
    insert_origins(payload, size);
    struct store_copy before = store_copy(node_at(index));
    wire_inject(&world.wire, index + 1, payload, size);
    store_must_cover(node_at(index), &before);
    store_copy_free(&before);
}

/* ---- Steps ---- */

/* The datagrams of this time are lost. */
static void partition(struct input *input, unsigned index) {
    (void)index;
    for (unsigned ticks = input_u8(input) % 32; ticks > 0; ticks--) {
        wire_wait(&world.wire, SELKIE_MS(100));
    }
    world.wire.next = world.wire.count;
}

static void step(struct input *input) {
    static void (*const actions[])(struct input *, unsigned) = {
        write_entry, write_many, forge_frame, forge_datagram, fail_allocation, partition, forge_update};
    unsigned what = input_u8(input);
    if (what % 8 < sizeof actions / sizeof *actions) {
        actions[what % 8](input, what / 8 % WIRE_NODES);
    } else {
        wire_run(&world.wire, SELKIE_MS(2) << what / 16);
    }
}

static struct selkie_kv_status status_at(unsigned index) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(node_at(index), &status);
    FUZZ_MUST(status.size <= 2 * status.limit && status.reserved_size <= 2 * status.limit);
    return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const struct selkie_node_options options = {
        .struct_size = sizeof options, .trusted_network = true, .kv_size = LIMIT};
    memset(&world, 0, sizeof world);
    world.is_honest = true;
    world.wire.hosts[0].kv_write = write_file;
    wire_begin(&world.wire, &options);
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
    }
    world.wire.hosts[0].allocations_until_failure = world.wire.hosts[1].allocations_until_failure = 0;
    wire_run(&world.wire, SELKIE_S(1));
    for (unsigned waited = 0; status_at(0).digest != status_at(1).digest && world.is_honest; waited++) {
        FUZZ_MUST(waited < 150);
        wire_run(&world.wire, SELKIE_S(1));
    }
    store_must_add_up(node_at(0));
    store_must_add_up(node_at(1));
    wire_end(&world.wire);
    return 0;
}
