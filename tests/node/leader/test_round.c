/* The candidate and the leader: which replies count, and for how long. The test drops, holds and forges them. */
#include "node/election.h"

#include <string.h>

#include "common/test.h"

#include "node/core/state.h"

enum { HELD_MAX = 256 };

static struct datagram held[HELD_MAX];
static unsigned held_count, requests[RELEASE + 1];
static uint64_t round_started_at;
static bool was_told_before_release;

static void reset_counts(void) {
    held_count = 0;
    memset(requests, 0, sizeof requests);
}

static bool count_requests(struct network *network, struct datagram *datagram) {
    (void)network;
    if (datagram->bytes[AT_KIND] == KIND_REQUEST) {
        requests[datagram->bytes[AT_TYPE]]++;
    }
    return true;
}

static bool hold_replies(struct network *network, struct datagram *datagram) {
    if (datagram->bytes[AT_KIND] != KIND_REPLY) {
        return count_requests(network, datagram);
    }
    if (held_count < HELD_MAX) {
        held[held_count++] = *datagram;
    }
    return false;
}

static void watch(bool (*on_datagram)(struct network *network, struct datagram *datagram)) {
    reset_counts();
    cluster.on_datagram = on_datagram;
}

static void deliver(unsigned member, const struct datagram *datagram) {
    selkie_node_receive(election_node(member), &datagram->from, datagram->bytes, datagram->size);
}

/* Runs until the leader starts to renew its lease, and then until the replies are held. */
static void hold_next_renewal(void) {
    watch(hold_replies);
    while (requests[RENEW] == 0) {
        round_started_at = cluster.now;
        network_run(&cluster, SELKIE_MS(1));
    }
    network_run(&cluster, SELKIE_MS(10));
}

/* Returns how long after the start of that round the member stopped leading. */
static uint64_t lease_of(unsigned member) {
    while (election_leads(member) && cluster.now - round_started_at < SELKIE_S(10)) {
        network_run(&cluster, SELKIE_MS(1));
    }
    return cluster.now - round_started_at;
}

static void assert_lease_was_renewed(unsigned leader, bool is_renewed) {
    uint64_t expected_us = is_renewed ? SELKIE_S(3) : SELKIE_MS(2500);
    assert_in_range(lease_of(leader), expected_us, expected_us + SELKIE_MS(2));
}

/* Rules: P36.21 */
ELECTION_TEST(the_lease_counts_from_the_request_and_not_from_the_reply) {
    unsigned leader = election_settle(3, 2, 1);
    hold_next_renewal();
    network_run(&cluster, SELKIE_MS(1500));
    deliver(leader, &held[held_count - 1]);
    assert_lease_was_renewed(leader, true);
}

/* Rules: P36.18, P36.21 */
ELECTION_TEST(a_voter_counts_once) {
    for (unsigned voters = 1; voters <= 2; voters++) {
        unsigned leader = election_settle(5, 3, 2);
        hold_next_renewal();
        for (unsigned i = 0; i < 4; i++) {
            deliver(leader, &held[i % voters]);
        }
        assert_lease_was_renewed(leader, voters == 2);
        network_free(&cluster);
    }
}

/* The leader and two voters have most seats of the voter set, so only the quorum stands in the way. */
/* Rules: P36.18 */
ELECTION_TEST(a_voter_counts_once_towards_a_quorum_above_the_majority) {
    unsigned leader = election_settle(/* voters */ 5, /* quorum */ 4, /* seed */ 2);
    hold_next_renewal();
    for (unsigned i = 0; i < 4; i++) {
        deliver(leader, &held[i % 2]);
    }
    assert_lease_was_renewed(leader, false);
}

/* Rules: P36.18 */
ELECTION_TEST(a_reply_counts_only_for_the_address_that_was_asked) {
    unsigned leader = election_settle(5, 3, 3);
    hold_next_renewal();
    deliver(leader, &held[0]);
    memcpy(held[0].bytes + AT_VOTER, held[1].bytes + AT_VOTER, 12);
    deliver(leader, &held[0]);
    assert_lease_was_renewed(leader, false);
}

/* Rules: P36.18 */
ELECTION_TEST(a_reply_counts_only_in_its_round) {
    unsigned leader = election_settle(3, 2, 4);
    hold_next_renewal();
    const struct datagram earlier = held[0];
    deliver(leader, &earlier);
    hold_next_renewal();
    deliver(leader, &earlier);
    assert_lease_was_renewed(leader, false);
}

/* Rules: P36.18 */
ELECTION_TEST(a_refusal_is_no_vote) {
    unsigned leader = election_settle(3, 2, 5);
    hold_next_renewal();
    held[0].bytes[AT_TYPE] &= (unsigned char)~IS_GRANTED;
    deliver(leader, &held[0]);
    assert_lease_was_renewed(leader, false);
}

