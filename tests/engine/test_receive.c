/* Tests of receiving: what is refused, in which order it is looked at, and what a packet that is taken does, step by
 * step. */
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

#include "data_packets.h"
#include "fixture.h"
#include "seed.h"
#include "text.h"

static struct seed seed;

/* ---- what is refused leaves no trace ---- */

/* The engine reads a copy that ends with its allocation, so that a sanitizer sees a read past the end. */
static void expect_refused(struct fixture *f, const void *bytes, size_t size, int error) {
    unsigned char *before = remember(f);
    unsigned char *memory = malloc(1 + size); /* malloc(0) may have a byte that can be read */
    assert_non_null(memory);
    memcpy(memory + 1, bytes, size);
    assert_int_equal(selkie_handle_data(f->engine, memory + 1, size), error);
    free(memory);
    expect_unchanged(f, before);
    expect_nothing(f);
}

static void expect_text_refused(struct fixture *f, const char *text, int error) {
    unsigned char bytes[TEXT_PACKET_MAX];
    expect_refused(f, bytes, text_to_packet(text, "A1", bytes), error);
}

/* Rules: P11.1, P23.2 */
ENGINE_TEST(a_packet_of_the_largest_size_is_taken_and_one_byte_more_is_not) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    size_t header = text_to_packet("broadcast from B1@0", "A1", bytes), size = 1600 - header - 2;
    f->with_broadcasts = true;
    f->config.max_packet_size = 1600;
    restart_in_place(f, 8);
    memset(bytes + header, '?', sizeof bytes - header);
    bytes[header] = (unsigned char)(size >> 8);
    bytes[header + 1] = (unsigned char)size;
    expect_refused(f, bytes, 1601, SELKIE_E_DATA_TOO_BIG);
    assert_int_equal(hear_bytes(f, bytes, 1600), SELKIE_OK);
    assert_int_equal(selkie_active_count(f->engine), 1);
}

/* Others may be configured otherwise, as the presets are. */
/* Rules: P11.1 */
ENGINE_TEST(size_is_looked_at_before_anything_else_and_1400_bytes_are_always_taken) {
    struct fixture *f = *state;
    unsigned char bytes[2000] = {0};
    f->config.max_packet_size = 200;
    restart_in_place(f, 8);
    expect_refused(f, bytes, 1400, SELKIE_E_VERSION);
    expect_refused(f, bytes, 1401, SELKIE_E_DATA_TOO_BIG);
}

/* Rules: P26.3 */
ENGINE_TEST(a_cluster_prefix_that_is_cut_anywhere_is_that_of_another_cluster) {
    struct fixture *f = *state;
    unsigned char prefix[SELKIE_CLUSTER_PREFIX];
    f->options.cluster = "staging";
    restart_in_place(f, 8);
    size_t size = selkie_cluster_prefix("staging", prefix);
    for (size_t cut = 0; cut < size; cut++) {
        expect_refused(f, prefix, cut, SELKIE_OK);
    }
    assert_int_equal(counted(f, packets_of_other_clusters), size);
}

/* Rules: P11.2, P23.2 */
ENGINE_TEST(a_header_that_is_cut_anywhere_does_not_decode) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    restart_in_place(f, 8);
    size_t size = text_to_packet("ping-req 7 for C1 from B1@0", "A1", bytes);
    for (size_t cut = 0; cut < size; cut++) {
        expect_refused(f, bytes, cut, SELKIE_E_DECODE);
    }
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
    assert_int_equal(selkie_active_count(f->engine), 1);
}

/* Rules: P11.2, P23.2 */
ENGINE_TEST(an_unknown_version_is_not_reported_as_damaged) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    restart_in_place(f, 8);
    size_t size = text_to_packet("gossip from B1@0", "A1", bytes);
    bytes[0]++;
    expect_refused(f, bytes, size, SELKIE_E_VERSION);
}

/* Rules: P11.3, P23.2 */
ENGINE_TEST(a_packet_from_our_own_address_is_refused) {
    struct fixture *f = *state;
    restart_in_place(f, 8);
    expect_text_refused(f, "gossip from A1@0", SELKIE_E_DATA_FROM_OURSELVES);
    expect_text_refused(f, "gossip from A2@0", SELKIE_E_DATA_FROM_OURSELVES);
    expect_text_refused(f, "announce from A0@0", SELKIE_E_DATA_FROM_OURSELVES);
    expect_text_refused(f, "gossip from A1@0 to C1", SELKIE_E_DATA_FROM_OURSELVES);
}

