/* Fuzzes the local problem and `forget-after` in member data. The input is first the data of another member, which then
 * leaves. After that it is a list of calls for two nodes, of which only one has problems: that must not change the
 * result of any call. */
#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/call.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/leader/wire.h"
#include "selkie/private/agent.h"
#include "selkie/services.h"

enum { PACKET_MAX = 1200, STEPS_MAX = 200, SECTION_SIZE = SECTION_HEADER_SIZE + 1 };

enum step { SET_PROBLEM, SET_TAG, SET_INSTANCE, REMOVE_INSTANCES, SET_MAINTENANCE, ANNOUNCE_RECORDS, STEP_COUNT };

static void start(struct host *host) {
    struct selkie_node_options options = {
        .struct_size = sizeof options, .address = host_address(1), .trusted_network = true, .name = "node"};
    *host = (struct host){.now = SELKIE_S(1000)};
    host_start(host, &options);
}

/* ---- Of another member ---- */

static void deliver_data(selkie_node *node, const struct selkie_inet *owner, const void *data, size_t size) {
    const struct selkie_header header = {
        .struct_size = sizeof header, .source = owner, .destination = node_self(node), .message = SELKIE_MEMBER_DATA};
    const struct selkie_member member = {.struct_size = sizeof member, .identity = owner};
    unsigned char packet[PACKET_MAX];
    struct selkie_writer writer = {packet, sizeof packet, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    FUZZ_MUST(codec.encode_header(&codec, &writer, &header) && selkie_put(&writer, "\0\0\3", 3) &&
              codec.encode_member(&codec, &writer, &member) && selkie_put_u32(&writer, 1) &&
              selkie_put_u16(&writer, (uint16_t)size) && selkie_put(&writer, data, size));
    FUZZ_MUST(selkie_handle_data(call_begin(node)->engine, packet, sizeof packet - writer.left) == 0);
    call_end(node, 0);
}

static void receive_data(const uint8_t *data, size_t size) {
    const struct selkie_inet other = host_address(2);
    const struct selkie_reader section = tags_read_section(data, size, SECTION_PROBLEM);
    const bool has_code = section.left > 0 && tags_read(data, size).name[0] != '\0';
    const char *election = NULL;
    struct host host;
    start(&host);
    deliver_data(host.node, &other, data, size);
    FUZZ_MUST(selkie_node_problem(host.node, &other) == (has_code ? section.next[0] : 0));
    FUZZ_MUST(!selkie_node_is_expected_back(host.node, &other, &election));
    const uint64_t forget_after_us = selkie_node_row(host.node, &other).forget_after_us;
    FUZZ_MUST(forget_after_us <= SELKIE_S(86400));
    FUZZ_MUST(call_end(host.node, leave_declare(call_begin(host.node), &other, true)) >= 0);
    FUZZ_MUST(selkie_node_row(host.node, &other).forget_after_us == forget_after_us);
    FUZZ_MUST(selkie_node_problem(host.node, &other) == 0);
    if (selkie_node_is_expected_back(host.node, &other, &election) && election != NULL) {
        FUZZ_MUST(election[0] != '\0' && entry_is_name(election));
    }
    host_look(&host);
    host_end(&host);
}

/* ---- Our own ---- */

static int change_data(selkie_node *node, enum step step, unsigned number) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "web"};
    char text[SELKIE_DATA_MAX] = "";
    switch (step) {
    case SET_TAG:
        memset(text, 'x', number % sizeof text);
        return selkie_node_set_tag(node, "filler", text);
    case SET_INSTANCE:
        selkie_inet_set_port(&instance.address, (uint16_t)number);
        return selkie_node_set_instance(node, &instance);
    case REMOVE_INSTANCES:
        return selkie_node_remove_instance(node, "web", NULL);
    case SET_MAINTENANCE:
        memset(text, 'x', number % SELKIE_NODE_REASON_MAX);
        return selkie_node_set_maintenance(node, number != 0 ? text : NULL);
    case ANNOUNCE_RECORDS:
        return selkie_node_announce_records(node, number, number / 2);
    case SET_PROBLEM:
    case STEP_COUNT:
        break;
    }
    return 0;
}

static void compare_nodes(struct input *input) {
    struct host plain, troubled;
    uint8_t code = 0;
    start(&plain);
    start(&troubled);
    for (unsigned i = 0; i < STEPS_MAX && input->left > 0; i++) {
        const enum step step = (enum step)(input_u8(input) % STEP_COUNT);
        const unsigned number = input_u16(input);
        if (step == SET_PROBLEM) {
            code = (uint8_t)number;
            FUZZ_MUST(selkie_node_set_problem(troubled.node, code) == 0);
        }
        FUZZ_MUST(change_data(plain.node, step, number) == change_data(troubled.node, step, number));
        const struct selkie_inet *self = node_self(troubled.node);
        const uint8_t published = selkie_node_problem(troubled.node, self);
        /* A section may also need the byte that ends an empty list of services. */
        const bool has_space = plain.node->tags.size + SECTION_SIZE + 1 <= SELKIE_DATA_MAX;
        FUZZ_MUST(published == code || (published == 0 && !has_space));
        FUZZ_MUST(selkie_node_row(troubled.node, self).record_state == selkie_node_row(plain.node, self).record_state);
    }
    host_end(&plain);
    host_end(&troubled);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    if (size > 0 && size <= SELKIE_DATA_MAX) {
        receive_data(bytes, size);
    }
    compare_nodes(&input);
    return 0;
}
