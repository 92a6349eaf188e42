/* selkie/codec.h: with each codec headers, members and records are written, and read back. */
#include "selkie/codec.h"

#include "check.h"

#include <string.h>

enum { IDENTITY = 8, ROOM = 512 };

static const struct selkie_field id_fields[] = {
    {.kind = SELKIE_FIELD_IPV4, .size = 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_END, 0}};
static const unsigned char a[IDENTITY] = {10, 0, 0, 1, 31, 10, 0, 1}, b[IDENTITY] = {10, 0, 0, 2, 31, 10, 0, 1};
static const unsigned char c[IDENTITY] = {10, 0, 0, 3, 31, 10, 0, 1};

static void a_ping_is_no_longer_than_was_said(const struct selkie_codec *codec) {
    unsigned char bytes[ROOM];
    struct selkie_writer writer = {.next = bytes, .left = codec->header_max};
    struct selkie_header header = {.struct_size = sizeof header, .source = a, .destination = b};
    header.message = SELKIE_PING;
    CHECK(codec->encode_header(codec, &writer, &header));
}

static void a_header_is_read_as_it_was_written(const struct selkie_codec *codec) {
    unsigned char bytes[ROOM], source[IDENTITY], destination[IDENTITY], peer[IDENTITY];
    struct selkie_writer writer = {.next = bytes, .left = sizeof bytes};
    struct selkie_header header = {.struct_size = sizeof header, .source = a, .destination = b, .peer = c};
    header.message = SELKIE_PING_REQ;
    header.probe_number = 7;
    header.source_incarnation = 300;
    header.flags = codec->can & SELKIE_CAN_NACK ? SELKIE_NACK_WANTED : 0;
    CHECK(codec->encode_header(codec, &writer, &header));
    struct selkie_reader reader = {.next = bytes, .left = sizeof bytes - writer.left};
    struct selkie_header read = {.struct_size = sizeof read};
    CHECK(codec->decode_header(codec, &reader, &read, source, destination, peer) == SELKIE_OK && reader.left == 0);
    CHECK(read.message == SELKIE_PING_REQ && read.probe_number == 7 && read.source_incarnation == 300);
    CHECK(read.flags == header.flags && memcmp(source, a, IDENTITY) == 0);
    CHECK(memcmp(destination, b, IDENTITY) == 0 && memcmp(peer, c, IDENTITY) == 0);
}

/* Returns how many bytes were written to `bytes`. */
static size_t a_member_is_read_as_it_was_written(const struct selkie_codec *codec, unsigned char *bytes) {
    unsigned char identity[IDENTITY], accuser[IDENTITY];
    struct selkie_writer writer = {.next = bytes, .left = ROOM};
    struct selkie_member member = {.struct_size = sizeof member, .identity = a, .incarnation = 5};
    member.state = SELKIE_DOWN;
    member.flags = codec->can & SELKIE_CAN_LEFT ? SELKIE_LEFT : 0;
    CHECK(codec->encode_member(codec, &writer, &member));
    size_t size = ROOM - writer.left;
    CHECK(size >= codec->member_min && size <= codec->member_max);
    struct selkie_reader reader = {.next = bytes, .left = size};
    struct selkie_member read = {.struct_size = sizeof read};
    CHECK(codec->decode_member(codec, &reader, &read, identity, accuser) == SELKIE_OK && reader.left == 0);
    CHECK(read.incarnation == 5 && read.state == SELKIE_DOWN && read.flags == member.flags && read.accuser == NULL);
    CHECK(memcmp(identity, a, IDENTITY) == 0);
    return size;
}

/* As a codec does that adds something to one of ours. Any of them may be missing. */
static void its_shortcuts_do_the_same(const struct selkie_codec *codec) {
    unsigned char bytes[ROOM], by_shortcut[ROOM], room[2 * IDENTITY + SELKIE_BRIEF_TAIL];
    static const unsigned char in_brief[IDENTITY + SELKIE_BRIEF_TAIL] = {
        10, 0, 0, 1, 31, 10, 0, 1, 5, 0, SELKIE_DOWN | SELKIE_BRIEF_LEFT};
    const struct selkie_shortcuts *shortcuts = codec->shortcuts;
    struct selkie_brief member = {.bytes = in_brief, .accuser = NULL}, read = {NULL, NULL};
    size_t size = a_member_is_read_as_it_was_written(codec, bytes);
    if (shortcuts == NULL)
        return;
    CHECK(shortcuts->encode_member == codec->encode_member && shortcuts->decode_member == codec->decode_member);
    if (shortcuts->member_size != NULL)
        CHECK(shortcuts->member_size(codec, &member) == size);
    if (shortcuts->put_members != NULL) {
        struct selkie_writer writer = {.next = by_shortcut, .left = sizeof by_shortcut};
        CHECK(shortcuts->put_members(codec, &writer, &member, 1) == 1 && ROOM - writer.left == size);
        CHECK(memcmp(bytes, by_shortcut, size) == 0);
    }
    if (shortcuts->skip_members != NULL) {
        struct selkie_reader reader = {.next = bytes, .left = size};
        CHECK(shortcuts->skip_members(codec, &reader, 1) == SELKIE_OK && reader.left == 0);
    }
    if (shortcuts->take_members != NULL) {
        struct selkie_reader reader = {.next = bytes, .left = size};
        CHECK(shortcuts->take_members(codec, &reader, &read, 1, room) == 1 && reader.left == 0);
        CHECK(memcmp(read.bytes, in_brief, IDENTITY + 2) == 0 && read.accuser == NULL);
        CHECK((read.bytes[IDENTITY + 2] & SELKIE_BRIEF_STATE) == SELKIE_DOWN);
    }
}

