/* Bad networks: packets that are lost, come twice, or come late and out of order. */
#include "scenario.h"

/* Form under loss, live with it, and lose a member. Suspicions are refuted, every one. */
static void live_with_loss(uint32_t members, unsigned percent) {
    struct watch watch;
    struct selkie_config config = talkative(members);
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = members, .config = &config));
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(percent));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(120));
    check(sim, watch.wrong_downs == 0);
    selkie_sim_crash(sim, 1);
    check(sim, selkie_sim_until_all_see(sim, 1, SELKIE_SIM_SEES_DOWN, SELKIE_S(300)) != SELKIE_SIM_NEVER);
    selkie_sim_restart(sim, 1);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(60));
    check(sim, selkie_sim_is_agreed(sim));
    check(sim, watch.wrong_downs == 0);
    finish(sim);
}

TEST(members_stay_up_despite_packet_loss) {
    live_with_loss(20, 0);
    live_with_loss(20, 5);
    live_with_loss(20, 10);
    live_with_loss(20, 20);
    live_with_loss(2, 5);
    live_with_loss(100, 10);
}

/* Rules: P6.15, P11.13 */
TEST(packets_that_come_twice_do_no_harm) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 15));
    selkie_sim_duplicates(sim, SELKIE_SIM_PERCENT(50));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(120));
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.duplicated > counters.packets / 3);
    check(sim, counters.downs == 0 && counters.renames == 0 && counters.ups == 15 * 14);
    selkie_sim_crash(sim, 9);
    check(sim, selkie_sim_until_all_see(sim, 9, SELKIE_SIM_SEES_DOWN, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    check(sim, watch.about[9].downs == 14 && watch.wrong_downs == 0);
    finish(sim);
}

/* A round trip takes up to 900 ms: often longer than probe_rtt, never longer than a period. News overtakes older
 * news. */
TEST(packets_that_overtake_each_other_do_no_harm) {
    struct watch watch;
    selkie_sim *sim = watch_cluster(&watch, SELKIE_SIM_OPTIONS(.members = 15));
    selkie_sim_latency(sim, SELKIE_MS(1), SELKIE_MS(450));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(300));
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.sent[SELKIE_PING_REQ] > 0);
    check(sim, counters.downs == 0 && counters.renames == 0);
    check(sim, selkie_sim_is_agreed(sim));
    finish(sim);
}

struct sizes {
    size_t largest;
    unsigned over;   /* larger than max_packet_size */
    unsigned riding; /* Announce or TurnUndead with something behind the header */
};

static void note_size(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                      size_t size) {
    struct sizes *sizes = ctx;
    const size_t header_size = 4 + 2 * 8;
    bool bare = header->message == SELKIE_ANNOUNCE || header->message == SELKIE_TURN_UNDEAD;
    (void)from;
    (void)to;
    (void)bytes;
    sizes->largest = size > sizes->largest ? size : sizes->largest;
    sizes->over += size > 100;
    sizes->riding += bare && size != header_size;
}

/* With room for seven members in a packet, thirty still get to know each other. */
/* Rules: P3.2, P3.5, P3.8, P4.6 */
TEST(small_packets_are_filled_and_never_exceeded) {
    struct sizes sizes = {0};
    struct selkie_config config = renewing(30);
    config.max_packet_size = 100;
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 30, .seed = scenario_seed(), .config = &config,
                                                        .ctx = &sizes, .sent = note_size));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_pause(sim, 4);
    selkie_sim_crash(sim, 9);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)) != SELKIE_SIM_NEVER);
    selkie_sim_resume(sim, 4);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(600)) != SELKIE_SIM_NEVER);
    struct selkie_sim_counters counters;
    selkie_sim_get_counters(sim, &counters);
    check(sim, counters.sent[SELKIE_TURN_UNDEAD] > 0);
    check(sim, sizes.over == 0 && sizes.riding == 0);
    check(sim, sizes.largest > 100 - 11 && sizes.largest <= 100);
    finish(sim);
}
