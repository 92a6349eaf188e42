/* Fuzzes a node: datagrams as they are, payloads that are put into good datagrams, time, seeds, addresses, and a
 * snapshot to begin with. Whatever comes, it sends no datagram that is too large, and can always be looked at. */
#include <sodium.h>
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"
#include "selkie/codec.h"

enum { SEALED_HEAD = 26, SEALED_TAG = 16, CHECKSUM = 16, STEPS_MOST = 200 };

struct world {
    struct host host;
    uint64_t counter;
    bool encrypted;
};

static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};

/* ---- What happens ---- */

static struct selkie_inet an_address(struct input *input) {
    return host_address(input_u8(input));
}

static size_t put_clear(unsigned char *datagram, const uint8_t *payload, size_t size) {
    size_t prefix = selkie_cluster_prefix("selkie", datagram);
    memcpy(datagram + prefix, payload, size);
    return prefix + size;
}

/* As section 31 of docs/protocol/node.md draws it. */
static size_t put_sealed(struct world *world, unsigned char form, unsigned char *datagram, const uint8_t *payload,
                         size_t size) {
    static const char purpose[] = "selkie key hint 1", cluster[] = "selkie";
    unsigned char hint[16], with[2 + sizeof cluster - 1];
    memset(datagram, 0, SEALED_HEAD);
    crypto_generichash(hint, sizeof hint, (const unsigned char *)purpose, sizeof purpose - 1, key, sizeof key);
    datagram[0] = form;
    datagram[1] = hint[0];
    datagram[2] = (unsigned char)(world->counter % 3); /* the session */
    memcpy(datagram + 10, &world->counter, 2);
    world->counter++;
    memcpy(with, datagram, 2);
    memcpy(with + 2, cluster, sizeof cluster - 1);
    crypto_aead_xchacha20poly1305_ietf_encrypt(datagram + SEALED_HEAD, NULL, payload, size, with, sizeof with, NULL,
                                               datagram + 2, key);
    return SEALED_HEAD + size + SEALED_TAG;
}

enum { IS_WHOLE = 6, IS_FOR_ALL = 7 };

static void receive(struct world *world, struct input *input, unsigned what) {
    unsigned char datagram[65536 + 64];
    struct selkie_inet from = an_address(input);
    size_t size = input_u16(input);
    const uint8_t *bytes = input_bytes(input, &size);
    if (what == IS_WHOLE) {
        selkie_node_receive(world->host.node, &from, bytes, size);
    } else if (size > 0) {
        size_t total = world->encrypted ? put_sealed(world, what == IS_FOR_ALL ? 3 : 1, datagram, bytes, size)
                                        : put_clear(datagram, bytes, size);
        selkie_node_receive(world->host.node, &from, datagram, total);
    }
}

static void join(struct world *world, struct input *input) {
    char text[256];
    size_t size = input_u8(input);
    const uint8_t *bytes = input_bytes(input, &size);
    if (size > 0) {
        memcpy(text, bytes, size);
    }
    text[size < sizeof text ? size : sizeof text - 1] = '\0';
    (void)!selkie_node_join(world->host.node, text);
}

static void find(struct world *world, struct input *input) {
    struct selkie_inet addresses[3];
    size_t count = input_u8(input) % 4;
    for (size_t i = 0; i < count; i++) {
        addresses[i] = an_address(input);
    }
    selkie_node_resolved(world->host.node, world->host.lookup, addresses, count);
}

static void step(struct world *world, struct input *input) {
    unsigned what = input_u8(input) % 16;
    if (what == 0) {
        join(world, input);
    } else if (what == 1) {
        find(world, input);
    } else if (what == 2) {
        (void)selkie_node_leave(world->host.node, SELKIE_S(5));
    } else if (what == 3) {
        static const unsigned char payload[1024];
        struct selkie_node_query query;
        uint64_t number;
        SELKIE_INIT(&query);
        query.name = "query";
        (void)!selkie_node_send_event(world->host.node, "event", payload, (size_t)input_u8(input) * 4);
        (void)!selkie_node_send_query(world->host.node, &query, &number);
    } else if (what < 6) {
        world->host.now += SELKIE_MS(1) << input_u8(input) % 18;
        selkie_node_wake(world->host.node);
    } else {
        receive(world, input, what);
    }
}

/* ---- A run ---- */

static void begin(struct world *world, struct input *input) {
    struct selkie_node_options options;
    unsigned char snapshot[256 + CHECKSUM];
    unsigned flags = input_u8(input);
    size_t size = flags & 2 ? input_u8(input) : 0;
    const uint8_t *bytes = input_bytes(input, &size);
    SELKIE_INIT(&options);
    options.address = host_address(1);
    options.trusted_network = true;
    options.max_members = 50;
    options.replay_events = (flags & 4) != 0;
    if (size > 0) {
        memcpy(snapshot, bytes, size);
        crypto_generichash(snapshot + size, CHECKSUM, snapshot, size, NULL, 0);
        options.snapshot = snapshot;
        options.snapshot_size = size + CHECKSUM;
    }
    world->encrypted = (flags & 1) != 0;
    options.keys = key;
    options.key_count = world->encrypted ? 1 : 0;
    host_start(&world->host, &options);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    struct world world;
    memset(&world, 0, sizeof world);
    world.host.now = SELKIE_S(1000);
    world.host.random = 1;
    FUZZ_MUST(sodium_init() >= 0);
    begin(&world, &input);
    for (unsigned i = 0; i < STEPS_MOST && input.left > 0; i++) {
        step(&world, &input);
    }
    host_look(&world.host);
    host_end(&world.host);
    return 0;
}
