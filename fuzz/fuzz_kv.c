/* Fuzzes the replication of the key-value store. Two nodes write and exchange entries, while frames with arbitrary
 * records arrive on their links, and arbitrary digests and times in datagrams. The stores stay valid and bounded, and
 * converge as long as nothing was forged. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/call.h"
#include "node/kv/link_receiver.h"
#include "node/kv/store.h"

enum { STEPS_MAX = 60, RECORDS_SIZE_MAX = 255, LIMIT = 64 << 10, BULK_KEYS = 300 };

static struct {
    struct wire wire;
    bool is_honest;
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

/* More keys than one range of anti-entropy has. An odd byte deletes them. */
static void write_many(struct input *input, unsigned index) {
    bool is_delete = input_u8(input) % 2 == 1;
    for (unsigned i = 0; i < BULK_KEYS; i++) {
        const char key[] = {(char)('A' + i / 26), (char)('A' + i % 26), '\0'};
        const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = key};
        check_write(is_delete ? selkie_node_kv_delete(node_at(index), key, false)
                              : selkie_node_kv_set(node_at(index), &entry));
    }
}

static void fail_allocation(struct input *input, unsigned index) {
    world.wire.hosts[index].allocations_until_failure = 1 + input_u8(input);
}

/* ---- Forgeries ---- */

/* Writers are random numbers, so the input names those of the nodes: the byte 0xf0 + n, followed by seven bytes 0xff,
 * stands for the writer with role n / 2 of node n % 2. */
static void insert_writers(unsigned char *bytes, size_t size) {
    static const unsigned char mark[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    for (size_t i = 0; i + sizeof mark < size; i++) {
        unsigned n = bytes[i] - 0xf0u;
        if (n < WIRE_NODES * KV_ROLES && memcmp(bytes + i + 1, mark, sizeof mark) == 0) {
            selkie_put_u64(&(struct selkie_writer){bytes + i, 8, false},
                           node_at(n % WIRE_NODES)->kv->own.roles[n / WIRE_NODES].id);
        }
    }
}

/* Returns the size, which is at most RECORDS_SIZE_MAX. */
static size_t forge_bytes(struct input *input, unsigned char *bytes) {
    size_t size = input_copy(input, bytes, input_u8(input));
    insert_writers(bytes, size);
    world.is_honest = false;
    return size;
}

/* The first byte holds the last byte of the sender's address; 64: of a new session; 128: with the number 0. */
static void forge_frame(struct input *input, unsigned index) {
    unsigned char frame[10 + RECORDS_SIZE_MAX];
    struct selkie_writer out = {frame, sizeof frame, false};
    selkie_node *node = node_at(index);
    unsigned what = input_u8(input);
    const struct selkie_inet sender = wire_identity(what % 64);
    if (what % 64 == 0 || what % 64 == index + 1) {
        return; /* the channel drops these */
    }
    const struct kv_link *link = kv_link_find(node, &sender);
    uint32_t session = (link != NULL ? link->session.id : 0) + (what & 64 ? 1u : 0u);
    kv_put_number(&out, link != NULL && (what & 128) == 0 ? link->session.received_count : 0);
    size_t size = (size_t)(out.next - frame) + forge_bytes(input, out.next);
    unsigned char *exact = malloc(size); /* so that reading beyond the end is noticed */
    FUZZ_MUST(exact != NULL);
    call_begin(node);
    kv_links_receive(node, &sender, session, memcpy(exact, frame, size), size);
    call_end(node, 0);
    free(exact);
}

static void forge_datagram(struct input *input, unsigned index) {
    unsigned char payload[1 + RECORDS_SIZE_MAX] = {input_u8(input) % 2 ? PAYLOAD_KV_TIMES : PAYLOAD_KV_DIGEST};
    size_t size = 1 + forge_bytes(input, payload + 1);
    wire_inject(&world.wire, index + 1, payload, size);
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
    static void (*const actions[])(struct input *, unsigned) = {write_entry,    write_many,      forge_frame,
                                                                forge_datagram, fail_allocation, partition};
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
    FUZZ_MUST(status.size <= 2 * status.limit);
    return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const struct selkie_node_options options = {
        .struct_size = sizeof options, .trusted_network = true, .kv_size = LIMIT};
    memset(&world, 0, sizeof world);
    world.is_honest = true;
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
    wire_end(&world.wire);
    return 0;
}
