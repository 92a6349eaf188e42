/* Fuzzes what arrives with messages: a malicious member sends segments and acks of its own, also in the name of others,
 * while two nodes send each other messages on a network that loses and repeats datagrams. Memory stays bounded, and as
 * long as that member is quiet, each message arrives once and in order. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/messages/wire.h"
#include "node/transport/envelope.h"

enum { STEPS_MOST = 100, IDS = 16 };

static struct {
    struct wire wire;
    bool is_honest;                            /* the malicious member sent nothing yet */
    uint32_t sent[WIRE_NODES + 1];             /* numbers of messages, by the last byte of the sender's address */
    uint32_t came[WIRE_NODES + 1][WIRE_NODES]; /* the number of the latest one, by sender and receiver */
    uint64_t ids[IDS];                         /* of messages that a program has not confirmed */
    unsigned id_count;
    struct segment_header latest; /* that a node sent */
    struct segment_header own;    /* the malicious member's channel */
} world;

/* ---- What must hold ---- */

static void receive(struct host *host, const struct selkie_node_message *message) {
    unsigned from = message->sender.ip[15];
    uint32_t *latest = &world.came[from <= WIRE_NODES ? from : 0][host - world.wire.hosts];
    FUZZ_MUST(strlen(message->name) + message->payload_size <= SELKIE_NODE_MESSAGE_MAX);
    FUZZ_MUST(((const char *)message->payload)[message->payload_size] == '\0');
    if (world.is_honest) {
        FUZZ_MUST(from <= WIRE_NODES && message->number > *latest && message->number <= world.sent[from]);
        *latest = message->number;
    }
    if (world.id_count < IDS) {
        world.ids[world.id_count++] = message->id;
    } else {
        selkie_node_confirm(host->node, message->id);
    }
}

/* ---- What the malicious member sends ---- */

/* A segment, which follows from the last one more often than not. */
static void send_segment(struct input *input, unsigned to) {
    unsigned char payload[PAYLOAD_MAX], contents[FRAME_HEAD + 300] = {0};
    struct selkie_writer writer = {payload, 1200, false};
    unsigned what = input_u8(input);
    size_t size = (size_t)input_u8(input) + input_u8(input) / 8;
    const struct frame_header frame = {.size = what & 1 ? input_u16(input) * 2u : (uint32_t)size, .number = what};
    struct selkie_inet receiver = wire_identity(to);
    if (world.own.channel == 0 || (what & 2) != 0) {
        world.own = (struct segment_header){.channel = 1 + input_u8(input), .before = wire_hash_init(&receiver)};
    }
    struct segment_header head = what & 4 ? world.latest : world.own;
    head.sender = wire_identity(what & 8 ? 3 - to : WIRE_MALICIOUS);
    selkie_inet_set_generation(&head.sender, selkie_inet_generation(&head.sender) - (what >> 7));
    head.number += 1 + (what & 16 ? input_u8(input) : 0);
    head.is_at_start = (what & 32) == 0;
    head.is_close = (what & 48) == 48;
    wire_put_frame(contents, &frame);
    size_t given = size;
    const uint8_t *bytes = input_bytes(input, &given);
    memcpy(contents + FRAME_HEAD, bytes, given);
    size += what & 64 ? 0 : FRAME_HEAD;
    wire_put_segment(&writer, &head);
    selkie_put(&writer, contents, size);
    wire_inject(&world.wire, to, payload, (size_t)(writer.next - payload));
    world.own.number++;
    world.own.before = wire_hash(world.own.before, contents, size);
}

static void send_ack(struct input *input, unsigned to) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, 1200, false};
    unsigned what = input_u8(input);
    struct ack ack = {.channel = world.latest.channel + (what & 1),
                      .is_reset = (what & 14) == 14,
                      .is_probe = (what & 32) != 0,
                      .up_to = world.latest.number - 1 + input_u8(input) % 4,
                      .hash = world.latest.before,
                      .handled = input_u8(input),
                      .window = (uint16_t)input_u16(input),
                      .delay_us = input_u8(input) * 1000u};
    ack.sack[0] = (unsigned char)input_u8(input);
    ack.sack[sizeof ack.sack - 1] = (unsigned char)(what & 16);
    wire_put_ack(&writer, &ack);
    wire_inject(&world.wire, to, payload, (size_t)(writer.next - payload));
}

