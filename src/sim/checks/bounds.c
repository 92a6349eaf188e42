/* How long a cluster may take to learn of a crash, and to agree again. Both bounds follow from the configurations in
 * force.
 *
 * Detection. An engine probes each of N - 1 others within two rounds, so a member that ended is probed within 2 (N - 1)
 * periods. The probe fails a period later, and the suspicion lasts its longest time, because no other member has to
 * confirm it. Periods are not aligned, which costs one more.
 *
 * A member that doubts its own health takes up to awareness_max + 1 times as long for each period. In a calm cluster it
 * only does so because D ended members do not answer, as members or as helpers. Each of them is probed at most three
 * times meanwhile, which raises the score by six at most. A point of the score lasts until the member was answered A
 * times, where A is awareness_max. That makes A (A + 1) / 2 + 9 A D periods more at most, and never more than A + 1
 * times as many.
 *
 * Convergence. Old suspicions and probes end, and members that hear that they are down come back and probe all others:
 * four times the detection is enough for that. Two live members that hold each other down meet when one announces
 * itself to the other. It chooses `members` of its down ones each time, so with D that do not run it misses with the
 * chance 1 - members / (D + 1). To miss 28 (D + 1) / members times in a row has a chance of 10^-12. Two members that do
 * not know each other hear of each other in a Feed: 20 Feeds are enough, and more if a Feed has no room for all
 * members. */
#include "base/generation.h"
#include "base/minmax.h"
#include "sim/state.h"

#define DETECTIONS 4u
#define FEEDS 20u
#define ANNOUNCES 28u
#define ANNOUNCES_LEAST 4u

/* The slowest values of all configurations in force. */
struct slowest {
    uint64_t period_us, suspicion_us, remove_least_us;
    uint64_t health_most;
    uint64_t announce_us, announce_down_us; /* 0: a member does not announce periodically */
    uint32_t announce_down_least, packet_least;
    bool notifies, forgets;
    double adapted_periods; /* for up to twice as many members, because a member may not have adapted yet */
};

/* Returns the longer of two intervals, where 0 means never. */
static uint64_t slower(uint64_t every_us, uint64_t than_us) {
    if (every_us == 0 || than_us == 0) {
        return 0;
    }
    return every_us > than_us ? every_us : than_us;
}

static uint64_t times(uint64_t duration_us, uint64_t count) {
    return count > 0 && duration_us > UINT64_MAX / count ? UINT64_MAX : duration_us * count;
}

/* Returns how many periods a suspicion lasts if it adapts to this many members with a multiplier of one. The preset has
 * a multiplier of 4 and a period of a second. */
static double adapted_periods(uint32_t members) {
    struct selkie_config preset;
    SELKIE_INIT(&preset);
    selkie_config_lan(&preset, members);
    return (double)preset.suspect_to_down_after_us / (double)SELKIE_S(4);
}

static uint64_t adapted(const struct selkie_config *config, double periods_each) {
    double periods = periods_each * config->adapt_multiplier;
    double most_us = periods * (double)config->probe_period_us + 2;
    return most_us < 9e18 ? (uint64_t)most_us : UINT64_MAX;
}

/* Returns the longest duration of a suspicion. */
static uint64_t suspicion_most(const struct selkie_config *config, double adapted_periods) {
    uint64_t most_us = config->suspect_to_down_after_us;
    if (config->adapt_multiplier > 0) {
        most_us = max_u64(most_us, adapted(config, adapted_periods));
    }
    bool longer = config->suspicion_max_factor > 1 && config->suspicion_confirmations > 0;
    return longer ? times(most_us, config->suspicion_max_factor) : most_us;
}

