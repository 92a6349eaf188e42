/* Neighbour probes. tests/engine checks the order of the other probes. */
#include "scenario.h"

#define MEMBERS 9u
#define PINGS 800u

/* The members that each member pinged, in their order. */
struct pings {
    uint32_t count[MEMBERS];
    uint32_t target[MEMBERS][PINGS];
};

static void note_ping(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                      size_t size) {
    struct pings *pings = ctx;
    (void)bytes;
    (void)size;
    if (header->message == SELKIE_PING && pings->count[from] < PINGS) {
        uint32_t at = pings->count[from]++;
        pings->target[from][at] = to;
    }
}

static selkie_sim *record_pings(struct pings *pings, uint8_t neighbour_probes) {
    struct selkie_config config = lan(MEMBERS);
    config.neighbour_probes = neighbour_probes;
    memset(pings, 0, sizeof *pings);
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = scenario_seed(), .config = &config,
                                                        .ctx = pings, .sent = note_ping));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(30)); /* members that join during a round are part of the next one */
    memset(pings->count, 0, sizeof pings->count);
    selkie_sim_run(sim, SELKIE_S(PINGS - 50));
    return sim;
}

/* Returns the member that gets each ping but every third one. */
static uint32_t neighbour_of(const struct pings *pings, uint32_t prober) {
    uint32_t first = pings->target[prober][0], second = pings->target[prober][1], third = pings->target[prober][2];
    return first == second || first == third ? first : second;
}

/* Rules: P6.19 */
TEST(each_member_is_the_neighbour_of_one_that_probes_it_regularly) {
    static struct pings pings;
    bool has_prober[MEMBERS] = {false};
    selkie_sim *sim = record_pings(&pings, 2);
    for (uint32_t prober = 0; prober < MEMBERS; prober++) {
        uint32_t neighbour = neighbour_of(&pings, prober), others = 0;
        check(sim, neighbour != prober && !has_prober[neighbour]);
        has_prober[neighbour] = true;
        for (uint32_t at = 0; at + 2 < pings.count[prober]; at++) {
            uint32_t probes = 0;
            for (uint32_t i = at; i < at + 3; i++) {
                probes += pings.target[prober][i] == neighbour;
            }
            check(sim, probes >= 2);
            others += pings.target[prober][at] != neighbour;
        }
        check(sim, others > PINGS / 4); /* its turn comes among the others, too */
    }
    finish(sim);
}
