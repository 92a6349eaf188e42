/* A swarm whose members have different settings. Each seed draws one or two traits, gives each to about a third of the
 * members, and then restarts, crashes, pauses and partitions the members, lets them leave, and changes their data. checks.c has
 * what must hold ten minutes later. */
#include "checks.h"
#include "common/seed.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS_MIN = 5, STEPS = 13 };

static void draw_traits(struct cluster *cluster) {
    struct draw *draw = &cluster->draw;
    const uint32_t first = draw_below(draw, TRAIT_COUNT);
    const uint32_t second = draw_chance(draw, 50) ? first : draw_below(draw, TRAIT_COUNT);
    for (uint32_t number = 0; number < cluster->size; number++) {
        if (number != SEED_MEMBER && number != FILTERED_MEMBER) {
            cluster->traits[number][first] |= draw_chance(draw, 33);
            cluster->traits[number][second] |= draw_chance(draw, 33);
        }
    }
}

static void print_traits(const struct cluster *cluster) {
#define TRAIT_NAME(name) #name,
    static const char *const names[] = {TRAITS(TRAIT_NAME)};
#undef TRAIT_NAME
    for (size_t trait = 0; trait < TRAIT_COUNT; trait++) {
        bool is_used = false;
        for (uint32_t number = 0; number < cluster->size; number++) {
            if (cluster->traits[number][trait]) {
                printf("%s%s %" PRIu32, is_used ? "" : "; ", is_used ? "" : names[trait], number);
                is_used = true;
            }
        }
    }
}

static void restart(struct cluster *cluster, uint32_t number) {
    if (member_at(cluster, number)) {
        selkie_sim_crash(cluster->sim, number);
    }
    selkie_sim_join(cluster->sim, number, SEED_MEMBER);
    member_publish(member_at(cluster, number));
}

static void partition(struct cluster *cluster) {
    for (uint32_t number = 0; number < cluster->size; number++) {
        selkie_sim_put_on_side(cluster->sim, number, draw_below(&cluster->draw, 2));
    }
}

static void take_random_step(struct cluster *cluster) {
    enum step { RESTART, CRASH, LEAVE, PAUSE, PARTITION, HEAL, PUBLISH, PUBLISH_TOO, STEP_KINDS };
    const uint32_t number = 1 + draw_below(&cluster->draw, cluster->size - 1); /* never SEED_MEMBER */
    struct member *member = member_at(cluster, number);
    switch (member ? draw_below(&cluster->draw, STEP_KINDS) : RESTART) {
    case RESTART:
        restart(cluster, number);
        break;
    case CRASH:
        selkie_sim_crash(cluster->sim, number);
        break;
    case LEAVE:
        selkie_sim_leave(cluster->sim, number);
        break;
    case PAUSE:
        member_pause(member, draw_between(&cluster->draw, 0, SELKIE_S(40)));
        break;
    case PARTITION:
        partition(cluster);
        break;
    case HEAL:
        selkie_sim_heal(cluster->sim);
        break;
    default:
        member_publish(member);
        break;
    }
}

static bool seed_passes(uint64_t seed, bool traces) {
    struct cluster cluster = {.draw = draw_stream(seed, 0)};
    cluster.size = (uint32_t)draw_between(&cluster.draw, MEMBERS_MIN, MEMBERS_MAX);
    draw_traits(&cluster);
    cluster_create_sim(&cluster, seed);
    selkie_sim_trace(cluster.sim, traces ? stdout : NULL);
    for (uint32_t number = 0; number < cluster.size; number++) {
        restart(&cluster, number);
        selkie_sim_run(cluster.sim, draw_between(&cluster.draw, 0, SELKIE_S(2)));
    }
    for (int step = 0; step < STEPS; step++) {
        take_random_step(&cluster);
        selkie_sim_run(cluster.sim, draw_between(&cluster.draw, 0, SELKIE_S(25)));
    }
    selkie_sim_heal(cluster.sim);
    selkie_sim_run(cluster.sim, SELKIE_S(600));
    const bool passes = check_cluster(&cluster) == 0;
    if (!passes) {
        printf("FOUND with %" PRIu32 " members", cluster.size);
        print_traits(&cluster);
        printf("\nreplay: unequal_swarm --trace %" PRIu64 "\n", seed);
    }
    selkie_sim_free(cluster.sim);
    return passes;
}

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "--trace") == 0) {
        return seed_passes(strtoull(argv[2], NULL, 10), true) ? 0 : 1;
    }
    if (argc != 4 || strcmp(argv[1], "--seeds") != 0) {
        fprintf(stderr, "usage: unequal_swarm --seeds FIRST COUNT | --trace SEED\n");
        return 2;
    }
    const uint64_t first = shifted_seed(strtoull(argv[2], NULL, 10)), count = strtoull(argv[3], NULL, 10);
    uint64_t failed = 0;
    for (uint64_t seed = first; seed - first < count; seed++) {
        if (!seed_passes(seed, false)) {
            failed++;
        }
    }
    printf("%" PRIu64 " of %" PRIu64 " seeds failed\n", failed, count);
    return failed == 0 ? 0 : 1;
}
