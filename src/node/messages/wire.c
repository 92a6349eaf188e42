#include "node/messages/wire.h"

#include "base/minmax.h"
#include "node/core/codec.h"
#include "node/transport/envelope.h"

enum { ACK_RESET = 1, ACK_IS_LEAVING = 2, ACK_HAS_REJECTED = 4, ACK_HAS_SHARE = 8, ACK_PROBE = 16 };
enum {
    FRAME_FOR_ALL = 1,
    FRAME_MAY_BE_RENAMED = 2,
    FRAME_KIND_SHIFT = 2,
    FRAME_KIND_MASK = 3,
    FRAME_REDELIVERIES_SHIFT = 4
};

_Static_assert(SELKIE_NODE_DELIVERIES_MAX - 1 <= UINT8_MAX >> FRAME_REDELIVERIES_SHIFT, "redeliveries fit the flags");

/* ---- Segments ---- */

/* Writes the header of a segment. The flag SEGMENT_HAS_EPOCH is always set: receivers ignore segments without it. */
void wire_put_segment(struct selkie_writer *writer, const struct segment_header *head) {
    unsigned flags = SEGMENT_HAS_EPOCH;
    flags |= selkie_inet_is_v4(&head->sender) ? 0u : SEGMENT_V6;
    flags |= head->is_at_start ? SEGMENT_AT_START : 0u;
    flags |= head->kind == CHANNEL_ANSWERS ? SEGMENT_OF_ANSWERS : 0u;
    flags |= head->kind == CHANNEL_LINKS ? SEGMENT_OF_LINKS : 0u;
    flags |= head->is_close ? SEGMENT_CLOSE : 0u;
    selkie_put_u8(writer, PAYLOAD_SEGMENT);
    selkie_put_u8(writer, (uint8_t)flags);
    codec_put_identity(writer, &head->sender);
    selkie_put_u64(writer, head->channel);
    selkie_put_u64(writer, head->number);
    selkie_put_u32(writer, head->before);
}

/* Reads the header of a segment. Returns false if it is truncated, or lacks the mandatory flag SEGMENT_HAS_EPOCH. */
bool wire_get_segment(struct selkie_reader *reader, struct segment_header *head) {
    uint8_t kind, flags;
    if (!selkie_get_u8(reader, &kind) || !selkie_get_u8(reader, &flags) || (flags & SEGMENT_HAS_EPOCH) == 0) {
        return false;
    }
    head->is_at_start = (flags & SEGMENT_AT_START) != 0;
    head->is_close = (flags & SEGMENT_CLOSE) != 0;
    if ((flags & SEGMENT_OF_LINKS) != 0) {
        head->kind = CHANNEL_LINKS;
    } else if ((flags & SEGMENT_OF_ANSWERS) != 0) {
        head->kind = CHANNEL_ANSWERS;
    } else {
        head->kind = CHANNEL_MESSAGES;
    }
    return codec_get_identity(reader, &head->sender, (flags & SEGMENT_V6) != 0) &&
           selkie_get_u64(reader, &head->channel) && selkie_get_u64(reader, &head->number) &&
           selkie_get_u32(reader, &head->before);
}

/* ---- Acks ---- */

/* Writes an ack. `rejected` and `share` are left out if they are 0, and so are the trailing zeros of the bitmap of
 * selective acks. */
void wire_put_ack(struct selkie_writer *writer, const struct ack *ack) {
    size_t size = sizeof ack->sack;
    while (size > 0 && ack->sack[size - 1] == 0) {
        size--;
    }
    unsigned flags = ack->is_reset ? ACK_RESET : 0u;
    flags |= ack->is_leaving ? ACK_IS_LEAVING : 0u;
    flags |= ack->rejected != 0 ? ACK_HAS_REJECTED : 0u;
    flags |= ack->share != 0 ? ACK_HAS_SHARE : 0u;
    flags |= ack->is_probe ? ACK_PROBE : 0u;
    selkie_put_u8(writer, PAYLOAD_SEGMENT_ACK);
    selkie_put_u8(writer, (uint8_t)flags);
    selkie_put_u64(writer, ack->channel);
    selkie_put_u64(writer, ack->up_to);
    selkie_put_u32(writer, ack->hash);
    selkie_put_u64(writer, ack->handled);
    selkie_put_u16(writer, ack->window);
    selkie_put_u32(writer, ack->delay_us);
    if (ack->rejected != 0) {
        selkie_put_u64(writer, ack->rejected);
    }
    if (ack->share != 0) {
        selkie_put_u8(writer, ack->share);
    }
    selkie_put(writer, ack->sack, size);
}

