/* What a cluster sends, and how much: nothing without need, nothing twice, nothing for ever. */
#include "scenario.h"

/* Rules: P6.6, P15.1, P15.2, P15.4, P13.3, P13.11 */
TEST(a_quiet_cluster_sends_probes_and_little_else) {
    struct watch watch;
    struct selkie_config config = lan(10);
    selkie_sim *sim = watch_lan(&watch, 10);
    selkie_sim_run(sim, SELKIE_S(60));
    struct selkie_sim_counters before, after;
    selkie_sim_get_counters(sim, &before);
    selkie_sim_run(sim, SELKIE_S(300));
    selkie_sim_get_counters(sim, &after);
    check(sim, after.sent[SELKIE_PING] - before.sent[SELKIE_PING] == 10 * 300);
    check_between(sim, after.sent[SELKIE_ACK] - before.sent[SELKIE_ACK], 10 * 300 - 10, 10 * 300 + 10);
    check(sim, after.sent[SELKIE_GOSSIP] == before.sent[SELKIE_GOSSIP]);
    check(sim,
          after.sent[SELKIE_SYNC] - before.sent[SELKIE_SYNC] == 10 * SELKIE_S(300) / config.periodic_announce.every_us);
    check(sim, after.sent[SELKIE_PING_REQ] == 0);
    for (uint32_t member = 0; member < 10; member++) {
        check(sim, selkie_updates_backlog(selkie_sim_engine(sim, member)) == 0);
    }
    finish(sim);
}

/* A third of the members crashes. Returns how many packets the others send to them. */
static uint64_t packets_to_crashed(uint32_t members) {
    struct selkie_config config = lan(members);
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = members, .seed = scenario_seed(), .config = &config));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    for (uint32_t member = 0; member < members / 3; member++) {
        selkie_sim_crash(sim, member);
    }
    selkie_sim_run(sim, SELKIE_S(40));
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    finish(sim);
    return counters.unheard;
}

/* Four times the members send about 6 times as many packets. If each told each, it would be 15 times. */
/* Rules: P9.11 */
TEST(the_packets_of_a_mass_failure_do_not_grow_with_the_square_of_the_cluster) {
    assert_true(packets_to_crashed(240) < 10 * packets_to_crashed(60));
}

#define HEADER_SIZE (4u + 2 * 8)
#define MEMBER_SIZE (8u + 3)

/* ---- How much work it is to fill a packet ---- */

struct counting_codec {
    struct selkie_codec packed;
    uint64_t encoded;
};

static bool encode_header(const struct selkie_codec *codec, struct selkie_writer *writer,
                          const struct selkie_header *header) {
    const struct counting_codec *counting = codec->ctx;
    return counting->packed.encode_header(&counting->packed, writer, header);
}

static bool encode_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                          const struct selkie_member *member) {
    struct counting_codec *counting = codec->ctx;
    counting->encoded++;
    return counting->packed.encode_member(&counting->packed, writer, member);
}

static int decode_header(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_header *header,
                         void *source, void *destination, void *peer) {
    const struct counting_codec *counting = codec->ctx;
    return counting->packed.decode_header(&counting->packed, reader, header, source, destination, peer);
}

static int decode_member(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_member *member,
                         void *identity, void *accuser) {
    const struct counting_codec *counting = codec->ctx;
    return counting->packed.decode_member(&counting->packed, reader, member, identity, accuser);
}

static void learn_of_a_thousand(selkie_sim *sim) {
    static unsigned char identities[1000][8];
    static struct selkie_member members[1000];
    for (uint32_t i = 0; i < 1000; i++) {
        const unsigned char identity[8] = {10, 1, (unsigned char)(i >> 8), (unsigned char)i, 0, 1, 0, 1};
        memcpy(identities[i], identity, sizeof identity);
        members[i] =
            (struct selkie_member){.struct_size = sizeof members[i], .identity = identities[i], .state = SELKIE_DOWN};
    }
    assert_int_equal(selkie_apply_many(selkie_sim_engine(sim, 0), members, 1000, true), SELKIE_OK);
}

/* A thousand updates wait, a hundred fit in a packet: filling one does not look at the rest. */
/* Rules: P13.5 */
TEST(filling_a_packet_does_not_go_through_all_that_waits) {
    struct counting_codec counting = {.packed = {.struct_size = sizeof counting.packed}};
    selkie_codec_packed(&counting.packed, 8);
    struct selkie_codec codec = counting.packed;
    codec.ctx = &counting;
    codec.encode_header = encode_header;
    codec.encode_member = encode_member;
    codec.decode_header = decode_header;
    codec.decode_member = decode_member;
    struct selkie_config config = lan(2);
    config.max_packet_size = HEADER_SIZE + 2 + 100 * MEMBER_SIZE + 5;
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 2, .seed = scenario_seed(), .config = &config, .codec = &codec));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(10));
    learn_of_a_thousand(sim);
    check(sim, selkie_updates_backlog(selkie_sim_engine(sim, 0)) == 1000);
    counting.encoded = 0;
    assert_int_equal(selkie_gossip(selkie_sim_engine(sim, 0)), SELKIE_OK);
    check_between(sim, counting.encoded, 100, 110);
    finish(sim);
}