/* Rules: P11.4, P23.2 */
ENGINE_TEST(one_byte_after_a_header_is_malformed_and_two_are_a_count) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    restart_in_place(f, 8);
    size_t size = text_to_packet("gossip from B1@0 ()", "A1", bytes);
    expect_refused(f, bytes, size - 1, SELKIE_E_MALFORMED_PACKET);
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
    size = text_to_packet("broadcast from B1@0 \"x\"", "A1", bytes);
    forget(f);
    expect_refused(f, bytes, HEADER + 1, SELKIE_E_MALFORMED_PACKET);
}

/* Rules: P11.4, P23.2 */
ENGINE_TEST(an_announce_with_anything_behind_it_is_malformed) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX] = {0};
    restart_in_place(f, 8);
    size_t size = text_to_packet("announce from B1@0", "A1", bytes);
    for (size_t more = 1; more < 20; more++) {
        expect_refused(f, bytes, size + more, SELKIE_E_MALFORMED_PACKET);
    }
    expect_text_refused(f, "announce from B1@0 to C1 ()", SELKIE_E_MALFORMED_PACKET);
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
}

/* Rules: P11.5 */
ENGINE_TEST(a_packet_for_another_member_is_dropped_silently) {
    struct fixture *f = *state;
    restart_in_place(f, 8);
    expect_text_refused(f, "ping 1 from B1@0 to C1 (D1@0 alive)", SELKIE_OK);
    expect_text_refused(f, "ping 1 from B1@0 to A2 (D1@0 alive)", SELKIE_OK);
    expect_text_refused(f, "announce from B1@0 to C1", SELKIE_OK);
}

/* Rules: P11.5 */
ENGINE_TEST(an_announce_finds_us_by_our_address_alone) {
    struct fixture *f = *state;
    hear(f, "announce from B1@0 to A7");
    expect(f, "member-up B1@0 alive", "timer probe in 1500 ms", "active", "> feed from A1@0 to B1 ()");
}

/* Rules: P11.6, P23.2 */
ENGINE_TEST(updates_that_are_cut_anywhere_take_the_whole_packet_with_them) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    restart_in_place(f, 8);
    size_t size = text_to_packet("turn-undead from B1@3 (C1@0 alive, A1@0 down)", "A1", bytes);
    for (size_t cut = HEADER + 2; cut < size; cut++) {
        expect_refused(f, bytes, cut, SELKIE_E_DECODE);
    }
    bytes[HEADER + 1] = 3; /* one more than there are */
    expect_refused(f, bytes, size, SELKIE_E_DECODE);
}

/* The engine decodes updates in groups, which are limited both in their number and in the bytes of their identities.
 * Rules: P11.6 */
ENGINE_TEST(updates_of_several_groups_are_all_applied) {
    struct fixture *f = *state;
    static const char updates[] = "C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive, H1@0 alive, "
                                  "I1@0 alive, J1@0 alive, K1@0 alive, L1@0 alive";
    char packet[TEXT_MAX] = "", members[TEXT_MAX] = "";
    assert_true(MEMBERS_BATCH < 10);
    text_add(packet, "gossip from B1@0 (%s)", updates);
    text_add(members, "B1@0 alive, %s", updates);
    assert_int_equal(hear(f, packet), SELKIE_OK);
    expect_members(f, members);
}

/* Rules: P11.6 */
ENGINE_TEST(updates_with_the_longest_identities_are_decoded_within_bounds) {
    struct fixture *f = *state;
    static const unsigned char us[SELKIE_IDENTITY_MAX] = "A1", sender[SELKIE_IDENTITY_MAX] = "B1";
    const struct selkie_header header = {
        .struct_size = sizeof header, .message = SELKIE_GOSSIP, .source = sender, .destination = us};
    const struct selkie_member update = {.struct_size = sizeof update, .identity = sender};
    unsigned char bytes[TEXT_PACKET_MAX];
    struct selkie_writer writer = {bytes, sizeof bytes, false};
    f->type.size = SELKIE_IDENTITY_MAX;
    f->options.identity = us;
    selkie_codec_packed(&f->codec, SELKIE_IDENTITY_MAX);
    restart_in_place(f, 8);
    assert_true(f->codec.encode_header(&f->codec, &writer, &header));
    assert_true(selkie_put(&writer, "\0\4", COUNT)); /* one more than there are, so the packet has no effect */
    for (unsigned i = 0; i < 3; i++) {
        assert_true(f->codec.encode_member(&f->codec, &writer, &update));
    }
    expect_refused(f, bytes, sizeof bytes - writer.left, SELKIE_E_DECODE);
}

