/* The node's codec: it meets the contract of a codec, and its wire format is stable. */
#include "node/core/codec.h"
#include "selkie/inet.h"
#include "selkie/sim.h"

#include <string.h>

#include "common/test.h"

static struct selkie_inet identity(const char *text, uint64_t generation) {
    struct selkie_inet inet;
    assert_true(selkie_inet_parse(&inet, text));
    selkie_inet_set_generation(&inet, generation);
    return inet;
}

/* ---- Golden samples, which later versions must read and write exactly ---- */

/* Rules: P31.34 */
TEST(the_header_format_is_stable) {
    static const unsigned char ping_req[] = {
        2, 0x0c, 10,   0,    0, 1, 0x1f, 0x0a, 0x01, 0x8b, 0xcf, 0xe5, 0x68, 0x00, 0x34, 0x12, 10, 0,
        0, 2,    0x1f, 0x0a, 0, 0, 0,    0,    0,    7,    99,   0x20, 0x01, 0x0d, 0xb8, 0,    0,  0,
        0, 0,    0,    0,    0, 0, 0,    0,    1,    0x1f, 0x0a, 0,    0,    0,    0,    0,    8};
    struct selkie_inet source = identity("10.0.0.1:7946", 1700000000000), destination = identity("10.0.0.2:7946", 7),
                       peer = identity("[2001:db8::1]:7946", 8), read[3];
    struct selkie_header header = {.struct_size = sizeof header,
                                   .source = &source,
                                   .destination = &destination,
                                   .peer = &peer,
                                   .source_incarnation = 0x1234,
                                   .message = SELKIE_PING_REQ,
                                   .probe_number = 99,
                                   .flags = SELKIE_NACK_WANTED};
    unsigned char bytes[100];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    assert_true(codec.encode_header(&codec, &writer, &header));
    assert_int_equal(sizeof bytes - writer.left, sizeof ping_req);
    assert_memory_equal(bytes, ping_req, sizeof ping_req);

    struct selkie_reader reader = {ping_req, sizeof ping_req, false};
    struct selkie_header decoded = {.struct_size = sizeof decoded};
    assert_int_equal(codec.decode_header(&codec, &reader, &decoded, &read[0], &read[1], &read[2]), 0);
    assert_int_equal(reader.left, 0);
    assert_memory_equal(&read[0], &source, sizeof source);
    assert_memory_equal(&read[1], &destination, sizeof destination);
    assert_memory_equal(&read[2], &peer, sizeof peer);
    assert_int_equal(decoded.source_incarnation, 0x1234);
    assert_int_equal(decoded.probe_number, 99);
    assert_int_equal(decoded.flags, SELKIE_NACK_WANTED);
}

/* Rules: P31.34 */
TEST(the_member_format_is_stable) {
    static const unsigned char suspect[] = {0x09, 10, 0, 0, 1, 0x1f, 0x0a, 0x01, 0x8b, 0xcf, 0xe5, 0x68, 0x00, 0x34,
                                            0x12, 10, 0, 0, 2, 0x1f, 0x0a, 0,    0,    0,    0,    0,    7};
    struct selkie_inet who = identity("10.0.0.1:7946", 1700000000000), accuser = identity("10.0.0.2:7946", 7), read[2];
    struct selkie_member member = {.struct_size = sizeof member,
                                   .identity = &who,
                                   .accuser = &accuser,
                                   .incarnation = 0x1234,
                                   .state = SELKIE_SUSPECT};
    unsigned char bytes[100];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    assert_true(codec.encode_member(&codec, &writer, &member));
    assert_int_equal(sizeof bytes - writer.left, sizeof suspect);
    assert_memory_equal(bytes, suspect, sizeof suspect);

    struct selkie_reader reader = {suspect, sizeof suspect, false};
    struct selkie_member decoded = {.struct_size = sizeof decoded};
    assert_int_equal(codec.decode_member(&codec, &reader, &decoded, &read[0], &read[1]), 0);
    assert_int_equal(reader.left, 0);
    assert_memory_equal(&read[0], &who, sizeof who);
    assert_memory_equal(&read[1], &accuser, sizeof accuser);
    assert_int_equal(decoded.incarnation, 0x1234);
    assert_int_equal(decoded.state, SELKIE_SUSPECT);
}

/* Extensions of a later version do not keep this version from parsing the rest. */
/* Rules: P31.35 */
TEST(extensions_are_skipped) {
    static const unsigned char member[] = {0x40, 10, 0, 0, 1, 0x1f, 0x0a, 0, 0, 0, 0, 0, 7, 0, 0, 3, 0, 'a', 'b', 'c'};
    static const unsigned char header[] = {8,  0x10, 10, 0, 0, 1, 0x1f, 0x0a, 0, 0, 0, 0, 0, 7, 0,   0,
                                           10, 0,    0,  2, 1, 2, 0,    0,    0, 0, 0, 0, 2, 0, 'x', 'y'};
    struct selkie_codec codec;
    struct selkie_inet read[3];
    struct selkie_member decoded = {.struct_size = sizeof decoded};
    struct selkie_header said = {.struct_size = sizeof said};
    codec_fill(&codec);
    for (size_t size = 0; size <= sizeof member; size++) {
        struct selkie_reader reader = {member, size, false};
        int error = codec.decode_member(&codec, &reader, &decoded, &read[0], &read[1]);
        assert_int_equal(error, size == sizeof member ? 0 : SELKIE_E_DECODE);
    }
    for (size_t size = 0; size <= sizeof header; size++) {
        struct selkie_reader reader = {header, size, false};
        int error = codec.decode_header(&codec, &reader, &said, &read[0], &read[1], &read[2]);
        assert_int_equal(error, size == sizeof header ? 0 : SELKIE_E_DECODE);
    }
}

TEST(an_identity_has_one_encoding) {
    unsigned char mapped[24] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 1, 0x1f, 0x0a};
    struct selkie_inet read, late = identity("10.0.0.1:7946", CODEC_GENERATION_MAX + 1);
    struct selkie_reader reader = {mapped, sizeof mapped, false};
    struct selkie_writer writer = {mapped, sizeof mapped, false};
    assert_false(codec_get_identity(&reader, &read, true));
    assert_false(codec_put_identity(&writer, &late));
}

/* 16 addresses, half of them IPv6, with several generations each. */
static void make_identity(void *ctx, uint32_t number, void *identity) {
    struct selkie_inet *inet = identity;
    (void)ctx;
    assert_true(selkie_inet_parse(inet, number % 2 == 0 ? "10.0.0.1:1" : "[2001:db8::1]:1"));
    inet->ip[15] = (uint8_t)(number % 16);
    selkie_inet_set_generation(inet, 1700000000000 + number / 16);
}

TEST(the_codec_conforms) {
    struct selkie_codec codec;
    char complaint[300] = "";
    codec_fill(&codec);
    struct selkie_sim_conformance what = {
        .struct_size = sizeof what, .type = codec_identity_type(), .codec = &codec, .make_identity = make_identity};
    selkie_sim_conforms(&what, complaint, sizeof complaint);
    assert_string_equal(complaint, "");
}
