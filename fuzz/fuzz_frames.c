/* Fuzzes requests, responses and rejections. A malicious member sends arbitrary frames and receipts in valid segments,
 * while two nodes serve each other. Each of their requests still ends exactly once. The second node has the option
 * owns_among. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/messages/wire.h"
#include "node/transport/envelope.h"
#include "selkie/private/agent.h"
#include "selkie/services.h"

enum { STEPS_MAX = 100, BODY_MAX = 255 };

static const unsigned char zeros[BODY_MAX * BODY_MAX];

static struct {
    struct wire wire;
    uint32_t asked;
    uint64_t open[STEPS_MAX];             /* the IDs of the nodes' requests, by number; 0: it has ended */
    uint64_t held[WIRE_NODES][STEPS_MAX]; /* the requests that each program has not responded to */
    unsigned held_count[WIRE_NODES];
    struct segment_header channels[WIRE_NODES][CHANNEL_KINDS]; /* of the malicious member */
} world;

/* ---- The programs ---- */

static void hold_request(void *host, const struct selkie_node_message *request) {
    size_t index = (size_t)((struct host *)host - world.wire.hosts);
    FUZZ_MUST(strlen(request->name) + request->key_size + request->payload_size <= SELKIE_NODE_MESSAGE_MAX);
    FUZZ_MUST(((const char *)request->payload)[request->payload_size] == '\0');
    FUZZ_MUST(request->key != NULL ? ((const char *)request->key)[request->key_size] == '\0' : request->key_size == 0);
    FUZZ_MUST(request->timeout_us > 0 && request->timeout_us <= SELKIE_NODE_REQUEST_TIMEOUT_MAX);
    FUZZ_MUST(world.held_count[index] < STEPS_MAX);
    world.held[index][world.held_count[index]++] = request->id;
}

static void note_response(void *host, const struct selkie_node_response *response) {
    (void)host;
    FUZZ_MUST(response->number < world.asked && world.open[response->number] == response->request);
    FUZZ_MUST(response->error <= 0 && ((const char *)response->payload)[response->payload_size] == '\0');
    world.open[response->number] = 0;
}

static void reject_odd(struct host *host, const struct selkie_node_message *message) {
    (message->number % 2 == 1 ? selkie_node_reject : selkie_node_confirm)(host->node, message->id);
}

static void ask(struct input *input, unsigned index) {
    selkie_node *node = world.wire.hosts[index].node;
    const struct selkie_inet to = host_address(2 - index);
    const unsigned char what = (unsigned char)input_u8(input);
    size_t size = input_u8(input);
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .payload = zeros, .payload_size = size * size, .number = world.asked};
    uint64_t *id = &world.open[world.asked++];
    const char *among = what & 0x80 ? "role=cache" : NULL;
    int error = what % 2 == 1 ? selkie_node_request_owner(node, &what, 1, among, &request, 0, id)
                              : selkie_node_request(node, &to, &request, 0, id);
    FUZZ_MUST(error == 0 || *id == 0);
}

static void respond(struct input *input, unsigned index) {
    static const int errors[] = {0, SELKIE_NODE_E_REJECTED, SELKIE_NODE_E_NO_REQUESTS, SELKIE_NODE_E_LEAVING};
    int error = errors[input_u8(input) % 4];
    size_t size = input_u8(input);
    if (world.held_count[index] > 0) {
        uint64_t id = world.held[index][--world.held_count[index]];
        error = selkie_node_respond(world.wire.hosts[index].node, id, error, zeros, size * size);
        FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_BUSY);
    }
}

static void send_message(struct input *input, unsigned index) {
    const struct selkie_inet to = host_address(2 - index);
    const struct selkie_node_message message = {.struct_size = sizeof message, .number = input_u8(input)};
    int error = selkie_node_send(world.wire.hosts[index].node, &to, &message);
    FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_BUSY || error == SELKIE_NODE_E_UNKNOWN_MEMBER);
}

static uint64_t latest_id(void) {
    return world.asked > 0 ? world.open[world.asked - 1] : 0;
}

/* ---- The malicious member ---- */