/* Rules: P11.6, P23.2 */
ENGINE_TEST(an_update_that_does_not_decode_makes_the_whole_packet_invalid) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    restart_in_place(f, 8);
    size_t size = text_to_packet("gossip from B1@0 (C1@0 alive, D1@0 alive)", "A1", bytes);
    bytes[size - 1] = 0x03; /* no such state */
    expect_refused(f, bytes, size, SELKIE_E_DECODE);
    bytes[size - 1] = 0x10; /* of a later version */
    expect_refused(f, bytes, size, SELKIE_E_VERSION);
    bytes[size - 1] = 0x00;
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
    assert_int_equal(selkie_active_count(f->engine), 3);
}

static int decoded_error;
static uint8_t decoded_message, decoded_state;
static bool decoded_too_far;

static int decode_any_header(const struct selkie_codec *codec, struct selkie_reader *reader,
                             struct selkie_header *header, void *source, void *destination, void *peer) {
    struct selkie_header cleared;
    struct selkie_codec packed;
    SELKIE_INIT(&cleared);
    selkie_codec_packed(&packed, codec->identity_size);
    assert_memory_equal(header, &cleared, sizeof cleared);
    int error = packed.decode_header(&packed, reader, header, source, destination, peer);
    header->message = decoded_message;
    reader->failed |= decoded_too_far;
    return error ? error : decoded_error;
}

/* Rules: P11.2 */
ENGINE_TEST(a_codec_that_decodes_nonsense_is_not_believed) {
    struct fixture *f = *state;
    f->codec.decode_header = decode_any_header;
    restart_in_place(f, 8);
    decoded_message = SELKIE_MESSAGE_COUNT;
    expect_text_refused(f, "gossip from B1@0", SELKIE_E_DECODE);
    decoded_message = SELKIE_GOSSIP;
    decoded_error = SELKIE_E_FULL; /* no error that a codec may give */
    expect_text_refused(f, "gossip from B1@0", SELKIE_E_DECODE);
    decoded_error = 0;
    decoded_too_far = true;
    expect_text_refused(f, "gossip from B1@0", SELKIE_E_DECODE);
    decoded_too_far = false;
    assert_int_equal(hear(f, "gossip from B1@0"), SELKIE_OK);
}

static int decode_any_member(const struct selkie_codec *codec, struct selkie_reader *reader,
                             struct selkie_member *member, void *identity, void *accuser) {
    struct selkie_member cleared;
    struct selkie_codec packed;
    SELKIE_INIT(&cleared);
    cleared.slot = SELKIE_NO_SLOT;
    selkie_codec_packed(&packed, codec->identity_size);
    assert_memory_equal(member, &cleared, sizeof cleared);
    int error = packed.decode_member(&packed, reader, member, identity, accuser);
    member->state = decoded_state;
    reader->failed |= decoded_too_far;
    return error ? error : decoded_error;
}

/* Rules: P11.6 */
ENGINE_TEST(nor_is_one_that_decodes_members_of_no_state) {
    struct fixture *f = *state;
    f->codec.decode_member = decode_any_member;
    restart_in_place(f, 8);
    decoded_state = SELKIE_DOWN + 1;
    expect_text_refused(f, "gossip from B1@0 (C1@0 alive)", SELKIE_E_DECODE);
    decoded_state = SELKIE_DOWN;
    decoded_error = -1000;
    expect_text_refused(f, "gossip from B1@0 (C1@0 alive)", SELKIE_E_DECODE);
    decoded_error = 0;
    decoded_too_far = true;
    expect_text_refused(f, "gossip from B1@0 (C1@0 alive)", SELKIE_E_DECODE);
    decoded_too_far = false;
    assert_int_equal(hear(f, "gossip from B1@0 (C1@0 alive)"), SELKIE_OK);
    expect_members(f, "B1@0 alive, C1@0 down");
}

