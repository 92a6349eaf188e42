/* The payloads that carry messages, as docs/protocol/messages.md has them. These bytes never change. */
#include "node/messages/wire.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

static const struct selkie_inet sender = {
    .ip = {[10] = 0xff, 0xff, 10, 0, 0, 1}, .port = {0x1f, 0x0a}, .generation = {[6] = 3, 0xe8}};
static const struct selkie_inet receiver = {
    .ip = {[10] = 0xff, 0xff, 10, 0, 0, 2}, .port = {0x1f, 0x0a}, .generation = {[6] = 3, 0xe8}};

static const unsigned char segment_sample[] = {41,   10,   10,   0,   0, 1,    0x1f, 0x0a,
                                               0,    0,    0,    0,   3, 0xe8,          /* flags, sender */
                                               9,    8,    7,    6,   5, 4,    3,    2, /* channel */
                                               1,    0,    0,    0,   0, 0,    0,    0, /* number */
                                               0x44, 0x33, 0x22, 0x11};                 /* before */

static const unsigned char ack_sample[] = {42, 0,                    /* flags */
                                           9,  8,  7, 6, 5, 4, 3, 2, /* channel */
                                           5,  0,  0, 0, 0, 0, 0, 0, /* cumulative ack */
                                           4,  3,  2, 1,             /* hash */
                                           2,  0,  0, 0, 0, 0, 0, 0, /* handled */
                                           0,  2,                    /* receive window */
                                           16, 39, 0, 0,             /* ack delay */
                                           2,  1};                   /* selective acks for segments 7 and 14 */

static const unsigned char message_sample[] = {8, 0, 0, 0, 0, 7, 0, 0, 0, 'h', 'i', 0, 't', 'h', 'e', 'r', 'e'};

TEST(segments_have_their_format) {
    const struct segment_header head = {
        .sender = sender, .channel = 0x0203040506070809, .number = 1, .before = 0x11223344, .is_at_start = true};
    unsigned char bytes[64];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    struct selkie_reader reader = {segment_sample, sizeof segment_sample, false};
    struct segment_header read;
    wire_put_segment(&writer, &head);
    assert_int_equal(sizeof bytes - writer.left, sizeof segment_sample);
    assert_memory_equal(bytes, segment_sample, sizeof segment_sample);
    assert_true(wire_get_segment(&reader, &read));
    assert_memory_equal(&read.sender, &sender, sizeof sender);
    assert_true(read.channel == head.channel && read.number == 1 && read.before == head.before && read.is_at_start);
    for (size_t size = 0; size < sizeof segment_sample; size++) {
        reader = (struct selkie_reader){segment_sample, size, false};
        assert_false(wire_get_segment(&reader, &read));
    }
    bytes[1] &= (unsigned char)~SEGMENT_HAS_EPOCH;
    assert_false(wire_get_segment(&(struct selkie_reader){bytes, sizeof segment_sample, false}, &read));
}

TEST(acks_have_their_format) {
    struct ack ack = {
        .channel = 0x0203040506070809, .up_to = 5, .hash = 0x01020304, .handled = 2, .window = 512, .delay_us = 10000};
    unsigned char bytes[128];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    struct selkie_reader reader = {ack_sample, sizeof ack_sample, false};
    struct ack read;
    ack.sack[0] = 2;
    ack.sack[1] = 1;
    wire_put_ack(&writer, &ack);
    assert_int_equal(sizeof bytes - writer.left, sizeof ack_sample);
    assert_memory_equal(bytes, ack_sample, sizeof ack_sample);
    assert_true(wire_get_ack(&reader, &read));
    assert_memory_equal(&read, &ack, sizeof read);
    assert_true(wire_ack_has(&read, 1) && wire_ack_has(&read, 8) && !wire_ack_has(&read, 0));
    reader = (struct selkie_reader){ack_sample, 35, false};
    assert_false(wire_get_ack(&reader, &read));

    ack.share = 16;
    writer = (struct selkie_writer){bytes, sizeof bytes, false};
    wire_put_ack(&writer, &ack);
    assert_int_equal(bytes[1], 8);
    assert_memory_equal(bytes + 36, "\x10\x02\x01", 3);
    reader = (struct selkie_reader){bytes, sizeof bytes - writer.left, false};
    assert_true(wire_get_ack(&reader, &read));
    assert_memory_equal(&read, &ack, sizeof read);
}

TEST(messages_and_hashes_have_their_format) {
    const struct frame_header head = {.size = 8, .number = 7};
    unsigned char bytes[FRAME_HEAD];
    wire_put_frame(bytes, &head);
    assert_memory_equal(bytes, message_sample, FRAME_HEAD);
    assert_int_equal(wire_get_frame(message_sample).size, 8);
    assert_int_equal(wire_get_frame(message_sample).number, 7);
    assert_int_equal(wire_hash_init(&receiver), 0x3691f3d3);
    assert_int_equal(wire_hash(wire_hash_init(&receiver), message_sample, sizeof message_sample), 0x0fa16b34);
}

TEST(the_flags_of_version_0_3_have_their_format) {
    const struct frame_header head = {.size = 8, .may_be_renamed = true, .redeliveries = 15};
    unsigned char bytes[64];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    wire_put_segment(&writer, &(struct segment_header){.sender = sender});
    assert_int_equal(bytes[1], 8);
    assert_int_equal(wire_epoch(0x0203040506070809), 0x02030405);
    assert_true(wire_epoch_is_used(UINT32_MAX, 1) && wire_epoch_is_used(1, 1) && wire_epoch_is_used(1, 1 << 20));
    assert_false(wire_epoch_is_used(1, UINT32_MAX) || wire_epoch_is_used(1, (1 << 20) + 1));
    wire_put_frame(bytes, &head);
    assert_int_equal(bytes[4], 0xf2);
    assert_true(wire_get_frame(bytes).may_be_renamed && !wire_get_frame(bytes).is_for_all);
    assert_int_equal(wire_get_frame(bytes).redeliveries, 15);
}

/* Rules: P34.34 */
TEST(the_flags_for_abandoned_messages_have_their_format) {
    unsigned char bytes[64];
    wire_put_ack(&(struct selkie_writer){bytes, sizeof bytes, false}, &(struct ack){.is_probe = true});
    assert_int_equal(bytes[1], 16);
    wire_put_segment(&(struct selkie_writer){bytes, sizeof bytes, false},
                     &(struct segment_header){.sender = sender, .is_close = true});
    assert_int_equal(bytes[1], 8 | 32);
}
