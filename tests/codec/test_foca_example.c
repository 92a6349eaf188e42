/* With an identity that a table can describe, examples/foca_codec.h has the same packets as the library's codecs. */
#include "common/test.h"
#include "examples/foca_codec.h"

#include "formats.h"

enum { CAPACITY = 256, ID_ENCODED_MAX = 30 };

struct id {
    uint8_t addr[18], bump[8];
};

static const struct selkie_field id_fields[] = {
    {SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U64, 0}, {SELKIE_FIELD_END, 0}};

static bool put_id(struct output out, const struct id *id) {
    return put_field(out, SELKIE_FIELD_SOCKADDR, id->addr, 0) && put_unsigned(out, id->bump, sizeof id->bump);
}

static bool get_id(struct input in, struct id *id) {
    return get_field(in, SELKIE_FIELD_SOCKADDR, id->addr, 0) && get_unsigned(in, id->bump, sizeof id->bump);
}

/* A header and an update. */
struct packet {
    struct id source, destination, peer, subject;
    struct selkie_header header;
    struct selkie_member member;
};

/* Returns the size, or 0 if the codec refuses the packet. */
static size_t encode(const struct selkie_codec *codec, struct packet *packet, uint8_t bytes[CAPACITY]) {
    struct selkie_writer writer = {.next = bytes, .left = CAPACITY};
    packet->header.source = &packet->source;
    packet->header.destination = &packet->destination;
    packet->header.peer = &packet->peer;
    packet->member.identity = &packet->subject;
    if (!codec->encode_header(codec, &writer, &packet->header) ||
        !codec->encode_member(codec, &writer, &packet->member)) {
        return 0;
    }
    return CAPACITY - writer.left;
}

static int decode(const struct selkie_codec *codec, const uint8_t *bytes, size_t size, struct packet *packet) {
    struct selkie_reader reader = {.next = bytes, .left = size};
    struct id accuser;
    memset(packet, 0, sizeof *packet);
    const int error =
        codec->decode_header(codec, &reader, &packet->header, &packet->source, &packet->destination, &packet->peer);
    if (error != SELKIE_OK) {
        return error;
    }
    return codec->decode_member(codec, &reader, &packet->member, &packet->subject, &accuser);
}

static void compare_message(const struct selkie_codec *example, const struct selkie_codec *library, uint8_t message) {
    struct packet packet = {
        .source = {{[10] = 0xff, 0xff, 10, 0, 0, 1, 31, 10}, {[7] = 1}},
        .destination = {{0xfd, [15] = 2, 0xff, 0xff}, {0xff, 1, 2, 3, 4, 5, 6, 7}}, /* the longest encoding */
        .peer = {{[10] = 0xff, 0xff, 10, 0, 0, 3, 0, 80}, {[4] = 0x65}},
        .subject = {{0xfd, [15] = 4, 1, 0}, {[6] = 1}},
        .header = {.message = message, .source_incarnation = (uint16_t)(message * 100), .probe_number = 255},
        .member = {.incarnation = (uint16_t)(UINT16_MAX >> message), .state = (uint8_t)(message % (SELKIE_DOWN + 1))},
    };
    uint8_t expected[CAPACITY], bytes[CAPACITY];
    const size_t size = encode(library, &packet, expected);
    assert_int_equal(encode(example, &packet, bytes), size);
    if (message > SELKIE_TURN_UNDEAD) { /* foca does not know it */
        assert_int_equal(size, 0);
        return;
    }
    assert_memory_equal(bytes, expected, size);

    struct packet decoded;
    assert_int_equal(decode(library, bytes, size, &packet), SELKIE_OK);
    assert_int_equal(decode(example, bytes, size, &decoded), SELKIE_OK);
    assert_memory_equal(&decoded, &packet, sizeof packet);
    for (size_t cut = 0; cut < size; cut++) {
        assert_int_equal(decode(example, bytes, cut, &decoded), SELKIE_E_DECODE);
    }
}

TEST(each_message_has_the_same_bytes_and_is_refused_if_it_is_cut) {
    static const enum foca_format formats[FORMATS] = {FOCA_BINCODE1, FOCA_BINCODE1_FIXED, FOCA_BINCODE2, FOCA_POSTCARD};
    for (int format = 0; format < FORMATS; format++) {
        struct foca_codec foca;
        struct selkie_codec library;
        assert_int_equal(foca_codec_init(&foca, formats[format], sizeof(struct id), ID_ENCODED_MAX), SELKIE_OK);
        assert_int_equal(format_codec(format, &library, id_fields), SELKIE_OK);
        assert_true(foca.codec.header_max >= library.header_max);
        assert_true(foca.codec.member_max >= library.member_max);
        for (int message = 0; message < SELKIE_MESSAGE_COUNT; message++) {
            compare_message(&foca.codec, &library, (uint8_t)message);
        }
    }
}