/* Rules: P11.7 */
ENGINE_TEST(any_message_may_come_as_a_header_alone) {
    struct fixture *f = *state;
    static const char *const messages[] = {"ping 1",
                                           "ack 1",
                                           "ping-req 1 for C1",
                                           "indirect-ping 1 for C1",
                                           "indirect-ack 1 for C1",
                                           "forwarded-ack 1 for C1",
                                           "announce",
                                           "feed",
                                           "gossip",
                                           "broadcast"};
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++) {
        char text[TEXT_MAX] = "";
        text_add(text, "%s from B1@0", messages[i]);
        restart(f);
        assert_int_equal(hear(f, text), SELKIE_OK);
        assert_int_equal(count_lines(f, "member-up B1@0 alive"), 1);
    }
}

/* Rules: P11.6, P11.7, P3.3 */
ENGINE_TEST(a_broadcast_packet_has_no_count_and_all_others_do) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "broadcast from B1@0 \"hi\"");
    expect(f, "heard \"hi\" from B1");
    hear(f, "gossip from B1@0 () \"ho\"");
    expect(f, "heard \"ho\" from B1");
}

/* ---- what a packet does ---- */

/* Rules: P11.8, P20.5, P20.6, P24.2 */
ENGINE_TEST(a_packet_that_is_for_us_is_notified_first_if_asked_for) {
    struct fixture *f = *state;
    hear(f, "gossip from B1@0");
    expect(f, "member-up B1@0 alive", "timer probe in 1500 ms", "active");
    f->config.observe = SELKIE_OBSERVE_DATA_RECEIVED;
    restart(f);
    hear(f, "gossip from B1@0");
    expect(f, "data-received gossip from B1 to A1", "member-up B1@0 alive", "timer probe in 1500 ms", "active");
    hear(f, "gossip from B1@0 to C1");
    hear(f, "gossip from A2@0");
    hear(f, "gossip from B1@0 to A2");
    expect(f, "= DATA_FROM_OURSELVES");
    know(f, "B1@0 down");
    hear(f, "gossip from B1@0");
    expect(f, "data-received gossip from B1 to A1");
}

/* Rules: P11.9 */
ENGINE_TEST(the_source_of_a_packet_is_alive_at_its_incarnation_and_that_is_spread) {
    struct fixture *f = *state;
    know(f, "B1@4 suspect");
    hear(f, "gossip from B1@4");
    expect_members(f, "B1@4 suspect");
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
    hear(f, "gossip from B1@5");
    expect_members(f, "B1@5 alive");
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    hear(f, "ping 1 from B1@5");
    expect(f, "> ack 1 from A1@0 to B1 (B1@5 alive)");
}

/* Rules: P11.10, P5.4, P20.6 */
ENGINE_TEST(updates_from_a_down_member_are_ignored) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 down");
    assert_int_equal(hear(f, "ping 1 from B1@9 (C1@0 alive, A1@0 suspect) \"!\""), SELKIE_OK);
    expect_nothing(f);
    expect_members(f, "B1@0 down");
}

/* Rules: P11.10, P9.1, P2.5 */
ENGINE_TEST(updates_from_a_replaced_identity_are_ignored_and_it_is_told_so) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B2@0 alive");
    assert_int_equal(hear(f, "ping 1 from B1@9 (C1@0 alive)"), SELKIE_OK);
    expect(f, "> gossip from A1@0 to B1 (B2@0 alive)", "> turn-undead from A1@0 to B1");
    expect_members(f, "B2@0 alive");
}

/* Rules: P11.11, P11.12, P24.2, P14.5 */
ENGINE_TEST(effects_come_in_the_order_of_the_packet) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->config.observe = SELKIE_OBSERVE_DATA_RECEIVED;
    f->config.num_indirect_probes = 1;
    restart(f);
    hear(f, "ping 9 from B1@0 (C1@0 down, A1@0 suspect, B2@1 alive, D1@0 down) \"x\" \"?\" \"yy\"");
    expect(f, "data-received ping from B1 to A1", "member-up B1@0 alive", "timer remove in 86400000 ms",
           "> gossip from A1@1 to B1 (B1@0 alive, C1@0 down)", "rename B1 to B2", "timer remove in 86400000 ms",
           "timer probe in 1500 ms", "active", "heard \"x\" from B1", "heard \"?\" from B1", "heard \"yy\" from B1",
           "> ack 9 from A1@1 to B1 (B2@1 alive, D1@0 down, C1@0 down) \"yy\" \"x\"");
}

