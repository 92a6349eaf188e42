/* Fuzzes what a malicious member can do: it sends two others all that may travel with events and queries, and says what
 * it likes of members. Each of them tells its program of an event once, in bounded memory, and each query ends. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "selkie/codec.h"

enum {
    STEPS_MOST = 100,
    HEARD_MOST = 512,
    PAYLOAD_EVENTS = 37, /* docs/protocol/node.md, section 31, has all kinds */
    PAYLOAD_FIRST = 35,
    PAYLOAD_COUNT = 6,
    QUERY = 2
};

struct heard {
    uint64_t time, hash;
};

static struct {
    struct wire wire;
    struct heard heard[WIRE_NODES][HEARD_MOST];
    unsigned heard_count[WIRE_NODES];
    uint64_t clock;   /* the highest time that a node told of */
    uint64_t queries; /* that node 1 has sent and that are not over */
    uint64_t query;   /* the last one of those */
    bool measures;    /* the nodes send markers */
} world;

/* ---- What must hold ---- */

static uint64_t hash(uint64_t start, const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        start = (start ^ ((const unsigned char *)bytes)[i]) * 0x100000001b3;
    }
    return start;
}

static void hear(struct host *host, const struct selkie_node_event *event) {
    unsigned node = (unsigned)(host - world.wire.hosts);
    uint64_t name = hash(hash(1, event->name, strlen(event->name) + 1), event->payload, event->payload_size);
    struct heard heard = {event->time, hash(name, &event->sender, sizeof event->sender)};
    for (unsigned i = 0; i < world.heard_count[node]; i++) {
        FUZZ_MUST(world.heard[node][i].time != heard.time || world.heard[node][i].hash != heard.hash);
    }
    if (world.heard_count[node] < HEARD_MOST) {
        world.heard[node][world.heard_count[node]++] = heard;
    }
    world.clock = event->time > world.clock ? event->time : world.clock;
}

static void see_reply(struct host *host, const struct selkie_node_reply *reply) {
    FUZZ_MUST(host == world.wire.hosts && world.queries > 0);
    world.queries -= reply->kind == SELKIE_REPLY_END;
}

/* ---- What the member sends ---- */

static void put_text(struct selkie_writer *writer, struct input *input) {
    size_t size = input_u8(input) % 64;
    const uint8_t *bytes = input_bytes(input, &size);
    selkie_put(writer, bytes, size);
}

/* The address is in the lower half of the byte, and how much higher the generation is in the upper one. */
static void put_identity(struct selkie_writer *writer, unsigned who) {
    const unsigned char identity[] = {10, 0,    0,    (unsigned char)(who % 16),       0x1f, 0x0a, 0, 0,
                                      0,  0x0f, 0x42, (unsigned char)(0x40 + who / 16)};
    selkie_put(writer, identity, sizeof identity);
}

/* An event, or a query if the flags say so, which is valid more often than not. */
static void put_event(struct selkie_writer *writer, struct input *input) {
    unsigned flags = input_u8(input);
    selkie_put_u8(writer, (uint8_t)flags);
    selkie_put_u64(writer, world.clock + (uint64_t)(int64_t)(int8_t)input_u8(input));
    put_identity(writer, input_u8(input) % 5);
    selkie_put(writer, "name", 5 - (flags >> 7));
    if ((flags & QUERY) != 0) {
        selkie_put_u64(writer, input_u8(input));
        selkie_put_u32(writer, input_u16(input));
    }
    put_text(writer, input);
}

static void put_events(struct selkie_writer *writer, struct input *input) {
    for (unsigned count = 1 + input_u8(input) % 4; count > 0; count--) {
        unsigned char event[128];
        struct selkie_writer inner = {event, sizeof event, false};
        put_event(&inner, input);
        selkie_put_u16(writer, (uint16_t)(sizeof event - inner.left));
        selkie_put(writer, event, sizeof event - inner.left);
    }
}

/* The answer to a query of node 1, from a member that it asked or did not ask. */
static void put_answer(struct selkie_writer *writer, struct input *input) {
    selkie_put_u8(writer, input_u8(input) & 3);
    selkie_put_u64(writer, world.query);
    put_identity(writer, input_u8(input) % 5);
    put_text(writer, input);
}

static void put_update(struct selkie_writer *writer, struct input *input) {
    unsigned flags = input_u8(input) % 16;
    selkie_put_u8(writer, (uint8_t)flags);
    put_identity(writer, input_u8(input));
    selkie_put_u16(writer, (uint16_t)(input_u8(input) * 257u));
    if ((flags & 8) != 0) {
        put_identity(writer, input_u8(input));
    }
}