/* Reads an ack. Absent fields are 0, and the rest of the payload is the bitmap of selective acks. Returns false if the
 * ack is truncated. */
bool wire_get_ack(struct selkie_reader *reader, struct ack *ack) {
    uint8_t kind, flags;
    *ack = (struct ack){0};
    if (!selkie_get_u8(reader, &kind) || !selkie_get_u8(reader, &flags)) {
        return false;
    }
    ack->is_reset = (flags & ACK_RESET) != 0;
    ack->is_leaving = (flags & ACK_IS_LEAVING) != 0;
    ack->is_probe = (flags & ACK_PROBE) != 0;
    selkie_get_u64(reader, &ack->channel);
    selkie_get_u64(reader, &ack->up_to);
    selkie_get_u32(reader, &ack->hash);
    selkie_get_u64(reader, &ack->handled);
    selkie_get_u16(reader, &ack->window);
    selkie_get_u32(reader, &ack->delay_us);
    if ((flags & ACK_HAS_REJECTED) != 0) {
        selkie_get_u64(reader, &ack->rejected);
    }
    if ((flags & ACK_HAS_SHARE) != 0) {
        selkie_get_u8(reader, &ack->share);
    }
    /* After a failed read all reads fail, so only the last one needs a check. */
    return selkie_get(reader, ack->sack, min_size(reader->left, sizeof ack->sack));
}

/* ---- Hashes: the lower half of SipHash-2-4, keyed with the previous hash ---- */

uint32_t wire_hash(uint32_t before, const void *bytes, size_t size) {
    return (uint32_t)codec_hash(before, bytes, size);
}

uint32_t wire_hash_init(const struct selkie_inet *receiver) {
    return wire_hash(0, receiver, sizeof *receiver);
}

/* ---- Frames ---- */

void wire_put_frame(unsigned char bytes[FRAME_HEAD], const struct frame_header *head) {
    struct selkie_writer writer = {bytes, FRAME_HEAD, false};
    unsigned flags = ((unsigned)head->kind & FRAME_KIND_MASK) << FRAME_KIND_SHIFT;
    flags |= (unsigned)head->redeliveries << FRAME_REDELIVERIES_SHIFT;
    flags |= head->is_for_all ? FRAME_FOR_ALL : 0u;
    flags |= head->may_be_renamed ? FRAME_MAY_BE_RENAMED : 0u;
    selkie_put_u32(&writer, head->size);
    selkie_put_u8(&writer, (uint8_t)flags);
    selkie_put_u32(&writer, head->number);
}

struct frame_header wire_get_frame(const unsigned char bytes[FRAME_HEAD]) {
    struct selkie_reader reader = {bytes, FRAME_HEAD, false};
    struct frame_header head = {0};
    uint8_t flags = 0;
    selkie_get_u32(&reader, &head.size);
    selkie_get_u8(&reader, &flags);
    selkie_get_u32(&reader, &head.number);
    head.kind = (enum frame_kind)(flags >> FRAME_KIND_SHIFT & FRAME_KIND_MASK);
    head.is_for_all = (flags & FRAME_FOR_ALL) != 0;
    head.may_be_renamed = (flags & FRAME_MAY_BE_RENAMED) != 0;
    head.redeliveries = (uint8_t)(flags >> FRAME_REDELIVERIES_SHIFT);
    return head;
}