/* Rules: P11.12, P5.9 */
ENGINE_TEST(broadcasts_are_received_in_every_connection_state) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "gossip from B1@0 () \"x\"");
    expect(f, "heard \"x\" from B1");
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 1);
}

/* Rules: P11.13, P4.2 */
ENGINE_TEST(a_defunct_engine_answers_nothing) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "ping 1 from B1@0");
    hear(f, "ping-req 1 for C1 from B1@0");
    hear(f, "ping-req 1 for A1 from B1@0");
    hear(f, "indirect-ping 1 for C1 from B1@0");
    hear(f, "indirect-ack 1 for C1 from B1@0");
    hear(f, "announce from B1@0");
    hear(f, "turn-undead from B1@0");
    expect_nothing(f);
}

/* Rules: P11.14, P14.6, P24.2 */
ENGINE_TEST(a_packet_with_a_refused_broadcast_is_still_answered) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping 1 from B1@0 () \"x\" \"!\" \"y\""), SELKIE_E_CUSTOM_BROADCAST);
    expect(f, "heard \"x\" from B1", "heard \"!\" from B1", "> ack 1 from A1@0 to B1 () \"x\"", "= CUSTOM_BROADCAST");
}

/* Rules: P11.15 */
ENGINE_TEST(the_rest_of_a_packet_after_a_rejoin_is_for_the_new_identity) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    hear(f, "ping 4 from B1@0 (A1@0 down, A2@5 suspect, A1@0 suspect)");
    expect(f, "> gossip from A2@0 to B1 (A1@0 down)", "rejoin A1 to A2", "> gossip from A2@6 to B1 (A1@0 down)",
           "timer remove in 86400000 ms", "timer probe in 1500 ms", "active", "> ack 4 from A2@6 to B1 (A1@0 down)");
    hear(f, "ping 5 from B1@0 to A1");
    expect_nothing(f);
}

/* Rules: P11.15, P4.5 */
ENGINE_TEST(a_third_party_is_compared_with_the_identity_that_we_have_by_then) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping-req 4 for A2 from B1@0 (A1@0 down)"), SELKIE_E_INDIRECT_FOR_OURSELVES);
    forget(f);
    assert_int_equal(hear(f, "ping-req 4 for A2 from B1@0 (A2@0 down)"), SELKIE_OK);
    assert_int_equal(count_lines(f, "> indirect-ping 4 for B1 from A3@0 to A2"), 1);
}

/* ---- messages ---- */

/* Rules: P4.2, P3.1 */
ENGINE_TEST(a_ping_is_answered_with_its_number) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive");
    hear(f, "ping 0 from B1@0");
    hear(f, "ping 255 from C1@0");
    expect(f, "> ack 0 from A1@0 to B1 ()", "> ack 255 from A1@0 to C1 ()");
}

/* Rules: P4.3, P4.4 */
ENGINE_TEST(indirect_messages_are_passed_on_to_members_that_we_do_not_know) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, D1@0 down");
    hear(f, "ping-req 3 for C1 from B1@0");
    hear(f, "ping-req 4 for D1 from B1@0");
    hear(f, "indirect-ping 5 for C1 from B1@0");
    hear(f, "indirect-ack 6 for C1 from B1@0");
    hear(f, "indirect-ack 7 for D1 from B1@0");
    expect(f, "> indirect-ping 3 for B1 from A1@0 to C1 ()", "> indirect-ping 4 for B1 from A1@0 to D1 ()",
           "> indirect-ack 5 for C1 from A1@0 to B1 ()", "> forwarded-ack 6 for B1 from A1@0 to C1 ()",
           "> forwarded-ack 7 for B1 from A1@0 to D1 ()");
    expect_members(f, "B1@0 alive, D1@0 down");
}

