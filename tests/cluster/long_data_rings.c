/* How soon a change of member data reaches all members, also past members that cannot forward it. Each run has other
 * identities, because the same identities would always give the same rings. */
#include "scenario.h"

#include <stdio.h>
#include <stdlib.h>

enum { RUNS = 100 };

#define TRIP_US 350u /* the longest latency */

/* Member 0 changes its data, and the members below `watchers` should get it. */
struct run {
    selkie_sim *sim;
    uint32_t members, watchers;
    uint32_t without_data; /* this many of the last members store no data */
    struct selkie_config config, config_without_data;
    uint32_t version;
    uint32_t informed;                /* the other members that were notified of `version` */
    unsigned copies[WATCHED_MEMBERS]; /* the packets with `version` that were sent to each member */
};

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    struct run *run = ctx;
    if (member >= run->members - run->without_data) {
        options->config = &run->config_without_data;
    }
}

static void notified(void *ctx, uint32_t member, const struct selkie_notification *notification) {
    struct run *run = ctx;
    if (notification->kind != SELKIE_NOTIFY_MEMBER_DATA || member >= run->watchers) {
        return;
    }
    size_t size;
    const void *data = selkie_member_data(selkie_sim_engine(run->sim, member), notification->member.identity, &size);
    if (size == sizeof run->version && memcmp(data, &run->version, size) == 0) {
        run->informed++;
    }
}

static void sent(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                 size_t size) {
    struct run *run = ctx;
    const unsigned char *last_bytes = (const unsigned char *)bytes + size - sizeof run->version;
    (void)from;
    if (header->message == SELKIE_MEMBER_DATA && memcmp(last_bytes, &run->version, sizeof run->version) == 0) {
        run->copies[to]++;
    }
}

/* Each start gives a member its next identity. */
static void vary_identities(struct run *run, uint64_t random) {
    for (uint32_t member = 0; member < run->members; member++) {
        random = random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        for (uint64_t starts = random >> 61; starts > 0; starts--) {
            selkie_sim_start(run->sim, member);
            selkie_sim_crash(run->sim, member);
        }
    }
}

static void form(struct run *run, unsigned number) {
    const uint64_t seed = scenario_seed() * 1000 + number;
    selkie_config_lan(&run->config, run->members);
    run->config_without_data = run->config;
    run->config_without_data.repair = false;
    run->sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = run->members, .seed = seed, .config = &run->config,
                                                 .ctx = run, .prepare = prepare, .notified = notified, .sent = sent));
    selkie_sim_latency(run->sim, TRIP_US - 100, TRIP_US);
    vary_identities(run, seed);
    selkie_sim_acquaint(run->sim, SELKIE_S(1));
    selkie_sim_run(run->sim, SELKIE_S(1));
    for (uint32_t member = 0; member < run->members - run->without_data; member++) {
        selkie_sim_set_data(run->sim, member, "first", 5);
    }
    selkie_sim_run(run->sim, SELKIE_S(20)); /* until the cluster is at rest */
}

/* Publishes a change as the node does. */
static void change(struct run *run) {
    run->version++;
    run->informed = 0;
    memset(run->copies, 0, sizeof run->copies);
    selkie_sim_set_data(run->sim, 0, &run->version, sizeof run->version);
    assert_int_equal(selkie_gossip(selkie_sim_engine(run->sim, 0)), SELKIE_OK);
}

static bool are_all_informed(const selkie_sim *sim, void *ctx) {
    const struct run *run = ctx;
    (void)sim;
    return run->informed >= run->watchers - 1;
}

static uint64_t time_a_change(struct run *run) {
    change(run);
    const uint64_t took_us = selkie_sim_until(run->sim, are_all_informed, run, SELKIE_S(60));
    check(run->sim, took_us != SELKIE_SIM_NEVER);
    return took_us;
}

