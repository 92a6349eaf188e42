/* Tests of the cluster's name: what it puts before packets, and what it keeps out. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"
#include "text.h"

static unsigned char sent[TEXT_PACKET_MAX];
static size_t sent_size, sent_most;

static void keep_sent(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx;
    (void)identity;
    memcpy(sent, bytes, size);
    sent_size = size;
    sent_most = size > sent_most ? size : sent_most;
}

/* Of a cluster of this name, and what it sends is kept. */
static void restart_in(struct fixture *f, const char *cluster) {
    f->runtime.send_to = keep_sent;
    f->options.cluster = cluster;
    sent_most = 0;
    restart(f);
}

/* Rules: P26.1, P26.2 */
ENGINE_TEST(packets_begin_with_the_name_and_are_as_without_one_behind_it) {
    struct fixture *f = *state;
    static const unsigned char staging[] = {0xff, 0x02, 0xc7, 0xd6, 0x13};
    unsigned char plain[TEXT_PACKET_MAX];
    size_t size = text_to_packet("announce from A1@0 to B1", "B1", plain);
    const char *const none[] = {NULL, ""};
    for (int i = 0; i < 2; i++) {
        restart_in(f, none[i]);
        assert_int_equal(selkie_announce(f->engine, "B1"), SELKIE_OK);
        assert_int_equal(sent_size, size);
        assert_memory_equal(sent, plain, size);
    }
    restart_in(f, "staging");
    assert_int_equal(selkie_announce(f->engine, "B1"), SELKIE_OK);
    assert_int_equal(sent_size, sizeof staging + size);
    assert_memory_equal(sent, staging, sizeof staging);
    assert_memory_equal(sent + sizeof staging, plain, size);
    assert_int_equal(counted(f, announce_sent_bytes), sent_size);
}

/* The packet that says `text`, in a cluster of that name. */
static int hear_in(struct fixture *f, const char *cluster, const char *text) {
    unsigned char packet[SELKIE_CLUSTER_PREFIX + TEXT_PACKET_MAX];
    size_t prefix = selkie_cluster_prefix(cluster, packet);
    return hear_bytes(f, packet, prefix + text_to_packet(text, "A1", packet + prefix));
}

/* Rules: P26.3 */
ENGINE_TEST(packets_of_other_clusters_are_counted_and_change_nothing) {
    struct fixture *f = *state;
    static const char ping[] = "ping 1 from B1@0 (C1@0 alive)";
    static unsigned char too_large[1500];
    f->options.cluster = "staging";
    restart_in_place(f, 4);
    unsigned char *before = remember(f);
    assert_int_equal(hear_in(f, "production", ping), SELKIE_OK);
    assert_int_equal(hear_in(f, NULL, ping), SELKIE_OK);
    assert_int_equal(hear_bytes(f, "\xff", 1), SELKIE_OK);
    assert_int_equal(hear_bytes(f, "", 0), SELKIE_OK);
    assert_int_equal(hear_bytes(f, too_large, sizeof too_large), SELKIE_OK);
    expect_nothing(f);
    expect_unchanged(f, before);
    assert_int_equal(counted(f, packets_of_other_clusters), 5);
    assert_int_equal(counted(f, ping_received), 0);
}

/* Rules: P26.3 */
ENGINE_TEST(packets_of_our_cluster_are_taken) {
    struct fixture *f = *state;
    restart_in(f, "staging");
    assert_int_equal(hear_in(f, "staging", "ping 1 from B1@0 (C1@0 alive)"), SELKIE_OK);
    expect_members(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(hear_in(f, "staging", "announce from B1@0 ()"), SELKIE_E_MALFORMED_PACKET);
    assert_int_equal(counted(f, packets_of_other_clusters), 0);
}

/* Rules: P26.2 */
ENGINE_TEST(no_codec_takes_the_mark_for_a_header) {
    struct fixture *f = *state;
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_END, 0}};
    struct selkie_codec codecs[4];
    assert_int_equal(selkie_codec_bincode1(&codecs[0], fields), SELKIE_OK);
    assert_int_equal(selkie_codec_bincode1_fixed(&codecs[1], fields), SELKIE_OK);
    assert_int_equal(selkie_codec_bincode2(&codecs[2], fields), SELKIE_OK);
    assert_int_equal(selkie_codec_postcard(&codecs[3], fields), SELKIE_OK);
    assert_int_equal(hear_in(f, "staging", "ping 1 from B1@0"), SELKIE_E_VERSION);
    for (int i = 0; i < 4; i++) {
        unsigned char bytes[256] = {SELKIE_CLUSTER_MARK}, identities[3][SELKIE_IDENTITY_MAX];
        struct selkie_header header;
        struct selkie_reader reader = {bytes, sizeof bytes, false};
        SELKIE_INIT(&header);
        assert_int_equal(
            codecs[i].decode_header(&codecs[i], &reader, &header, identities[0], identities[1], identities[2]),
            SELKIE_E_DECODE);
    }
}

/* Rules: P26.4 */
ENGINE_TEST(the_name_takes_its_bytes_within_the_packet) {
    struct fixture *f = *state;
    static char bytes[1400];
    memset(bytes, 'x', sizeof bytes);
    f->with_broadcasts = true;
    f->config.repair = true;
    restart_in(f, NULL);
    size_t limit = selkie_broadcast_limit(f->engine);
    restart_in(f, "staging");
    assert_int_equal(selkie_broadcast_limit(f->engine), limit - SELKIE_CLUSTER_PREFIX);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_add_broadcast(f->engine, bytes, limit - SELKIE_CLUSTER_PREFIX, 0), 1);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(sent_most, f->config.max_packet_size);
}

static uint32_t smallest_packet(struct fixture *f) {
    for (f->config.max_packet_size = 1; selkie_options_validate(&f->options); f->config.max_packet_size++) {
        assert_true(f->config.max_packet_size < 100);
    }
    restart(f);
    f->config.max_packet_size--;
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_E_INVALID_CONFIG);
    return f->config.max_packet_size + 1;
}

/* Rules: P26.4 */
ENGINE_TEST(packets_too_small_for_the_name_and_an_update_are_refused) {
    struct fixture *f = *state;
    uint32_t plain = smallest_packet(f);
    f->options.cluster = "staging";
    assert_int_equal(smallest_packet(f), plain + SELKIE_CLUSTER_PREFIX);
}
