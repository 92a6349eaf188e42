/* The claims of docs/security.md about packets without authentication: one forged datagram reaches one member. */
#include "scenario.h"

enum { MEMBERS = 5, VICTIM = 3, IDENTITY = 8 };

static selkie_sim *cluster(void) {
    struct selkie_sim_options options = {.struct_size = sizeof options, .members = MEMBERS, .seed = scenario_seed()};
    options.checks_off = UINT32_MAX; /* they would find the forgery */
    selkie_sim *sim = selkie_sim_new(&options);
    selkie_sim_form(sim);
    return sim;
}

/* Give member 0 a packet from an unknown member with one update. */
static void forge(selkie_sim *sim, enum selkie_message message, const struct selkie_member *update) {
    static const unsigned char stranger[IDENTITY] = {192, 0, 2, 1, 1, 1, 0, 1};
    struct selkie_header header = {.struct_size = sizeof header, .source = stranger};
    struct selkie_codec codec;
    unsigned char bytes[100];
    struct selkie_writer writer = {.next = bytes, .left = sizeof bytes};
    header.message = (uint8_t)message;
    header.destination = selkie_sim_identity(sim, 0);
    selkie_codec_packed(&codec, IDENTITY);
    assert_true(codec.encode_header(&codec, &writer, &header));
    if (update) {
        assert_true(selkie_put(&writer, "\0\1", 2) && codec.encode_member(&codec, &writer, update));
    }
    assert_int_equal(selkie_sim_inject(sim, 0, bytes, sizeof bytes - writer.left), SELKIE_OK);
}

TEST(one_datagram_declares_a_member_down) {
    selkie_sim *sim = cluster();
    struct selkie_member update = {.struct_size = sizeof update, .identity = selkie_sim_identity(sim, VICTIM)};
    struct selkie_sim_counters counters;
    update.state = SELKIE_DOWN;
    update.incarnation = UINT16_MAX; /* for good: otherwise it would refute that */
    forge(sim, SELKIE_GOSSIP, &update);
    check(sim, selkie_sim_view(sim, 0, VICTIM) == SELKIE_SIM_SEES_DOWN);
    selkie_sim_run(sim, SELKIE_S(10));
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.downs > 0 && counters.rejoins == 1); /* it comes back, under a renewed identity */
    check(sim, selkie_sim_all_see(sim, VICTIM, SELKIE_SIM_SEES_ALIVE));
    finish(sim);
}

TEST(the_highest_generation_shuts_a_member_out) {
    selkie_sim *sim = cluster();
    unsigned char identity[IDENTITY];
    struct selkie_member update = {.struct_size = sizeof update, .identity = identity, .state = SELKIE_DOWN};
    memcpy(identity, selkie_sim_identity(sim, VICTIM), IDENTITY);
    identity[6] = identity[7] = 0xff;
    forge(sim, SELKIE_GOSSIP, &update);
    selkie_sim_run(sim, SELKIE_S(20));
    for (uint32_t member = 0; member < MEMBERS; member++) {
        check(sim, member == VICTIM || (selkie_sim_view(sim, member, VICTIM) & SELKIE_SIM_SEES_ACTIVE) == 0);
    }
    finish(sim);
}

TEST(an_announce_draws_a_packet_to_an_address_of_its_choice) {
    selkie_sim *sim = cluster();
    struct selkie_sim_counters before, after;
    selkie_sim_get_counters(sim, &before);
    forge(sim, SELKIE_ANNOUNCE, NULL);
    selkie_sim_get_counters(sim, &after);
    check(sim, after.sent[SELKIE_FEED] == before.sent[SELKIE_FEED] + 1);
    finish(sim);
}
