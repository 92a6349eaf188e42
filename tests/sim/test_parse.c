/* Reading packets: whole ones, and ones that are cut off or damaged. */
#include "sim/parse.h"

#include <string.h>

#include "common/test.h"

enum { UPDATES = 2, ROOM = 200 };

struct example {
    unsigned char bytes[ROOM];
    size_t header, updates, size; /* where each part ends */
};

/* A Gossip with two updates and a broadcast of three bytes. */
static struct example make_example(const selkie_sim *sim) {
    struct example example = {.size = 0};
    struct selkie_writer writer = {.next = example.bytes, .left = ROOM};
    struct selkie_codec codec = {.struct_size = sizeof codec};
    struct selkie_header header = {.struct_size = sizeof header,
                                   .source = selkie_sim_identity(sim, 0),
                                   .destination = selkie_sim_identity(sim, 1),
                                   .message = SELKIE_GOSSIP};
    selkie_codec_packed(&codec, 8);
    assert_true(codec.encode_header(&codec, &writer, &header));
    example.header = ROOM - writer.left;
    assert_true(selkie_put_u8(&writer, 0) && selkie_put_u8(&writer, UPDATES));
    for (uint32_t i = 0; i < UPDATES; i++) {
        struct selkie_member member = {.struct_size = sizeof member,
                                       .identity = selkie_sim_identity(sim, i),
                                       .incarnation = (uint16_t)(i + 5),
                                       .state = SELKIE_SUSPECT};
        assert_true(codec.encode_member(&codec, &writer, &member));
    }
    example.updates = ROOM - writer.left;
    assert_true(selkie_put(&writer, "\0\3abc", 5));
    example.size = ROOM - writer.left;
    return example;
}

static selkie_sim *make_sim(void) {
    return selkie_sim_new(SELKIE_SIM_OPTIONS(.members = UPDATES));
}

TEST(a_packet_is_read_to_its_end) {
    selkie_sim *sim = make_sim();
    struct example example = make_example(sim);
    struct parsed_packet packet = {0};
    assert_true(parse_packet(&packet, sim, example.bytes, example.size));
    assert_true(packet.complete);
    assert_int_equal(packet.header.message, SELKIE_GOSSIP);
    assert_int_equal(packet.update_count, UPDATES);
    for (uint32_t i = 0; i < UPDATES; i++) {
        assert_memory_equal(packet.updates[i].identity, selkie_sim_identity(sim, i), 8);
        assert_int_equal(packet.updates[i].incarnation, i + 5);
    }
    assert_int_equal(packet.broadcast_count, 1);
    assert_int_equal(packet.broadcast_bytes, 3);
    parse_free(&packet);
    selkie_sim_free(sim);
}

TEST(a_packet_that_is_cut_off_is_only_complete_between_its_parts) {
    selkie_sim *sim = make_sim();
    struct example example = make_example(sim);
    struct parsed_packet packet = {0};
    for (size_t size = 0; size < example.size; size++) {
        bool readable = parse_packet(&packet, sim, example.bytes, size);
        assert_int_equal(packet.header.message == SELKIE_GOSSIP, size >= example.header);
        assert_int_equal(readable, size == example.header || size >= example.header + 2);
        assert_int_equal(packet.complete, size == example.header || size == example.updates);
    }
    parse_free(&packet);
    selkie_sim_free(sim);
}

TEST(a_packet_with_a_stray_byte_is_not_complete) {
    selkie_sim *sim = make_sim();
    struct example example = make_example(sim);
    struct parsed_packet packet = {0};
    assert_true(parse_packet(&packet, sim, example.bytes, example.size + 1));
    assert_false(packet.complete);
    assert_int_equal(packet.broadcast_count, 1);
    parse_free(&packet);
    selkie_sim_free(sim);
}

TEST(a_count_takes_no_more_memory_than_its_packet_could_fill) {
    selkie_sim *sim = make_sim();
    struct example example = make_example(sim);
    struct parsed_packet packet = {0};
    memset(example.bytes + example.header, 0xff, 2);
    assert_true(parse_packet(&packet, sim, example.bytes, example.updates));
    assert_false(packet.complete);
    assert_int_equal(packet.update_count, UPDATES);
    assert_int_equal(packet.room, UPDATES);
    parse_free(&packet);
    selkie_sim_free(sim);
}