/* Rules: P4.5, P23.6 */
ENGINE_TEST(an_indirect_probe_of_ourselves_is_not_relayed) {
    struct fixture *f = *state;
    static const char *const messages[] = {"ping-req", "indirect-ping", "indirect-ack", "forwarded-ack"};
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++) {
        char text[TEXT_MAX] = "";
        text_add(text, "%s 1 for A1 from B1@0 (C1@%zu suspect) \"!\"", messages[i], i);
        assert_int_equal(hear(f, text), SELKIE_E_INDIRECT_FOR_OURSELVES);
        assert_int_equal(count_lines(f, ">"), 0);
        forget(f);
        assert_int_equal(selkie_member_count(f->engine), 2);
    }
}

/* Rules: P4.5 */
ENGINE_TEST(another_identity_of_our_address_is_a_third_party_like_any_other) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping-req 1 for A2 from B1@0"), SELKIE_OK);
    expect(f, "> indirect-ping 1 for B1 from A1@0 to A2 ()");
}

/* Rules: P4.2, P4.6 */
ENGINE_TEST(a_feed_has_the_active_members_but_the_receiver) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 down, D1@7 suspect");
    hear(f, "announce from B1@0");
    expect(f, "> feed from A1@0 to B1 (D1@7 suspect)");
}

/* Rules: P4.2 */
ENGINE_TEST(messages_that_only_carry_updates_are_not_answered) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "ack 1 from B1@0");
    hear(f, "forwarded-ack 1 for C1 from B1@0");
    hear(f, "feed from B1@0 (C1@0 alive)");
    hear(f, "gossip from B1@0 (D1@0 alive)");
    hear(f, "broadcast from B1@0 \"x\"");
    expect(f, "member-up C1@0 alive", "member-up D1@0 alive", "heard \"x\" from B1");
    f->type.renew = never_renew;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "defunct");
}

/* ---- broadcasts at a packet's end ---- */

/* Rules: P14.6, P23.5 */
ENGINE_TEST(a_tail_that_is_cut_anywhere_is_malformed_from_there_on) {
    struct fixture *f = *state;
    unsigned char bytes[TEXT_PACKET_MAX];
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    size_t whole = text_to_packet("gossip from B1@0 () \"abc\"", "A1", bytes);
    size_t size = text_to_packet("gossip from B1@0 () \"abc\" \"xyz\"", "A1", bytes);
    for (size_t cut = whole + 1; cut < size; cut++) {
        assert_int_equal(hear_bytes(f, bytes, cut), SELKIE_E_MALFORMED_PACKET);
        expect(f, "heard \"abc\" from B1", "= MALFORMED_PACKET");
    }
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
    expect(f, "heard \"abc\" from B1", "heard \"xyz\" from B1");
}

/* Rules: P14.6 */
ENGINE_TEST(a_broadcast_of_no_bytes_is_malformed) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping 2 from B1@0 () \"x\" \"\" \"y\""), SELKIE_E_MALFORMED_PACKET);
    expect(f, "heard \"x\" from B1", "> ack 2 from A1@0 to B1 () \"x\"", "= MALFORMED_PACKET");
}

/* Rules: P14.7 */
ENGINE_TEST(an_engine_without_a_handler_refuses_every_broadcast) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "ping 1 from B1@0 () \"x\""), SELKIE_E_CUSTOM_BROADCAST);
    expect(f, "> ack 1 from A1@0 to B1 ()", "= CUSTOM_BROADCAST");
    assert_int_equal(broadcast(f, "x"), SELKIE_E_CUSTOM_BROADCAST);
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 0);
}

/* ---- the limits of member data ---- */

/* Rules: P18.6 */
ENGINE_TEST(an_item_or_a_filter_above_its_limit_is_malformed) {
    struct fixture *f = *state;
    char data[SELKIE_DATA_MAX + 2] = "";
    struct fields request = {.bytes = {DATA_REQUEST}, .size = ASK + REPAIR_FILTER_MAX};
    with_data(f);
    know(f, "B1@0 alive");
    memset(data, 'x', SELKIE_DATA_MAX);
    assert_int_equal(receive_changed_data(f, "B1", 1, data), SELKIE_OK);
    assert_int_equal(hear_fields(f, "B1", &request), SELKIE_OK);
    data[SELKIE_DATA_MAX] = 'x';
    request.size++;
    assert_int_equal(receive_changed_data(f, "B1", 2, data), SELKIE_E_MALFORMED_PACKET);
    assert_int_equal(hear_fields(f, "B1", &request), SELKIE_E_MALFORMED_PACKET);
}