static void note_config(struct slowest *slowest, const struct selkie_config *config) {
    const struct selkie_periodic *down = &config->periodic_announce_to_down_members;
    slowest->period_us = config->probe_period_us > slowest->period_us ? config->probe_period_us : slowest->period_us;
    slowest->suspicion_us = max_u64(suspicion_most(config, slowest->adapted_periods), slowest->suspicion_us);
    slowest->health_most = max_u64(config->awareness_max, slowest->health_most);
    slowest->remove_least_us = config->remove_down_after_us < slowest->remove_least_us ? config->remove_down_after_us
                                                                                       : slowest->remove_least_us;
    slowest->announce_us = slower(config->periodic_announce.every_us, slowest->announce_us);
    slowest->announce_down_us = slower(down->every_us, slowest->announce_down_us);
    slowest->announce_down_least =
        down->members < slowest->announce_down_least ? down->members : slowest->announce_down_least;
    slowest->packet_least =
        config->max_packet_size < slowest->packet_least ? config->max_packet_size : slowest->packet_least;
    slowest->notifies &= config->notify_down_members;
}

static struct slowest slowest_of(const selkie_sim *sim) {
    uint32_t members = sim->options.members;
    struct slowest slowest = {.remove_least_us = UINT64_MAX,
                              .announce_us = 1,
                              .announce_down_us = 1,
                              .announce_down_least = UINT32_MAX,
                              .packet_least = UINT32_MAX,
                              .notifies = true,
                              .adapted_periods = adapted_periods(members > UINT32_MAX / 2 ? UINT32_MAX : 2 * members)};
    uint32_t running = 0;
    for (uint32_t member = 0; member < members; member++) {
        const struct host *host = &sim->hosts[member];
        if (host->engine != NULL) {
            struct selkie_config config;
            selkie_get_config(host->engine, &config);
            note_config(&slowest, &config);
            slowest.forgets |= host->max_members != 0;
            running++;
        }
    }
    if (running == 0) {
        note_config(&slowest, &sim->config);
    }
    return slowest;
}

static uint32_t count_ended(const selkie_sim *sim) {
    uint32_t count = 0;
    for (uint32_t member = 0; member < sim->options.members; member++) {
        count += !selkie_sim_is_live(sim, member);
    }
    return count;
}

static uint64_t detection_us(const selkie_sim *sim, const struct slowest *slowest) {
    uint64_t probes = 2 * (uint64_t)(sim->options.members - 1) + 2, health = slowest->health_most;
    uint64_t ended = (uint64_t)count_ended(sim) + 1; /* including the next member to end */
    uint64_t stretched = probes + health * (health + 1) / 2 + 9 * health * ended;
    uint64_t most = probes * (health + 1);
    return sim_later(times(slowest->period_us, stretched < most ? stretched : most), slowest->suspicion_us);
}

uint64_t selkie_sim_detection_bound_us(const selkie_sim *sim) {
    struct slowest slowest = slowest_of(sim);
    uint64_t bound_us = detection_us(sim, &slowest);
    return slowest.remove_least_us / DETECTIONS < bound_us ? SELKIE_SIM_NEVER : bound_us;
}

/* Returns the fewest members that a Feed has room for. */
static uint32_t feed_least(const selkie_sim *sim, const struct slowest *slowest) {
    uint32_t header = (uint32_t)(sim->prefix_most + sim->codec.header_max) + 2;
    return slowest->packet_least > header ? (slowest->packet_least - header) / sim->codec.member_max : 0;
}

uint64_t selkie_sim_convergence_bound_us(const selkie_sim *sim) {
    struct slowest slowest = slowest_of(sim);
    uint32_t feed = feed_least(sim, &slowest);
    if (!slowest.notifies || slowest.forgets || slowest.announce_us == 0 || slowest.announce_down_us == 0 ||
        feed == 0 || !generation_can_raise(&sim->type)) {
        return SELKIE_SIM_NEVER;
    }
    uint64_t ended = count_ended(sim);
    uint64_t announces = (ANNOUNCES * (ended + 1) + slowest.announce_down_least - 1) / slowest.announce_down_least;
    uint64_t feeds = FEEDS * (uint64_t)((sim->options.members + feed - 1) / feed);
    uint64_t bound_us = times(detection_us(sim, &slowest), DETECTIONS);
    bound_us = sim_later(bound_us, times(slowest.announce_down_us, ended == 0 ? ANNOUNCES_LEAST : announces));
    bound_us = sim_later(bound_us, times(slowest.announce_us, feeds));
    return slowest.remove_least_us < bound_us ? SELKIE_SIM_NEVER : bound_us;
}