/* Rules: P36.18 */
ELECTION_TEST(a_voter_that_was_forgotten_no_longer_counts) {
    unsigned leader = election_settle(5, 3, 6);
    struct selkie_notification removed = {.struct_size = sizeof removed, .kind = SELKIE_NOTIFY_MEMBER_REMOVED};
    hold_next_renewal();
    deliver(leader, &held[0]);
    assert_true(selkie_find(election_node(leader)->engine, &held[0].from, &removed.member));
    round_notify(&table_find(election_node(leader), ELECTION)->round, &removed);
    deliver(leader, &held[1]);
    assert_lease_was_renewed(leader, false);
}

/* Rules: P36.22 */
ELECTION_TEST(a_lease_that_expired_during_a_pause_does_not_resume) {
    unsigned leader = election_settle(3, 2, 7);
    hold_next_renewal();
    cluster.members[leader].paused_until = cluster.now + SELKIE_MS(2750);
    assert_lease_was_renewed(leader, false);
    deliver(leader, &held[0]); /* it would grant a lease that is still running */
    assert_false(election_leads(leader));
    watch(NULL);
    network_run(&cluster, SELKIE_S(5));
    assert_int_not_equal(election_agreed(0, 3), NOBODY);
    assert_int_equal(elected.terms, 2);
}

/* Rules: P36.17 */
ELECTION_TEST(a_member_that_cannot_win_asks_for_no_votes) {
    election_form(3, 4, 8);
    watch(count_requests);
    network_run(&cluster, SELKIE_S(30));
    assert_true(requests[PRE_VOTE] > 0);
    assert_int_equal(requests[VOTE] + requests[RELEASE], 0);
}

/* Lets pre-votes pass, and holds the replies from the first request for a vote on. */
static bool hold_votes(struct network *network, struct datagram *datagram) {
    if (requests[VOTE] == 0 && election_is_request(datagram, VOTE)) {
        round_started_at = network->now;
    }
    return requests[VOTE] > 0 && datagram->bytes[AT_KIND] == KIND_REPLY &&
                   election_number_at(datagram, AT_FLOOR) % 1000 != 0 /* no clock floor, so it has voted */
               ? hold_replies(network, datagram)
               : count_requests(network, datagram);
}

/* Member 0 is the only one that can win. */
static void start_campaign(unsigned members, uint32_t quorum, uint64_t seed) {
    election_form(members, 99, seed);
    elected.quorum = quorum;
    assert_int_equal(vote_in(election_node(0), ELECTION, quorum), 0);
    watch(hold_votes);
    while (requests[VOTE] == 0) {
        network_run(&cluster, SELKIE_MS(1));
    }
    network_run(&cluster, SELKIE_MS(10));
    assert_int_equal(held_count, members - 1);
}

/* Rules: P36.19, P36.13 */
ELECTION_TEST(a_candidate_needs_a_quorum_of_votes) {
    start_campaign(5, 3, 9);
    deliver(0, &held[0]);
    assert_false(election_leads(0));
    network_run(&cluster, SELKIE_S(1));
    deliver(0, &held[1]);
    assert_true(election_leads(0));
    assert_int_equal(election_term_at(0), selkie_inet_generation(&cluster.members[0].address) * 1000 + 1);
    assert_lease_was_renewed(0, true);
}

/* Rules: P36.19, P36.5 */
ELECTION_TEST(a_candidate_and_a_leader_are_bound_by_their_own_vote) {
    struct datagram rival = election_request(VOTE, 77, SELKIE_NODE_RAISED_TERM_MAX);
    start_campaign(3, 2, 10);
    rival.from = cluster.members[1].address;
    for (unsigned i = 0; i < 2; i++) {
        watch(hold_replies);
        deliver(0, &rival);
        assert_int_equal(held_count, 1);
        assert_int_equal(held[0].bytes[AT_TYPE] & IS_GRANTED, 0);
        watch(NULL);
        network_run(&cluster, SELKIE_S(10));
        assert_true(election_leads(0));
    }
}

/* Rules: P36.19 */
ELECTION_TEST(votes_that_come_after_a_pause_elect_nobody) {
    start_campaign(3, 2, 11);
    table_find(election_node(0), ELECTION)->campaign.gives_up_at = NEVER; /* as after many timeouts */
    cluster.members[0].paused_until = cluster.now + SELKIE_S(10);
    network_run(&cluster, SELKIE_S(4));
    deliver(0, &held[0]);
    assert_int_equal(elected.terms, 0);
}

/* Rules: P36.19, P36.20 */
ELECTION_TEST(a_candidate_with_a_stuck_disk_makes_way) {
    for (uint64_t seed = 1; seed <= 5; seed++) {
        unsigned first = election_settle(3, 2, seed);
        network_free(&cluster);
        election_form(3, 2, seed);
        election_node(first)->host.confirms_stores = true;
        assert_int_not_equal(election_wait(0, 3, SELKIE_S(10)), first);
        network_free(&cluster);
    }
}

