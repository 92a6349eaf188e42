#include "node/transport/data_push.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

/* Sends the member data of `identity` in a MemberData packet of the engine, which we encode here in the same way as the
 * engine encodes a change of data (P18.4, P18.5). */
static void send_data(selkie_node *node, const struct selkie_inet *to, const struct selkie_inet *identity,
                      uint32_t version, const void *data, size_t size) {
    /* The packet has 0 updates, in two bytes. The third byte says that changes of member data follow. */
    static const unsigned char no_updates_and_changes[] = {0, 0, 3};
    if (node_has_announced_leave(node)) { /* the packet would show us alive (P11.9) */
        return;
    }
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = node_self(node),
                                         .destination = to,
                                         .source_incarnation = selkie_incarnation(node->engine),
                                         .message = SELKIE_MEMBER_DATA};
    const struct selkie_member owner = {.struct_size = sizeof owner, .identity = identity};
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, sizeof payload, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    if (codec.encode_header(&codec, &writer, &header) &&
        selkie_put(&writer, no_updates_and_changes, sizeof no_updates_and_changes) &&
        codec.encode_member(&codec, &writer, &owner) && selkie_put_u32(&writer, version) &&
        selkie_put_u16(&writer, (uint16_t)size) && selkie_put(&writer, data, size)) {
        envelope_send(node, to, payload, sizeof payload - writer.left);
    }
}

void data_push_held(selkie_node *node, const struct selkie_member *member, uint32_t version) {
    const struct selkie_inet identity = node_identity_of(member);
    size_t size;
    const void *data = history_data(node, member, &size);
    send_data(node, &identity, &identity, version, data, size);
}

void data_push_own(selkie_node *node, const struct selkie_inet *to) {
    size_t size;
    const void *data = selkie_member_data(node->engine, node_self(node), &size);
    send_data(node, to, node_self(node), node->signing.version, data, size);
}
