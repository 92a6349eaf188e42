/* The table "Short outages" of docs/leader.md. Each kind of work stops when a certain margin of the lease is left, so
 * these tests find the least that is left during an outage. */
#include "node/election.h"

#include "base/minmax.h"
#include "common/test.h"

enum { VOTERS = 3, QUORUM = 2, LEADER = 0 };

#define STEP_US SELKIE_MS(10)

/* The outages begin at each of these times, which span several renewals. */
#define LAST_OFFSET_US SELKIE_MS(1300)
#define OFFSET_STEP_US SELKIE_MS(30)

enum outage { OUTAGE_CUT, OUTAGE_PAUSE };

struct work {
    uint64_t margin_us;      /* it stops when only so much of the lease is left */
    uint64_t reads_every_us; /* so it can learn of a renewal that much later */
    uint64_t outlasts_us, stops_after_us;
};

static const struct work command = {.margin_us = SELKIE_MS(1100),
                                    .reads_every_us = SELKIE_MS(100),
                                    .outlasts_us = SELKIE_MS(1200),
                                    .stops_after_us = SELKIE_MS(1900)};
static const struct work python_task = {
    .margin_us = SELKIE_MS(500), .outlasts_us = SELKIE_MS(1700), .stops_after_us = SELKIE_MS(2500)};
static const struct work term = {.outlasts_us = SELKIE_MS(2200), .stops_after_us = SELKIE_S(3)};

static uint64_t round_trip_us;

static bool delay_by_half_a_round_trip(struct network *network, struct datagram *datagram) {
    datagram->at = network->now + round_trip_us / 2;
    return true;
}

static void settle(uint64_t offset_us) {
    named_form(VOTERS, offset_us);
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(NAMED_JOIN(i, .name = "db", .quorum = QUORUM, .priority = i == LEADER), 0);
    }
    assert_int_equal(named_wait("db", 0, SELKIE_S(10)), LEADER);
    cluster.on_datagram = delay_by_half_a_round_trip;
    network_run(&cluster, SELKIE_S(2) + offset_us);
}

/* Runs the cluster, and returns the least that was left of the lease. */
static uint64_t watch_lease(uint64_t duration_us) {
    uint64_t least_us = UINT64_MAX;
    for (uint64_t end = cluster.now + duration_us; cluster.now < end;) {
        network_run(&cluster, STEP_US);
        least_us = min_u64(least_us, named_at(LEADER, "db").lease_us);
    }
    return least_us;
}

/* Returns the least that was left of the lease in the outage and the recovery, and frees the cluster. */
static uint64_t suffer_outage(enum outage outage, uint64_t duration_us, uint64_t recovery_us) {
    if (outage == OUTAGE_PAUSE) {
        cluster.members[LEADER].paused_until = cluster.now + duration_us;
    } else {
        cluster.partition = LEADER + 1;
    }
    const uint64_t during_us = watch_lease(duration_us);
    cluster.partition = 0;
    const uint64_t afterwards_us = watch_lease(recovery_us);
    network_free(&cluster);
    return min_u64(during_us, afterwards_us);
}

static uint64_t least_lease_in_outage(enum outage outage, uint64_t duration_us, uint64_t offset_us) {
    settle(offset_us);
    return suffer_outage(outage, duration_us, SELKIE_S(2));
}

static void assert_keeps_running(const struct work *work, uint64_t least_lease_us) {
    assert_in_range(least_lease_us, work->margin_us + work->reads_every_us + STEP_US, SELKIE_S(3));
}

static void check_row(const struct work *work) {
    for (uint64_t offset_us = 0; offset_us <= LAST_OFFSET_US; offset_us += OFFSET_STEP_US) {
        for (enum outage outage = OUTAGE_CUT; outage <= OUTAGE_PAUSE; outage++) {
            round_trip_us = SELKIE_MS(2);
            assert_keeps_running(work, least_lease_in_outage(outage, work->outlasts_us, offset_us));
            assert_true(least_lease_in_outage(outage, work->stops_after_us, offset_us) <= work->margin_us);

            /* A slow network costs up to two round trips, and a retransmission can then come too late. */
            for (round_trip_us = SELKIE_MS(100); round_trip_us <= SELKIE_MS(400); round_trip_us += SELKIE_MS(150)) {
                const uint64_t shorter_us = work->outlasts_us - 2 * round_trip_us - SELKIE_MS(200);
                assert_keeps_running(work, least_lease_in_outage(outage, shorter_us, offset_us));
            }
        }
    }
}

/* Rules: P36.21 */
ELECTION_TEST(a_command_outlasts_the_outages_that_the_manual_names) {
    check_row(&command);
}

/* Rules: P36.21 */
ELECTION_TEST(a_python_task_outlasts_the_outages_that_the_manual_names) {
    check_row(&python_task);
}

/* Rules: P36.21, P36.22 */
ELECTION_TEST(a_term_outlasts_the_outages_that_the_manual_names) {
    check_row(&term);
}

/* Rules: P36.21 */
ELECTION_TEST(a_command_keeps_running_at_a_round_trip_of_800_ms) {
    round_trip_us = SELKIE_MS(800);
    settle(0);
    assert_keeps_running(&command, watch_lease(SELKIE_S(60)));
}

static uint64_t least_long_lease_in_outage(enum outage outage, uint64_t lease_us, uint64_t offset_us) {
    settle(offset_us);
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(NAMED_JOIN(i, .name = "db", .quorum = QUORUM, .lease_us = lease_us), 0);
    }
    network_run(&cluster, SELKIE_S(1));
    return suffer_outage(outage, lease_us - SELKIE_S(3), SELKIE_S(4));
}

/* In the longer outages, the leader and the other voters declare each other failed.
 * Rules: P36.38, P36.39 */
ELECTION_TEST(a_command_outlasts_an_outage_that_is_3_s_shorter_than_a_long_lease) {
    static const unsigned leases_s[] = {5, 10, 15, 30, 60};
    round_trip_us = SELKIE_MS(2);
    for (size_t i = 0; i < sizeof leases_s / sizeof *leases_s; i++) {
        for (uint64_t offset_us = 0; offset_us <= LAST_OFFSET_US; offset_us += 3 * OFFSET_STEP_US) {
            for (enum outage outage = OUTAGE_CUT; outage <= OUTAGE_PAUSE; outage++) {
                assert_keeps_running(&command, least_long_lease_in_outage(outage, SELKIE_S(leases_s[i]), offset_us));
            }
        }
    }
}