/* Rules: P36.20 */
ELECTION_TEST(voters_with_slow_disks_elect_a_leader) {
    uint64_t given[3] = {0}, done_at[3] = {0};
    election_form(3, 2, 12);
    for (unsigned step = 0; step < 30000 && election_agreed(0, 3) == NOBODY; step++) {
        for (unsigned i = 0; i < 3; i++) {
            election_node(i)->host.confirms_stores = true;
            if (given[i] != cluster.members[i].stored) {
                given[i] = cluster.members[i].stored;
                done_at[i] = cluster.now + SELKIE_S(14);
            } else if (cluster.now == done_at[i]) {
                selkie_node_stored(election_node(i));
            }
        }
        network_run(&cluster, SELKIE_MS(10));
    }
    assert_int_not_equal(election_agreed(0, 3), NOBODY);
    assert_int_not_equal(network_logged(&cluster, (unsigned)election_agreed(0, 3), "an election timed out"), 0);
}

static bool note_release(struct network *network, struct datagram *datagram) {
    if (election_is_request(datagram, RELEASE) && requests[RELEASE] == 0) {
        was_told_before_release = elected.told[datagram->from.ip[15] - 1] == 2;
    }
    return count_requests(network, datagram);
}

/* Rules: P36.24 */
ELECTION_TEST(votes_are_released_after_the_host_was_told) {
    unsigned leader = election_settle(3, 2, 13);
    watch(note_release);
    assert_int_equal(selkie_node_leave_election(election_node(leader), ELECTION), 0);
    assert_int_equal(requests[RELEASE], 2 + 2); /* to each other voter: the end of the campaign, and our stop */
    assert_true(was_told_before_release);
    assert_int_not_equal(election_wait(0, 3, SELKIE_S(1)), leader);
}

/* ---- Extended leases ---- */

/* Five voters with a quorum of 3 have raised their lease, and the replies to the first extended Renews are held.
 * Returns the leader. */
static unsigned hold_first_extension(uint64_t lease_us) {
    const unsigned leader = election_settle(5, 3, 1);
    hold_next_renewal();
    deliver(leader, &held[0]);
    deliver(leader, &held[1]);
    for (unsigned i = 0; i < cluster.count; i++) {
        assert_int_equal(NAMED_JOIN(i, .name = ELECTION, .quorum = 3, .lease_us = lease_us), 0);
    }
    hold_next_renewal();
    return leader;
}

static void grant_lease(unsigned leader, struct datagram reply, uint64_t lease_us) {
    struct selkie_writer writer = {reply.bytes + ELECTION_DATAGRAM_SIZE, 4, false};
    selkie_put_u32(&writer, (uint32_t)(lease_us - SELKIE_S(3)));
    if (lease_us == SELKIE_S(3)) {
        reply.size = ELECTION_DATAGRAM_SIZE; /* as from version 0.11 */
    }
    deliver(leader, &reply);
}

static void assert_lease_lasts(unsigned leader, uint64_t expected_us) {
    assert_in_range(lease_of(leader), expected_us - SELKIE_MS(2), expected_us + SELKIE_MS(2));
}

/* Rules: P36.39 */
ELECTION_TEST(the_shortest_grant_of_a_round_decides_the_lease) {
    static const struct {
        unsigned own_s, first_s, second_s, expected_s;
    } rows[] = {{8, 8, 8, 8}, {8, 5, 8, 5}, {8, 8, 5, 5}, {8, 3, 8, 3}, {6, 9, 9, 6}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const unsigned leader = hold_first_extension(SELKIE_S(rows[i].own_s));
        grant_lease(leader, held[0], SELKIE_S(rows[i].first_s));
        grant_lease(leader, held[1], SELKIE_S(rows[i].second_s));
        assert_lease_lasts(leader, SELKIE_S(rows[i].expected_s));
        network_free(&cluster);
    }
}

/* Returns a leader that got a lease of 8 s, half a second before the round whose replies are now held. */
static unsigned hold_second_extension(void) {
    const unsigned leader = hold_first_extension(SELKIE_S(8));
    deliver(leader, &held[0]);
    deliver(leader, &held[1]);
    hold_next_renewal();
    return leader;
}

/* Rules: P36.39 */
ELECTION_TEST(a_shorter_grant_does_not_shorten_the_lease) {
    const unsigned leader = hold_second_extension();
    grant_lease(leader, held[0], SELKIE_S(3));
    grant_lease(leader, held[1], SELKIE_S(3));
    assert_lease_lasts(leader, SELKIE_MS(7500));
}

/* Rules: P36.39 */
ELECTION_TEST(grants_that_are_3_s_apart_are_no_quorum) {
    const unsigned leader = hold_second_extension();
    deliver(leader, &held[0]);
    network_run(&cluster, SELKIE_S(3)); /* soon the same voter could grant at another address */
    deliver(leader, &held[1]);
    assert_lease_lasts(leader, SELKIE_MS(7500));
}
