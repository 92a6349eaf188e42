/* A quorum that is too small. The fixture fails a test as soon as two members lead, or a term does not rise. */
#include "node/election.h"

#include "common/test.h"

enum { SEED = 31, SMALL_QUORUM = 2 };

#define FAILOVER_US SELKIE_S(25) /* until the other side has failed, and an election could be over */

static uint32_t peak_at(unsigned member) {
    return named_at(member, ELECTION).peak_voters;
}

static void crash_and_start(unsigned member) {
    network_crash(&cluster, member);
    election_start(member);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(election_node(member), SELKIE_S(1)), 0);
    network_run(&cluster, SELKIE_S(2));
    network_crash(&cluster, member);
}

static void force_leave(unsigned caller, unsigned member) {
    assert_int_equal(selkie_node_force_leave(election_node(caller), &cluster.members[member].address), 0);
}

/* Starts `voters` voters, and leaves the other members for later. Member 0 leads. */
static void settle(unsigned members, unsigned voters, uint32_t quorum) {
    election_form(members, quorum, SEED);
    for (unsigned i = voters; i < members; i++) {
        network_crash(&cluster, i);
    }
    assert_int_equal(NAMED_JOIN(0, .name = ELECTION, .quorum = quorum, .priority = 1), 0);
    assert_int_equal(election_wait(0, voters, SELKIE_S(10)), 0);
    network_run(&cluster, SELKIE_S(3));
}

/* Rules: P36.42, P36.43, P36.46 */
ELECTION_TEST(no_split_of_four_to_six_voters_has_two_leaders) {
    for (unsigned voters = 4; voters <= 6; voters++) {
        for (unsigned beside_leader = 1; beside_leader < voters; beside_leader++) {
            settle(voters, voters, SMALL_QUORUM);
            assert_int_equal(peak_at(voters - 1), voters);
            cluster.partition = beside_leader;
            network_run(&cluster, FAILOVER_US);
            /* The leader stays with half of the voters. Otherwise the other side has a majority. */
            const bool stays = 2 * beside_leader >= voters;
            assert_int_equal(election_leads(0), stays);
            assert_int_equal(elected.terms, stays ? 1 : 2);

            /* After a power cut, no member list has the other side. */
            for (unsigned i = 0; i < voters; i++) {
                crash_and_start(i);
            }
            network_run(&cluster, FAILOVER_US);
            assert_int_equal(named_holder(ELECTION) == NOBODY, 2 * beside_leader == voters);
            cluster.partition = 0;
            (void)election_wait(0, voters, SELKIE_S(90));
            network_free(&cluster);
        }
    }
}

