/* Clusters with a longer lease: the option, and histories in which voters restart or change while such a lease runs.
 * The fixture fails a test as soon as two members lead. */
#include "node/election.h"

#include "common/test.h"

#include <string.h>

enum { MEMBERS = 5, LEADER = 0 };

#define LEASE_US SELKIE_S(30)
#define BINDS_US SELKIE_S(32)

static void join(unsigned member, uint32_t quorum, uint64_t lease_us) {
    assert_int_equal(
        NAMED_JOIN(member, .name = ELECTION, .quorum = quorum, .priority = member == LEADER, .lease_us = lease_us), 0);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave_election(election_node(member), ELECTION), 0);
}

static void restart(unsigned member) {
    network_crash(&cluster, member);
    network_date(&cluster, member);
    network_start(&cluster, member, "10.0.0.4");
}

/* The first `voters` members vote. LEADER has renewed its lease. */
static void settle(unsigned voters, uint64_t lease_us) {
    named_form(MEMBERS, 1);
    for (unsigned i = 0; i < voters; i++) {
        join(i, voters / 2 + 1, lease_us);
    }
    assert_int_equal(named_wait(ELECTION, 0, lease_us + SELKIE_S(10)), LEADER);
    network_run(&cluster, SELKIE_S(2));
}

/* ---- The option ---- */

/* Rules: P36.38 */
ELECTION_TEST(a_lease_lasts_from_3_to_60_s) {
    settle(1, SELKIE_NODE_LEASE_MIN);
    assert_in_range(named_at(LEADER, ELECTION).lease_us, SELKIE_MS(2500), SELKIE_S(3));
    join(LEADER, 1, SELKIE_NODE_LEASE_MAX);
    const uint64_t invalid_us[] = {1, SELKIE_S(3) - 1, SELKIE_S(60) + 1, UINT64_MAX};
    for (size_t i = 0; i < sizeof invalid_us / sizeof *invalid_us; i++) {
        assert_int_equal(NAMED_JOIN(LEADER, .name = ELECTION, .quorum = 1, .lease_us = invalid_us[i]),
                         SELKIE_NODE_E_INVALID);
    }
    network_run(&cluster, SELKIE_S(2));
    assert_in_range(named_at(LEADER, ELECTION).lease_us, SELKIE_MS(59500), SELKIE_S(60));
    assert_int_equal(elected.terms, 1);
}