static void send_raw(struct input *input, unsigned to) {
    unsigned char payload[1200] = {(unsigned char)(PAYLOAD_SEGMENT + input_u8(input) % 2)};
    size_t size = input_u8(input);
    const uint8_t *bytes = input_bytes(input, &size);
    memcpy(payload + 1, bytes, size);
    wire_inject(&world.wire, to, payload, 1 + size);
}

/* ---- What the nodes do ---- */

static void send_message(struct input *input, unsigned from) {
    static const unsigned char payload[SELKIE_NODE_MESSAGE_MAX + 1];
    selkie_node *node = world.wire.hosts[from - 1].node;
    struct selkie_inet to = host_address(3 - from);
    unsigned what = input_u8(input);
    struct selkie_node_message message;
    SELKIE_INIT(&message);
    message.name = what & 4 ? "name" : NULL;
    message.number = ++world.sent[from];
    message.payload = payload;
    message.payload_size = input_u16(input) + (what & 8 ? 1u : 0u);
    int error = what % 4 == 0   ? selkie_node_send_to_all(node, &message)
                : what % 4 == 1 ? selkie_node_send_to_owner(node, &what, 1, NULL, &message)
                                : selkie_node_send(node, &to, &message);
    FUZZ_MUST(error == 0 || error <= SELKIE_NODE_E_UNKNOWN_MEMBER || error == SELKIE_NODE_E_BUSY);
}

static void confirm(unsigned node) {
    if (world.id_count > 0) {
        selkie_node_confirm(world.wire.hosts[node - 1].node, world.ids[--world.id_count]);
    }
}

/* Delivers what is on its way, but loses some of it, and repeats some. */
static void disturb(struct input *input) {
    unsigned lost = input_u8(input);
    struct datagram *datagram;
    for (unsigned i = 0; i < 8 && (datagram = wire_take(&world.wire)) != NULL; i++) {
        const struct datagram copy = *datagram;
        for (unsigned times = lost >> i & 1 ? 2 * (i % 2) : 1; times > 0; times--) {
            wire_deliver(&world.wire, &copy);
        }
    }
}

/* The latest segment that a node sent, so that others can be made that nearly fit. */
static void look_at_segments(void) {
    const struct datagram *datagram = &world.wire.sent[(world.wire.count + WIRE_DATAGRAMS - 1) % WIRE_DATAGRAMS];
    struct selkie_reader reader = {datagram->bytes + SELKIE_CLUSTER_PREFIX, datagram->size - SELKIE_CLUSTER_PREFIX,
                                   false};
    struct segment_header head;
    if (datagram->bytes[SELKIE_CLUSTER_PREFIX] == PAYLOAD_SEGMENT && wire_get_segment(&reader, &head)) {
        world.latest = head;
    }
}

static void step(struct input *input) {
    unsigned what = input_u8(input), node = 1 + what / 16 % WIRE_NODES;
    look_at_segments();
    if (what % 16 < 6) {
        world.is_honest = false;
        wire_announce(&world.wire, node);
        (what % 16 < 3 ? send_segment : what % 16 < 5 ? send_ack : send_raw)(input, node);
    } else if (what % 16 < 9) {
        send_message(input, node);
    } else if (what % 16 < 11) {
        confirm(node);
    } else if (what % 16 < 14) {
        disturb(input);
    } else {
        wire_run(&world.wire, SELKIE_MS(1) << what / 16);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    struct selkie_node_options options;
    memset(&world, 0, sizeof world);
    SELKIE_INIT(&options);
    options.trusted_network = true;
    options.max_incoming_bytes = options.max_outgoing_bytes = 1; /* the least */
    world.is_honest = true;
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        world.wire.hosts[i].received = receive;
    }
    wire_begin(&world.wire, &options);
    for (unsigned i = 0; i < STEPS_MOST && input.left > 0; i++) {
        step(&input);
    }
    wire_run(&world.wire, SELKIE_S(1));
    wire_end(&world.wire);
    return 0;
}