/* Rules: P36.45 */
ELECTION_TEST(a_rolling_restart_on_one_side_keeps_the_peak) {
    settle(4, 4, SMALL_QUORUM);
    cluster.partition = 2;
    for (unsigned member = 2; member < 4; member++) {
        leave(member);
        network_run(&cluster, FAILOVER_US);
        election_start(member);
        network_run(&cluster, FAILOVER_US);
    }
    assert_int_equal(peak_at(2), 4);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.44 */
ELECTION_TEST(a_voter_without_its_snapshot_gets_no_vote_from_half_of_the_peak) {
    settle(4, 4, SMALL_QUORUM);
    cluster.partition = 2;
    network_crash(&cluster, 3);
    cluster.members[3].snapshot_size = 0;
    network_start(&cluster, 3, "10.0.0.3");
    assert_int_equal(vote_in(election_node(3), ELECTION, SMALL_QUORUM), 0);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(network_status(&cluster, 3, 2), SELKIE_MEMBER_ALIVE);
    assert_int_equal(peak_at(3), 0);
    assert_int_equal(elected.terms, 1);
}

static bool drop_member_data(struct network *network, struct datagram *datagram) {
    enum { KIND_MEMBER_DATA = 14 };
    (void)network;
    return datagram->bytes[AT_KIND] != KIND_MEMBER_DATA;
}

/* Rules: P36.45 */
ELECTION_TEST(a_restarted_voter_counts_before_its_data_has_arrived) {
    settle(2, 2, 1);
    cluster.on_datagram = drop_member_data;
    crash_and_start(1);
    network_run(&cluster, SELKIE_S(5));
    assert_int_equal(named_at(0, ELECTION).voters, 1);
    assert_int_equal(peak_at(0), 2);
}

/* Rules: P36.45 */
ELECTION_TEST(a_voter_of_the_snapshot_counts_although_its_data_never_arrives) {
    settle(2, 2, 1);
    cluster.on_datagram = drop_member_data;
    crash_and_start(0);
    crash_and_start(1);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(named_at(0, ELECTION).voters, 1);
    assert_int_equal(named_holder(ELECTION), NOBODY);
}

/* Rules: P36.26, P36.43, P36.45 */
ELECTION_TEST(a_pair_needs_force_leave_after_the_crash_of_its_leader) {
    settle(2, 2, 1);
    network_crash(&cluster, 0);
    network_run(&cluster, FAILOVER_US);
    assert_false(election_leads(1));
    assert_int_not_equal(network_logged(&cluster, 1, "2 have run together, so a new leader needs 2 votes"), 0);
    force_leave(1, 0);
    assert_int_equal(election_wait(1, 2, SELKIE_S(2)), 1);
}

/* Rules: P36.45 */
ELECTION_TEST(a_pair_fails_over_immediately_when_its_leader_leaves) {
    settle(2, 2, 1);
    assert_int_equal(selkie_node_leave(election_node(0), SELKIE_S(1)), 0);
    assert_int_equal(election_wait(1, 2, SELKIE_MS(500)), 1);
}

/* Rules: P36.45 */
ELECTION_TEST(a_failed_voter_counts_until_it_is_forgotten) {
    settle(2, 2, 1);
    network_crash(&cluster, 0);
    crash_and_start(1);
    network_run(&cluster, SELKIE_S(23 * 3600));
    assert_false(election_leads(1));
    network_run(&cluster, SELKIE_S(2 * 3600));
    assert_true(election_leads(1));
}

/* Rules: P36.45 */
ELECTION_TEST(a_site_that_has_shrunk_returns_to_its_quorum_for_good) {
    settle(5, 4, SMALL_QUORUM);
    assert_int_equal(selkie_node_leave_election(election_node(3), ELECTION), 0);
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(peak_at(1), 0);
    network_run(&cluster, SELKIE_S(15));
    /* A replacement makes four known voters again, but these have never run together. */
    network_crash(&cluster, 2);
    election_start(4);
    network_run(&cluster, FAILOVER_US);
    network_crash(&cluster, 0);
    (void)election_wait(0, 5, FAILOVER_US);
}

/* Rules: P36.42 */
ELECTION_TEST(voters_that_crash_and_are_replaced_immediately_make_no_peak) {
    settle(6, 3, SMALL_QUORUM);
    for (unsigned member = 3; member < 6; member++) {
        network_crash(&cluster, member - 1);
        election_start(member);
        network_run(&cluster, SELKIE_S(15));
    }
    assert_int_equal(named_at(1, ELECTION).voters, 6);
    network_crash(&cluster, 0);
    (void)election_wait(0, 6, FAILOVER_US);
}

/* Rules: P36.46 */
ELECTION_TEST(another_quorum_that_is_too_small_keeps_the_peak_in_a_split) {
    for (uint32_t quorum = 1; quorum <= 3; quorum += 2) {
        settle(6, 6, SMALL_QUORUM);
        cluster.partition = 3;
        network_run(&cluster, FAILOVER_US);
        /* On the side without the leader, two voters get the new quorum by a reload, and one by a restart. */
        elected.quorum = quorum;
        assert_int_equal(vote_in(election_node(3), ELECTION, quorum), 0);
        assert_int_equal(vote_in(election_node(4), ELECTION, quorum), 0);
        crash_and_start(5);
        network_run(&cluster, 2 * FAILOVER_US);
        assert_int_equal(peak_at(3), 6);
        assert_int_equal(peak_at(5), 6);
        assert_int_equal(elected.terms, 1);
        network_free(&cluster);
    }
}

/* Rules: P36.46 */
ELECTION_TEST(a_majority_as_the_quorum_ends_the_peak_for_good) {
    settle(3, 3, 1);
    network_crash(&cluster, 2);
    assert_int_equal(vote_in(election_node(0), ELECTION, 2), 0);
    network_run(&cluster, SELKIE_MS(10));
    assert_int_equal(peak_at(0), 0);
    /* The operator of a site with a right quorum can lower it, to let the last voter lead. */
    network_crash(&cluster, 1);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(named_holder(ELECTION), NOBODY);
    assert_int_equal(vote_in(election_node(0), ELECTION, 1), 0);
    assert_int_equal(election_wait(0, 1, FAILOVER_US), 0);
}

static unsigned pre_votes;

static bool count_pre_votes(struct network *network, struct datagram *datagram) {
    (void)network;
    if (election_is_request(datagram, PRE_VOTE)) {
        pre_votes++;
    }
    return true;
}

/* Rules: P36.42 */
ELECTION_TEST(voters_are_not_counted_again_and_again) {
    for (unsigned voters = 3; voters <= 4; voters++) {
        settle(voters, voters, SMALL_QUORUM);
        cluster.on_datagram = count_pre_votes;
        assert_int_equal(selkie_node_set_tag(election_node(1), "role", "new"), 0); /* causes a review */
        network_run(&cluster, SELKIE_S(10));
        assert_int_equal(pre_votes, 0);
        network_free(&cluster);
    }
}

/* Rules: P36.42 */
ELECTION_TEST(more_voters_than_one_batch_are_counted) {
    enum { VOTERS = 20 };
    election_form(VOTERS, VOTERS / 2, SEED);
    network_run(&cluster, SELKIE_S(8));
    assert_int_equal(peak_at(0), VOTERS);
}
