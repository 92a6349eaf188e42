/* Tests of what a custom codec gets when it decodes. */
#include "common/test.h"

#include "data_packets.h"

static struct selkie_codec packed;
static unsigned headers, members;

/* The codec may leave anything in the buffers, and the next call must not find it. */
static void expect_cleared(void *identity) {
    static const unsigned char zeros[TEXT_ID_SIZE];
    assert_memory_equal(identity, zeros, TEXT_ID_SIZE);
    memset(identity, '?', TEXT_ID_SIZE);
}

static int decode_header(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_header *header,
                         void *source, void *destination, void *peer) {
    headers++;
    expect_cleared(source);
    expect_cleared(destination);
    expect_cleared(peer);
    return packed.decode_header(codec, reader, header, source, destination, peer);
}

static int decode_update(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_member *member,
                         void *identity, void *accuser) {
    members++;
    expect_cleared(identity);
    expect_cleared(accuser);
    return packed.decode_member(codec, reader, member, identity, accuser);
}

ENGINE_TEST(a_custom_codec_gets_cleared_identities) {
    struct fixture *f = *state;
    packed = f->codec;
    f->codec.decode_header = decode_header;
    f->codec.decode_member = decode_update;
    with_data(f);
    hear(f, "gossip from B1@0 (C1@0 alive, D1@0 suspect by C1)");
    hear(f, "ping-req 7 for C1 from B1@0 (E1@0 alive)");
    struct fields changes = {.size = 0};
    put(&changes, DATA_CHANGES, 1);
    put_item(&changes, "C1", 1, "one");
    put_item(&changes, "D1", 1, "two");
    assert_int_equal(hear_fields(f, "B1", &changes), SELKIE_OK);
    assert_int_equal(headers, 3);
    assert_true(members >= 5);
}