/* A large packet can hold more outdated items than the list of corrections.
 * Rules: P18.15 */
ENGINE_TEST(a_packet_draws_at_most_16_corrections) {
    struct fixture *f = *state;
    struct fields changes = {.bytes = {DATA_CHANGES}, .size = 1};
    char size_of_reply[TEXT_MAX] = "";
    f->config.max_packet_size = 1600;
    with_data(f);
    know(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(receive_changed_data(f, "C1", 2, "x"), SELKIE_OK);
    forget(f);
    for (unsigned i = 0; i <= DATA_SENT_MAX; i++) {
        put_item(&changes, "C1", 1, "");
    }
    assert_int_equal(hear_fields(f, "B1", &changes), SELKIE_OK);
    text_add(size_of_reply, "and %d bytes", 1 + 16 * (ITEM + 1));
    assert_int_equal(count_lines_with(f, size_of_reply), 1);
}

/* ---- anything at all ---- */

static size_t some_packet(unsigned char bytes[TEXT_PACKET_MAX]) {
    static const char *const texts[] = {"ping 1 from B1@0 (C1@0 alive, D1@1 suspect) \"hi\"",
                                        "ack 1 from C1@0 (B1@2 down)",
                                        "ping-req 1 for A1 from B1@0 (A1@0 suspect)",
                                        "feed from D1@0 (E1@0 alive, F1@0 alive, A2@0 alive)",
                                        "turn-undead from B1@0 (C2@0 alive)",
                                        "broadcast from C1@0 \"abc\" \"de\"",
                                        "gossip from D1@4 (B1@0 down left, E1@0 suspect) \"x\"",
                                        "forwarded-ack 3 for B1 from C1@9 ()"};
    size_t size = text_to_packet(texts[seed_below(&seed, sizeof texts / sizeof *texts)], "A1", bytes);
    for (uint32_t flips = seed_below(&seed, 4); flips > 0; flips--) {
        bytes[seed_below(&seed, (uint32_t)size)] = (unsigned char)seed_next(&seed);
    }
    return seed_below(&seed, 4) == 0 ? seed_below(&seed, (uint32_t)size + 8) : size;
}

/* Rules: P11.16 */
ENGINE_TEST(damaged_packets_do_no_harm) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    f->type.renew = never_renew;
    restart_in_place(f, 16);
    for (int i = 0; i < 20000; i++) {
        unsigned char bytes[TEXT_PACKET_MAX] = {0};
        int error = selkie_handle_data(f->engine, bytes, some_packet(bytes));
        assert_true(error == SELKIE_OK || selkie_error_class(error) == SELKIE_CLASS_PEER);
        assert_true(selkie_member_count(f->engine) <= 16);
        assert_true(selkie_broadcasts_backlog(f->engine) <= 8);
        forget(f);
        f->timer_count = 0;
        if (selkie_connection(f->engine) == SELKIE_UNDEAD) {
            assert_int_equal(selkie_reuse_down_identity(f->engine), SELKIE_OK);
        }
    }
}

/* Rules: P11.16 */
ENGINE_TEST(updates_of_known_addresses_take_no_memory) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    size_t after_warm_up = 0;
    for (int i = 0; i < 6000; i++) {
        char text[TEXT_MAX] = "";
        char address = (char)('B' + seed_below(&seed, 20)), other = (char)('B' + seed_below(&seed, 20));
        text_add(text, "gossip from %c1@%u (%c%u@%u suspect) \"%c\"", address, seed_below(&seed, 9), other,
                 1 + seed_below(&seed, 3), seed_below(&seed, 9), (char)('a' + seed_below(&seed, 9)));
        (void)hear(f, text);
        forget(f);
        f->timer_count = 0;
        after_warm_up = i == 3000 ? f->bytes_out : after_warm_up;
    }
    assert_int_equal(f->bytes_out, after_warm_up);
}

int main(int argc, char **argv) {
    seed = seed_take(argc, argv);
    return tests_run(NULL, NULL);
}