static void send_segment(unsigned index, struct segment_header head, const unsigned char *contents, size_t size) {
    unsigned char payload[SEGMENT_HEADER_V4 + FRAME_HEAD + BODY_MAX];
    struct selkie_writer writer = {payload, sizeof payload, false};
    head.sender = wire_identity(WIRE_MALICIOUS);
    head.is_at_start = true;
    wire_put_segment(&writer, &head);
    selkie_put(&writer, contents, size);
    wire_announce(&world.wire, index + 1);
    wire_inject(&world.wire, index + 1, payload, (size_t)(writer.next - payload));
}

/* The first byte holds the kind; 4: in the channel of answers; 8: with the ID of an open request; 16: in a new
 * channel. */
static void send_frame(struct input *input, unsigned index) {
    unsigned char contents[FRAME_HEAD + BODY_MAX] = {0};
    unsigned what = input_u8(input);
    enum channel_kind kind = what & 4 ? CHANNEL_ANSWERS : CHANNEL_MESSAGES;
    struct frame_header frame = {.kind = (enum frame_kind)(what % 4), .number = input_u8(input)};
    size_t size = input_u8(input);
    const uint8_t *body = input_bytes(input, &size);
    frame.size = (uint32_t)size;
    wire_put_frame(contents, &frame);
    memcpy(contents + FRAME_HEAD, body, size);
    if (what & 8) {
        selkie_put_u64(&(struct selkie_writer){contents + FRAME_HEAD + 1, 8, false}, latest_id());
    }
    struct segment_header *head = &world.channels[index][kind];
    if (head->channel == 0 || (what & 16) != 0) {
        const struct selkie_inet receiver = wire_identity(index + 1);
        *head = (struct segment_header){
            .channel = head->channel + (UINT64_C(1) << 32), .before = wire_hash_init(&receiver), .kind = kind};
    }
    head->number++;
    send_segment(index, *head, contents, FRAME_HEAD + size);
    head->before = wire_hash(head->before, contents, FRAME_HEAD + size);
}

static void send_receipt(struct input *input, unsigned index) {
    const unsigned char seen[8] = {(unsigned char)input_u8(input)};
    send_segment(index, (struct segment_header){.channel = world.channels[index][CHANNEL_MESSAGES].channel}, seen,
                 sizeof seen);
}

/* ---- Steps ---- */

static void cancel(struct input *input, unsigned index) {
    (void)input;
    selkie_node_cancel(world.wire.hosts[index].node, latest_id());
}

static void set_available(struct input *input, unsigned index) {
    FUZZ_MUST(selkie_node_set_available(world.wire.hosts[index].node, input_u8(input) % 2 == 1) == 0);
}

static void step(struct input *input) {
    static void (*const actions[])(struct input *, unsigned) = {send_frame, send_receipt, ask,          respond,
                                                                cancel,     send_message, set_available};
    unsigned what = input_u8(input);
    if (what % 8 < sizeof actions / sizeof *actions) {
        actions[what % 8](input, what / 8 % WIRE_NODES);
    } else {
        wire_run(&world.wire, SELKIE_MS(1) << what / 16 % 14);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const struct selkie_node_options options = {
        .struct_size = sizeof options, .trusted_network = true, .max_incoming_bytes = 1, .max_outgoing_bytes = 1};
    struct selkie_node_options with_admission = options;
    with_admission.owns_among = "";
    memset(&world, 0, sizeof world);
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        world.wire.hosts[i].received = reject_odd;
        world.wire.hosts[i].requested = hold_request;
        world.wire.hosts[i].responded = note_response;
    }
    wire_begin_unlike(&world.wire, &options, &with_admission);
    FUZZ_MUST(selkie_node_set_tag(world.wire.hosts[0].node, "role", "cache") == 0);
    FUZZ_MUST(selkie_node_set_forget_after(world.wire.hosts[0].node, SELKIE_S(1)) == 0);
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
    }
    wire_run(&world.wire, SELKIE_S(6));
    for (uint32_t number = 0; number < world.asked; number++) {
        FUZZ_MUST(world.open[number] == 0);
    }
    wire_end(&world.wire);
    return 0;
}
