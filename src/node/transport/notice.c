#include "node/transport/notice.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

enum { NOTICE_SIZE_MAX = 128 }; /* for a header and a member */

/* Sets notice->about only for TurnUndead, and for Gossip whose only update says that a member is Down. */
bool notice_read(struct notice *notice, const void *payload, size_t size) {
    struct selkie_reader reader = {payload, size, false};
    struct selkie_codec codec;
    struct selkie_header header = {.struct_size = sizeof header};
    struct selkie_member member = {.struct_size = sizeof member};
    struct selkie_inet destination, peer, accuser, about;
    uint8_t update_count[2];
    *notice = (struct notice){0};
    codec_fill(&codec);
    if ((*reader.next != SELKIE_GOSSIP && *reader.next != SELKIE_TURN_UNDEAD) ||
        codec.decode_header(&codec, &reader, &header, &notice->source, &destination, &peer) != 0) {
        return false;
    }
    /* In Gossip, the number of updates follows the header, as two bytes with the high byte first. */
    if (header.message == SELKIE_TURN_UNDEAD) {
        notice->about = destination;
    } else if (selkie_get(&reader, update_count, 2) && update_count[0] == 0 && update_count[1] == 1 &&
               codec.decode_member(&codec, &reader, &member, &about, &accuser) == 0 && member.state == SELKIE_DOWN) {
        notice->about = about;
    }
    return true;
}

void notice_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_member *member) {
    unsigned char payload[NOTICE_SIZE_MAX];
    struct selkie_writer writer = {payload, sizeof payload, false};
    struct selkie_codec codec;
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = node_self(node),
                                         .destination = to,
                                         .source_incarnation = selkie_incarnation(node->engine),
                                         .message = SELKIE_GOSSIP};
    codec_fill(&codec);
    /* The two bytes after the header are the number of updates: 1. */
    if (codec.encode_header(&codec, &writer, &header) && selkie_put(&writer, "\0\1", 2) &&
        codec.encode_member(&codec, &writer, member)) {
        envelope_send(node, to, payload, sizeof payload - writer.left);
    }
}

struct selkie_member notice_left_update(const struct selkie_inet *who) {
    return (struct selkie_member){.struct_size = sizeof(struct selkie_member),
                                  .identity = who,
                                  .incarnation = UINT16_MAX,
                                  .state = SELKIE_DOWN,
                                  .flags = SELKIE_LEFT};
}

void notice_send_left(selkie_node *node, const struct selkie_inet *to, const struct selkie_inet *who) {
    const struct selkie_member member = notice_left_update(who);
    notice_send(node, to, &member);
}
