/* The data of members in whole clusters: whatever happens, soon each live member has the latest data of every live
 * one. */
#include "scenario.h"

#include <stdio.h>

#define MEMBERS 30u
#define REPAIR_US SELKIE_S(30) /* what gossip missed waits for the next ask, for up to 10 s each time */

struct cluster {
    struct watch watch;
    selkie_sim *sim;
    unsigned changes; /* of all members together */
    size_t size;      /* of the data of each */
};

static void change(struct cluster *cluster, uint32_t member) {
    char data[SELKIE_DATA_MAX];
    cluster->changes++;
    memset(data, (int)('a' + cluster->changes % 26), cluster->size);
    (void)snprintf(data, cluster->size, "%u %u", (unsigned)member, cluster->changes);
    selkie_sim_set_data(cluster->sim, member, data, cluster->size);
}

static void change_all(struct cluster *cluster) {
    for (uint32_t member = 0; member < MEMBERS; member++) {
        change(cluster, member);
    }
}

static bool have_one_digest(const selkie_sim *sim, void *ctx) {
    uint64_t digest = 0;
    (void)ctx;
    for (uint32_t member = 0; member < MEMBERS; member++) {
        if (selkie_sim_is_live(sim, member)) {
            uint64_t own = selkie_view_digest(selkie_sim_engine(sim, member));
            if (digest != 0 && own != digest) {
                return false;
            }
            digest = own;
        }
    }
    return true;
}

/* All have the latest data of all, and soon the same digest: some may hold the same bytes with an older version. */
static void expect_all(struct cluster *cluster, uint64_t least_us, uint64_t most_us) {
    check_between(cluster->sim, selkie_sim_until_all_have_data(cluster->sim, most_us + 1), least_us, most_us);
    check(cluster->sim, selkie_sim_until(cluster->sim, have_one_digest, NULL, REPAIR_US) != SELKIE_SIM_NEVER);
}

static struct selkie_sim_link lossy(uint32_t percent) {
    return *SELKIE_SIM_LINK(.latency = SELKIE_SIM_UNIFORM, .latency_us = 500, .latency_high_us = 2000,
                            .loss_ppm = 10000 * percent);
}

static void lose(struct cluster *cluster, uint32_t percent) {
    struct selkie_sim_link link = lossy(percent);
    selkie_sim_set_link(cluster->sim, SELKIE_SIM_ALL, SELKIE_SIM_ALL, &link);
}

/* `prepare`: see selkie_sim_options. */
static void form_without_data(struct cluster *cluster, size_t size,
                              void (*prepare)(void *ctx, uint32_t member, struct selkie_options *options)) {
    struct selkie_config config = lan(MEMBERS);
    config.refutable_down = config.repair = true;
    *cluster = (struct cluster){.size = size};
    cluster->sim =
        watch_cluster(&cluster->watch, SELKIE_SIM_OPTIONS(.members = MEMBERS, .config = &config, .prepare = prepare));
    lose(cluster, 0);
    check(cluster->sim, selkie_sim_form(cluster->sim) != SELKIE_SIM_NEVER);
}

static void form(struct cluster *cluster, size_t size,
                 void (*prepare)(void *ctx, uint32_t member, struct selkie_options *options)) {
    form_without_data(cluster, size, prepare);
    change_all(cluster);
    expect_all(cluster, 1, SELKIE_S(10));
    selkie_sim_run(cluster->sim, SELKIE_S(30));
}

static bool all_know_incarnations(const selkie_sim *sim) {
    for (uint32_t member = 0; member < MEMBERS; member++) {
        for (uint32_t observer = 0; observer < MEMBERS; observer++) {
            if (observer == member) {
                continue; /* its table can only have a former identity of its own */
            }
            struct selkie_member known = {.struct_size = sizeof known};
            if (selkie_find(selkie_sim_engine(sim, observer), selkie_sim_identity(sim, member), &known) &&
                known.incarnation != selkie_incarnation(selkie_sim_engine(sim, member))) {
                return false;
            }
        }
    }
    return true;
}

