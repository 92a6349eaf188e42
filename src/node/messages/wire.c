#include "node/messages/wire.h"

#include <sodium.h>

#include "node/core/codec.h"
#include "node/transport/envelope.h"

enum {
    REPORT_UNKNOWN = 1,
    ACK_IS_LEAVING = 2,
    FRAME_FOR_ALL = 1,
    FRAME_MAY_BE_RENAMED = 2,
    FRAME_REDELIVERIES_SHIFT = 4
};

_Static_assert(SELKIE_NODE_DELIVERIES_MAX - 1 <= UINT8_MAX >> FRAME_REDELIVERIES_SHIFT, "redeliveries fit the flags");

/* ---- Parts ---- */

void wire_put_segment(struct selkie_writer *writer, const struct part_head *head) {
    unsigned flags = (selkie_inet_is_v4(&head->sender) ? 0u : PART_V6) | (head->is_at_start ? PART_AT_START : 0u) |
                     (head->kind == CHANNEL_ANSWERS ? PART_OF_ANSWERS : 0u) | (head->has_epoch ? PART_HAS_EPOCH : 0u);
    selkie_put_u8(writer, PAYLOAD_SEGMENT);
    selkie_put_u8(writer, (uint8_t)flags);
    codec_put_identity(writer, &head->sender);
    selkie_put_u64(writer, head->channel);
    selkie_put_u64(writer, head->number);
    selkie_put_u32(writer, head->before);
}

bool wire_get_segment(struct selkie_reader *reader, struct part_head *head) {
    uint8_t kind, flags;
    if (!selkie_get_u8(reader, &kind) || !selkie_get_u8(reader, &flags)) {
        return false;
    }
    head->is_at_start = (flags & PART_AT_START) != 0;
    head->has_epoch = (flags & PART_HAS_EPOCH) != 0;
    head->kind = (flags & PART_OF_ANSWERS) != 0 ? CHANNEL_ANSWERS : CHANNEL_MESSAGES;
    return codec_get_identity(reader, &head->sender, (flags & PART_V6) != 0) &&
           selkie_get_u64(reader, &head->channel) && selkie_get_u64(reader, &head->number) &&
           selkie_get_u32(reader, &head->before);
}

/* ---- Reports ---- */

void wire_put_ack(struct selkie_writer *writer, const struct part_report *report) {
    size_t size = sizeof report->others;
    while (size > 0 && report->others[size - 1] == 0) {
        size--;
    }
    selkie_put_u8(writer, PAYLOAD_SEGMENT_ACK);
    selkie_put_u8(writer,
                  (uint8_t)((report->is_unknown ? REPORT_UNKNOWN : 0) | (report->is_leaving ? ACK_IS_LEAVING : 0)));
    selkie_put_u64(writer, report->channel);
    selkie_put_u64(writer, report->up_to);
    selkie_put_u32(writer, report->hash);
    selkie_put_u64(writer, report->handled);
    selkie_put_u16(writer, report->room);
    selkie_put_u32(writer, report->delay_us);
    selkie_put(writer, report->others, size);
}

bool wire_get_ack(struct selkie_reader *reader, struct part_report *report) {
    uint8_t kind, flags;
    *report = (struct part_report){0};
    if (!selkie_get_u8(reader, &kind) || !selkie_get_u8(reader, &flags)) {
        return false;
    }
    report->is_unknown = (flags & REPORT_UNKNOWN) != 0;
    report->is_leaving = (flags & ACK_IS_LEAVING) != 0;
    selkie_get_u64(reader, &report->channel);
    selkie_get_u64(reader, &report->up_to);
    selkie_get_u32(reader, &report->hash);
    selkie_get_u64(reader, &report->handled);
    selkie_get_u16(reader, &report->room);
    return selkie_get_u32(reader, &report->delay_us) &&
           selkie_get(reader, report->others,
                      reader->left < sizeof report->others ? reader->left : sizeof report->others);
}

/* ---- Hashes: the lower half of SipHash-2-4, with the hash before as the key ---- */

_Static_assert(crypto_shorthash_KEYBYTES >= 4 && crypto_shorthash_BYTES >= 4, "room for the hash");

uint32_t wire_hash(uint32_t before, const void *bytes, size_t size) {
    unsigned char key[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];
    struct selkie_writer writer = {key, sizeof key, false};
    struct selkie_reader reader = {hash, sizeof hash, false};
    uint32_t after = 0;
    selkie_put_u32(&writer, before);
    crypto_shorthash(hash, bytes, size, key);
    selkie_get_u32(&reader, &after);
    return after;
}

uint32_t wire_hash_begin(const struct selkie_inet *receiver) {
    return wire_hash(0, receiver, sizeof *receiver);
}

/* ---- Messages in the channel ---- */

void wire_put_frame(unsigned char bytes[FRAME_HEAD], const struct frame_head *head) {
    struct selkie_writer writer = {bytes, FRAME_HEAD, false};
    unsigned flags = (head->is_for_all ? FRAME_FOR_ALL : 0u) | (head->may_be_renamed ? FRAME_MAY_BE_RENAMED : 0u) |
                     (unsigned)head->redeliveries << FRAME_REDELIVERIES_SHIFT;
    selkie_put_u32(&writer, head->size);
    selkie_put_u8(&writer, (uint8_t)flags);
    selkie_put_u32(&writer, head->number);
}

struct frame_head wire_get_frame(const unsigned char bytes[FRAME_HEAD]) {
    struct selkie_reader reader = {bytes, FRAME_HEAD, false};
    struct frame_head head = {0};
    uint8_t flags = 0;
    selkie_get_u32(&reader, &head.size);
    selkie_get_u8(&reader, &flags);
    selkie_get_u32(&reader, &head.number);
    head.is_for_all = (flags & FRAME_FOR_ALL) != 0;
    head.may_be_renamed = (flags & FRAME_MAY_BE_RENAMED) != 0;
    head.redeliveries = (uint8_t)(flags >> FRAME_REDELIVERIES_SHIFT);
    return head;
}