static int compare_times(const void *left, const void *right) {
    const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static void expect_times(uint64_t times_us[RUNS], uint64_t median_us, uint64_t p90_us) {
    qsort(times_us, RUNS, sizeof *times_us, compare_times);
    printf("median %u us, 90 %% %u us\n", (unsigned)times_us[RUNS / 2], (unsigned)times_us[RUNS * 9 / 10]);
    assert_in_range(times_us[RUNS / 2], 1, median_us);
    assert_in_range(times_us[RUNS * 9 / 10], 1, p90_us);
}

/* Rules: P18.13, P18.14 */
TEST(without_faults_all_know_a_change_in_milliseconds_and_each_gets_eight_copies) {
    for (unsigned number = 0; number < 20; number++) {
        struct run run = {.members = 7 + 4 * number, .watchers = 7 + 4 * number};
        form(&run, number);
        check_between(run.sim, time_a_change(&run), 1, 15 * TRIP_US);
        selkie_sim_run(run.sim, SELKIE_MS(800)); /* one round is skipped, and three send on the other six rings */
        for (uint32_t member = 0; member < run.members; member++) {
            assert_int_equal(run.copies[member], 8);
        }
        finish(run.sim);
    }
}

/* Rules: P18.13 */
TEST(a_small_cluster_gets_a_change_past_members_that_have_just_crashed) {
    for (uint32_t members = 2; members <= 12; members++) {
        uint64_t times_us[RUNS];
        for (unsigned number = 0; number < RUNS; number++) {
            const uint32_t crashed = number % ((members + 1) / 2); /* any minority */
            struct run run = {.members = members, .watchers = members - crashed};
            form(&run, number);
            for (uint32_t member = run.watchers; member < members; member++) {
                selkie_sim_crash(run.sim, member);
            }
            times_us[number] = time_a_change(&run);
            /* The five packets of selkie_gossip suffice for six members. */
            check(run.sim, members > 6 || times_us[number] <= TRIP_US);
            finish(run.sim);
        }
        expect_times(times_us, SELKIE_MS(5), SELKIE_MS(600));
    }
}

static void time_changes_after_a_lost_zone(uint64_t times_us[RUNS], uint64_t after_us) {
    for (unsigned number = 0; number < RUNS; number++) {
        struct run run = {.members = 30, .watchers = 20};
        form(&run, number);
        selkie_sim_split(run.sim, run.watchers);
        selkie_sim_run(run.sim, after_us);
        times_us[number] = time_a_change(&run);
        finish(run.sim);
    }
}

/* Rules: P18.13 */
TEST(later_rings_bypass_a_lost_zone_and_all_rings_do_once_it_is_suspect) {
    uint64_t times_us[RUNS];
    time_changes_after_a_lost_zone(times_us, 0);
    expect_times(times_us, SELKIE_MS(450), SELKIE_MS(800));
    time_changes_after_a_lost_zone(times_us, SELKIE_S(5));
    expect_times(times_us, SELKIE_MS(5), SELKIE_MS(400));
}

/* Rules: P18.13 */
TEST(a_change_passes_members_that_store_no_data) {
    uint64_t times_us[RUNS];
    for (unsigned number = 0; number < RUNS; number++) {
        struct run run = {.members = 30, .watchers = 20, .without_data = 10};
        form(&run, number);
        times_us[number] = time_a_change(&run);
        finish(run.sim);
    }
    expect_times(times_us, SELKIE_MS(450), SELKIE_MS(800));
}

/* Rules: P18.13 */
TEST(a_change_reaches_100_members_although_30_percent_of_the_packets_are_lost) {
    enum { CHANGES = 20 }; /* in each cluster */
    uint64_t times_us[RUNS];
    for (unsigned number = 0; number < RUNS; number += CHANGES) {
        struct run run = {.members = 100, .watchers = 100};
        form(&run, number);
        selkie_sim_loss(run.sim, SELKIE_SIM_PERCENT(30));
        for (unsigned i = 0; i < CHANGES; i++) {
            times_us[number + i] = time_a_change(&run);
        }
        finish(run.sim);
    }
    expect_times(times_us, SELKIE_MS(600), SELKIE_S(1));
}

/* Members ignore the data of a member that has left, so the change has to arrive before the leave does. */
/* Rules: P18.13, P21.2 */
TEST(data_that_is_set_just_before_a_leave_arrives_in_a_small_cluster_or_with_a_head_start) {
    for (unsigned number = 0; number < RUNS; number++) {
        const uint32_t members = 2 + number % 11;
        struct run run = {.members = members, .watchers = members};
        form(&run, number);
        selkie_sim_latency(run.sim, TRIP_US, TRIP_US); /* no packet overtakes another */
        change(&run);
        selkie_sim_run(run.sim, members <= 6 ? 0 : members * TRIP_US);
        selkie_sim_leave(run.sim, 0);
        selkie_sim_run(run.sim, SELKIE_S(1));
        assert_int_equal(run.informed, members - 1);
        finish(run.sim);
    }
}