ELECTION_TEST(an_election_needs_a_name_and_a_quorum) {
    named_form(1, 1);
    selkie_node *node = election_node(LEADER);
    assert_int_equal(vote_in(node, ELECTION, 0), SELKIE_NODE_E_INVALID);
    assert_int_equal(vote_in(node, "", 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(vote_in(node, NULL, 1), SELKIE_NODE_E_INVALID);
    assert_int_equal(vote_in(node, ELECTION, 1), 0);
}

static unsigned renewals;

static bool check_no_extension(struct network *, struct datagram *datagram) {
    if (election_is_request(datagram, RENEW)) {
        static const unsigned char zeros[4 + 8] = {}; /* the extension and the generation */
        assert_memory_equal(datagram->bytes + AT_TERM + 8, zeros, sizeof zeros);
        renewals++;
    }
    return true;
}

/* Rules: P36.3, P36.38 */
ELECTION_TEST(the_default_lease_asks_for_no_extension) {
    settle(3, 0);
    join(LEADER, 2, SELKIE_S(3)); /* which is the same as 0 */
    cluster.on_datagram = check_no_extension;
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(renewals, 2 * 4); /* to two voters, twice a second */
}

/* ---- The leader is cut off ---- */

/* The leader keeps most of its lease, long after the others have declared it failed. They elect another only then. */
static void cut_off_leader(void) {
    cluster.partition = LEADER + 1;
    network_run(&cluster, LEASE_US - SELKIE_S(3));
    assert_int_equal(named_holder(ELECTION), LEADER);
    network_run(&cluster, SELKIE_S(10));
    assert_in_range(named_holder(ELECTION), LEADER + 1, MEMBERS - 1);
}

/* Rules: P36.38, P36.39 */
ELECTION_TEST(voters_wait_for_a_long_lease) {
    settle(3, LEASE_US);
    cut_off_leader();
}

/* Rules: P36.38 */
ELECTION_TEST(voters_that_lower_their_setting_wait_for_the_old_lease) {
    settle(3, LEASE_US);
    for (unsigned i = 0; i < 3; i++) {
        join(i, 2, 0);
    }
    network_run(&cluster, SELKIE_S(2));
    cut_off_leader();
}

/* Rules: P36.40 */
ELECTION_TEST(restarted_voters_wait_for_a_lease_that_they_set_in_a_second_call) {
    settle(3, LEASE_US);
    for (unsigned i = 1; i < 3; i++) {
        restart(i);
        assert_int_equal(vote_in(election_node(i), ELECTION, 2), 0);
        join(i, 2, LEASE_US);
    }
    cut_off_leader();
}

static bool drop_renews_to_member_2(struct network *network, struct datagram *datagram) {
    const bool is_on_link = selkie_inet_same_address(&datagram->from, &network->members[LEADER].address) &&
                            selkie_inet_same_address(&datagram->to, &network->members[2].address);
    return !is_on_link || !election_is_request(datagram, RENEW);
}

/* The lease then rests on member 1 alone, and member 2 is free to vote. */
static void settle_with_bad_link(void) {
    settle(3, LEASE_US);
    cluster.on_datagram = drop_renews_to_member_2;
    network_run(&cluster, BINDS_US);
}

static void grow_to(unsigned voters) {
    for (unsigned i = 0; i < voters; i++) {
        join(i, voters / 2 + 1, LEASE_US);
    }
    network_run(&cluster, SELKIE_S(2));
}

/* Rules: P36.40 */
ELECTION_TEST(a_voter_waits_for_the_lease_that_its_predecessor_has_granted) {
    settle_with_bad_link();
    cluster.members[1].snapshot_size = 0; /* a new machine gets the name and the address */
    restart(1);
    join(1, 2, LEASE_US);
    network_run(&cluster, SELKIE_S(2));
    cut_off_leader();
}

/* Rules: P36.40 */
ELECTION_TEST(five_voters_wait_for_the_lease_of_three) {
    settle_with_bad_link();
    grow_to(5);
    cut_off_leader();
}

/* Rules: P36.40 */
ELECTION_TEST(new_voters_without_a_set_wait_for_the_lease_of_one) {
    settle(1, LEASE_US);
    cluster.partition = LEADER + 1;
    grow_to(3);
    cut_off_leader();
}

/* ---- Handovers ---- */

static unsigned releases[MEMBERS]; /* from LEADER, by receiver */

static bool drop_first_releases(struct network *network, struct datagram *datagram) {
    const bool is_from_leader = selkie_inet_same_address(&datagram->from, &network->members[LEADER].address);
    if (!is_from_leader || !election_is_request(datagram, RELEASE) || election_number_at(datagram, AT_CAMPAIGN) == 0) {
        return true;
    }
    unsigned receiver = 0;
    while (!selkie_inet_same_address(&datagram->to, &network->members[receiver].address)) {
        receiver++;
    }
    releases[receiver]++;
    return releases[receiver] > 1;
}

/* The process exits too soon for a retransmission by a timer. */
static void stop_leader_under_loss(void) {
    memset(releases, 0, sizeof releases);
    cluster.on_datagram = drop_first_releases;
    leave(LEADER);
    network_run(&cluster, SELKIE_MS(10));
    network_crash(&cluster, LEADER);
}

/* Rules: P36.24 */
ELECTION_TEST(one_lost_release_does_not_cost_a_longer_lease) {
    settle(3, LEASE_US);
    stop_leader_under_loss();
    (void)named_wait(ELECTION, elected.highest_term, LEASE_US / 2);
    assert_int_equal(releases[1], 2);
}

/* Rules: P36.24 */
ELECTION_TEST(the_default_lease_has_one_release_for_each_voter) {
    settle(3, 0);
    stop_leader_under_loss();
    assert_int_equal(releases[1], 1);
}

/* Rules: P36.41 */
ELECTION_TEST(a_rolling_restart_in_any_order_does_not_wait_for_the_lease) {
    for (unsigned first = 0; first < 3; first++) {
        settle(3, LEASE_US);
        for (unsigned i = 0; i < 3; i++) {
            const unsigned member = (first + i) % 3;
            leave(member);
            (void)named_wait(ELECTION, 0, SELKIE_S(2));
            restart(member);
            join(member, 2, LEASE_US);
            network_run(&cluster, SELKIE_S(4));
        }
        network_free(&cluster);
    }
}

/* Rules: P36.41 */
ELECTION_TEST(a_leader_that_has_just_raised_the_lease_votes_for_its_successor) {
    settle(3, 0);
    for (unsigned i = 0; i < 3; i++) {
        join(i, 2, LEASE_US);
    }
    network_run(&cluster, SELKIE_S(3));
    network_crash(&cluster, 2);
    assert_int_equal(selkie_node_set_candidate(election_node(LEADER), ELECTION, false), 0);
    assert_int_equal(named_wait(ELECTION, 0, SELKIE_S(12)), 1);
}