/* An event as gossip brings it, which is the only way for markers. */
static void put_broadcast(struct selkie_writer *writer, struct input *input) {
    unsigned char event[128];
    struct selkie_writer inner = {event, sizeof event, false};
    put_event(&inner, input);
    selkie_put_u8(writer, 0);
    selkie_put_u8(writer, (uint8_t)(sizeof event - inner.left));
    selkie_put(writer, event, sizeof event - inner.left);
}

/* A packet of the engine, with updates. */
static void put_packet(struct selkie_writer *writer, struct input *input, unsigned to) {
    unsigned message = input_u8(input) % SELKIE_MESSAGE_COUNT, updates = input_u8(input) % 8;
    selkie_put_u8(writer, (uint8_t)message);
    selkie_put_u8(writer, 0);
    put_identity(writer, input_u8(input));
    selkie_put_u16(writer, 0);
    put_identity(writer, to);
    if (selkie_message_has_number((uint8_t)message)) {
        selkie_put_u8(writer, (uint8_t)input_u8(input));
    }
    if (selkie_message_has_peer((uint8_t)message)) {
        put_identity(writer, input_u8(input));
    }
    selkie_put_u8(writer, 0);
    selkie_put_u8(writer, (uint8_t)updates);
    for (; updates > 0; updates--) {
        put_update(writer, input);
    }
    if (world.measures) {
        put_broadcast(writer, input);
    }
    put_text(writer, input);
}

static void send_payload(struct input *input, unsigned what) {
    struct datagram datagram = {.from = host_address(3), .to = host_address(1 + what / 16 % WIRE_NODES)};
    struct selkie_writer writer = {datagram.bytes, 1400, false};
    unsigned kind = PAYLOAD_FIRST + input_u8(input) % (PAYLOAD_COUNT + 1);
    size_t prefix = selkie_cluster_prefix("selkie", datagram.bytes);
    writer.next += prefix;
    writer.left -= prefix;
    if (kind < PAYLOAD_FIRST + PAYLOAD_COUNT) {
        selkie_put_u8(&writer, (uint8_t)kind);
    }
    if (kind == PAYLOAD_FIRST + PAYLOAD_COUNT) {
        put_packet(&writer, input, 1 + what / 16 % WIRE_NODES);
    } else if (kind == PAYLOAD_EVENTS) {
        put_events(&writer, input);
    } else if (kind == PAYLOAD_EVENTS + 2) {
        put_answer(&writer, input);
    } else {
        size_t size = input_u16(input) % 1300;
        const uint8_t *bytes = input_bytes(input, &size);
        selkie_put(&writer, bytes, size);
    }
    datagram.size = (size_t)(writer.next - datagram.bytes);
    wire_deliver(&world.wire, &datagram);
}

/* ---- What the others do ---- */

static void ask(struct input *input) {
    static const char *const lists[] = {NULL, "a\0b\0", "role\0", "role=web\0"};
    struct selkie_node_query query;
    SELKIE_INIT(&query);
    query.name = "query";
    query.names = lists[input_u8(input) % 2];
    query.tags = lists[input_u8(input) % 4];
    query.timeout_us = SELKIE_MS(10) << input_u8(input) % 8;
    world.queries++;
    int error = selkie_node_send_query(world.wire.hosts[0].node, &query, &world.query);
    FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_BUSY);
    world.queries -= error != 0;
}

static void step(struct input *input) {
    static const unsigned char payload[1024];
    unsigned what = input_u8(input);
    if (what % 16 < 9) {
        send_payload(input, what);
    } else if (what % 16 == 9) {
        ask(input);
    } else if (what % 16 < 12) {
        struct host *host = &world.wire.hosts[what / 16 % WIRE_NODES];
        int error = selkie_node_send_event(host->node, "event", payload, (size_t)input_u8(input) * 4);
        FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_EVENT_TOO_LARGE || error == SELKIE_NODE_E_BUSY);
    } else {
        wire_run(&world.wire, SELKIE_MS(50) << what / 16 % 8);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    struct selkie_node_options options;
    memset(&world, 0, sizeof world);
    SELKIE_INIT(&options);
    options.trusted_network = true;
    options.name = "a";
    unsigned flags = input_u8(&input);
    options.replay_events = (flags & 1) != 0;
    world.measures = (flags & 2) != 0;
    options.propagation_every_us = world.measures ? SELKIE_S(1) : 0;
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        world.wire.hosts[i].heard = hear;
        world.wire.hosts[i].replied = see_reply;
    }
    wire_begin(&world.wire, &options);
    for (unsigned i = 0; i < STEPS_MOST && input.left > 0; i++) {
        step(&input);
    }
    wire_run(&world.wire, SELKIE_S(3));
    FUZZ_MUST(world.queries == 0);
    wire_end(&world.wire);
    return 0;
}