/* Nothing is left to tell but the digests, two a minute. */
static void expect_rest(struct cluster *cluster) {
    /* A member that missed a refutation learns of it from a probe, and then gossips again. Two rounds of probes reach
     * all members, and every other probe goes to a neighbour. */
    for (unsigned second = 0; !all_know_incarnations(cluster->sim); second++) {
        check(cluster->sim, second < 4 * MEMBERS);
        selkie_sim_run(cluster->sim, SELKIE_S(1));
    }
    selkie_sim_run(cluster->sim, SELKIE_S(30));
    uint64_t before = counters_of(cluster->sim).sent[SELKIE_MEMBER_DATA];
    selkie_sim_run(cluster->sim, SELKIE_S(60));
    check(cluster->sim, selkie_sim_all_have_data(cluster->sim));
    check_between(cluster->sim, counters_of(cluster->sim).sent[SELKIE_MEMBER_DATA] - before, 2 * MEMBERS - 2,
                  2 * MEMBERS + 2);
    finish(cluster->sim);
}

/* A cluster without data sends no data digests, so no digest has ever told its members that they miss nothing. */
/* Rules: P18.13 */
TEST(the_first_data_of_a_cluster_is_gossiped_to_all) {
    for (uint32_t setters = 1; setters <= MEMBERS; setters *= 3) {
        struct cluster cluster;
        form_without_data(&cluster, 10, NULL);
        selkie_sim_run(cluster.sim, SELKIE_S(20));
        for (uint32_t member = 0; member < setters; member++) {
            change(&cluster, member);
        }
        /* Members that set data are still catching up, so they rely on the digests after 1 s of gossip (P17.4). */
        expect_all(&cluster, 1, setters == 1 ? SELKIE_S(1) : SELKIE_S(2));
        finish(cluster.sim);
    }
}

/* Rules: P18.13 */
TEST(a_change_reaches_all_with_the_next_gossip_round) {
    struct cluster cluster;
    form(&cluster, 100, NULL);
    for (uint32_t member = 0; member < 20; member++) {
        change(&cluster, member);
        expect_all(&cluster, 1, SELKIE_MS(230)); /* the next gossip round, and a few trips */
        selkie_sim_run(cluster.sim, SELKIE_S(10));
    }
    expect_rest(&cluster);
}

/* Rules: P18.17, P18.18, P18.24 */
TEST(a_newcomer_soon_has_all_data) {
    struct cluster cluster;
    form(&cluster, SELKIE_DATA_MAX, NULL);
    for (uint32_t percent = 0; percent <= 5; percent += 5) {
        lose(&cluster, percent);
        selkie_sim_restart(cluster.sim, 7);
        expect_all(&cluster, 1, SELKIE_S(5));
        selkie_sim_run(cluster.sim, SELKIE_S(30));
    }
    lose(&cluster, 0);
    expect_rest(&cluster);
}

/* Rules: P18.13, P18.15, P18.17 */
TEST(repair_brings_the_data_that_gossip_missed) {
    struct cluster cluster;
    form(&cluster, 300, NULL);
    lose(&cluster, 30);
    for (int round = 0; round < 10; round++) {
        change_all(&cluster);
        expect_all(&cluster, 1, SELKIE_S(30));
    }
    lose(&cluster, 0);
    expect_rest(&cluster);
}