static void a_record_of_every_kind_is_read_as_it_was_written(const struct selkie_codec *codec) {
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_U8, 0},          {SELKIE_FIELD_U16, 0},         {SELKIE_FIELD_U32, 0},
        {SELKIE_FIELD_U64, 0},         {SELKIE_FIELD_BYTES, 3},       {SELKIE_FIELD_STRING, 5},
        {SELKIE_FIELD_IPV4, 0},        {SELKIE_FIELD_IPV6, 0},        {SELKIE_FIELD_IP, 0},
        {SELKIE_FIELD_SOCKADDR_V4, 0}, {SELKIE_FIELD_SOCKADDR_V6, 0}, {SELKIE_FIELD_SOCKADDR, 0},
        {SELKIE_FIELD_END, 0}};
    enum { SIZE = 1 + 2 + 4 + 8 + 3 + 5 + 4 + 16 + 16 + 6 + 18 + 18 };
    unsigned char record[SIZE], read[SIZE], bytes[ROOM];
    memset(record, 'a', sizeof record);
    CHECK(selkie_fields_size(fields) == SIZE);
    struct selkie_writer writer = {.next = bytes, .left = sizeof bytes};
    CHECK(selkie_put_fields(codec, &writer, fields, record));
    struct selkie_reader reader = {.next = bytes, .left = sizeof bytes - writer.left};
    CHECK(selkie_get_fields(codec, &reader, fields, read) == SELKIE_OK && reader.left == 0);
    CHECK(memcmp(record, read, SIZE) == 0);
}

static void try(struct selkie_codec codec) {
    CHECK(codec.struct_size > 0 && codec.identity_size == IDENTITY);
    a_ping_is_no_longer_than_was_said(&codec);
    a_header_is_read_as_it_was_written(&codec);
    its_shortcuts_do_the_same(&codec);
    a_record_of_every_kind_is_read_as_it_was_written(&codec);
}

/* A codec of one's own: it counts, and lets the packed one write. */
struct counting {
    struct selkie_codec packed;
    unsigned written;
};

static bool count_and_write(const struct selkie_codec *codec, struct selkie_writer *writer,
                            const struct selkie_member *member) {
    struct counting *counting = codec->ctx;
    counting->written++;
    return counting->packed.encode_member(&counting->packed, writer, member);
}

static void a_codec_of_ones_own(void) {
    struct counting counting = {.written = 0};
    unsigned char bytes[ROOM];
    selkie_codec_packed(&counting.packed, IDENTITY);
    struct selkie_codec codec = counting.packed;
    codec.ctx = &counting;
    codec.encode_member = count_and_write;
    codec.shortcuts = NULL;
    CHECK(a_member_is_read_as_it_was_written(&codec, bytes) > 0 && counting.written == 1);
}

int main(void) {
    struct selkie_codec codec;
    selkie_codec_packed(&codec, IDENTITY);
    const struct selkie_format *none = codec.format;
    const uint32_t can = SELKIE_CAN_LEFT | SELKIE_CAN_ACCUSER | SELKIE_CAN_NACK; /* and later versions more */
    CHECK(none == NULL && (codec.can & can) == can);
    try(codec);
    CHECK(selkie_codec_bincode1(&codec, id_fields) == SELKIE_OK && codec.can == 0 && codec.format != NULL);
    try(codec);
    CHECK(selkie_codec_bincode1_fixed(&codec, id_fields) == SELKIE_OK);
    try(codec);
    CHECK(selkie_codec_bincode2(&codec, id_fields) == SELKIE_OK);
    try(codec);
    CHECK(selkie_codec_postcard(&codec, id_fields) == SELKIE_OK);
    try(codec);
    a_codec_of_ones_own();
    CHECK(selkie_message_has_peer(SELKIE_PING_REQ) && !selkie_message_has_peer(SELKIE_PING));
    CHECK(selkie_message_has_number(SELKIE_PING) && !selkie_message_has_number(SELKIE_GOSSIP));
    return 0;
}