/* Rules: P18.18, P18.10 */
TEST(both_sides_of_a_partition_change_and_agree_once_it_heals) {
    struct cluster cluster;
    form(&cluster, 100, NULL);
    selkie_sim_split(cluster.sim, MEMBERS / 3);
    selkie_sim_run(cluster.sim, SELKIE_S(5));
    change_all(&cluster); /* before anybody is Down */
    check(cluster.sim, selkie_sim_until_agreed(cluster.sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    change(&cluster, 3);
    change(&cluster, MEMBERS - 3);
    selkie_sim_run(cluster.sim, SELKIE_S(60));
    selkie_sim_heal(cluster.sim);
    check(cluster.sim, selkie_sim_until_agreed(cluster.sim, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    expect_all(&cluster, 0, REPAIR_US);
    expect_rest(&cluster);
}

/* Rules: P18.16 */
TEST(a_restarted_process_exceeds_the_version_of_its_former_data) {
    struct cluster cluster;
    form(&cluster, 100, NULL);
    /* The others hold data of m4 that it knows nothing of. */
    unsigned char packet[SELKIE_DATA_MAX];
    const void *forger = selkie_sim_identity(cluster.sim, 5), *identity = selkie_sim_identity(cluster.sim, 4);
    struct selkie_codec codec;
    selkie_codec_packed(&codec, 8);
    struct selkie_header header = {.struct_size = sizeof header,
                                   .source = forger,
                                   .destination = selkie_sim_identity(cluster.sim, 6),
                                   .message = SELKIE_MEMBER_DATA};
    struct selkie_member member = {.struct_size = sizeof member, .identity = identity};
    struct selkie_writer writer = {packet, sizeof packet, false};
    static const unsigned char version[] = {99, 0, 0, 0}, size[] = {3, 0};
    check(cluster.sim, codec.encode_header(&codec, &writer, &header));
    selkie_put(&writer, "\0\0\3", 3);
    check(cluster.sim, codec.encode_member(&codec, &writer, &member));
    selkie_put(&writer, version, sizeof version);
    selkie_put(&writer, size, sizeof size);
    selkie_put(&writer, "old", 3);
    check(cluster.sim, selkie_sim_inject(cluster.sim, 6, packet, sizeof packet - writer.left) == SELKIE_OK);
    check(cluster.sim, !selkie_sim_all_have_data(cluster.sim));
    expect_all(&cluster, 1, SELKIE_S(2));
    change(&cluster, 4);
    expect_all(&cluster, 1, SELKIE_S(2));
    expect_rest(&cluster);
}

/* ---- the simulator's check ---- */

static void note(void *ctx, const struct selkie_sim_violation *violation) {
    *(unsigned *)ctx |= SELKIE_SIM_CHECK_BIT(violation->check);
}

/* The program of m1 gives its engine other data than the simulator knows of: so nobody has what it should. */
TEST(data_that_does_not_arrive_is_found) {
    struct selkie_config config = lan(3);
    unsigned found = 0;
    config.refutable_down = config.repair = true;
    selkie_sim *sim = selkie_sim_new(
        SELKIE_SIM_OPTIONS(.members = 3, .seed = scenario_seed(), .config = &config, .violated = note, .ctx = &found));
    selkie_sim_form(sim);
    selkie_sim_set_data(sim, 1, "expected", 8);
    selkie_sim_run(sim, 2 * selkie_sim_convergence_bound_us(sim));
    assert_int_equal(found, 0);
    selkie_sim_set_data(sim, 1, "expected", 8);
    assert_int_equal(selkie_set_data(selkie_sim_engine(sim, 1), "other", 5), SELKIE_OK);
    selkie_sim_run(sim, selkie_sim_convergence_bound_us(sim) - 1);
    assert_int_equal(found, 0);
    selkie_sim_run(sim, SELKIE_S(2));
    assert_int_equal(found, SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_CONVERGENCE));
    selkie_sim_free(sim);
}

/* ---- memory ---- */

/* Every other member has bounds. */
static void bound(void *ctx, uint32_t member, struct selkie_options *options) {
    (void)ctx;
    options->max_members = member % 2 == 0 ? 0 : 2 * MEMBERS;
}

TEST(bounded_members_have_all_data_too) {
    struct cluster cluster;
    form(&cluster, 500, bound);
    selkie_sim_crash(cluster.sim, 1);
    selkie_sim_crash(cluster.sim, 2);
    selkie_sim_run(cluster.sim, SELKIE_S(30));
    change_all(&cluster);
    expect_all(&cluster, 1, REPAIR_US);
    selkie_sim_run(cluster.sim, SELKIE_S(30));
    finish(cluster.sim);
}
