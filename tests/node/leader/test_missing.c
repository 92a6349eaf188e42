/* Missing voters, and how an operator drops them. The fixture fails a test as soon as two members lead, or a term does
 * not rise. */
#include "node/election.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "selkie/private/voters.h"

enum { SEED = 32, QUORUM = 2, LIST_SIZE = 200 };

#define FAILOVER_US SELKIE_S(25) /* until the other side has failed, and an election could be over */

static uint32_t missing_at(unsigned member) {
    return named_at(member, ELECTION).missing_voters;
}

static void drop_at(unsigned member) {
    assert_int_equal(selkie_node_drop_missing_voters(election_node(member), ELECTION), 0);
}

static void append_state(void *list, const struct selkie_voter *voter) {
    const size_t length = strlen(list);
    snprintf((char *)list + length, LIST_SIZE - length, "%s%s ", selkie_voter_state_name(voter->state),
             voter->address != NULL ? "" : "?");
}

static const char *states_at(unsigned member) {
    static char list[LIST_SIZE];
    list[0] = '\0';
    selkie_node_visit_voters(election_node(member), ELECTION, append_state, list);
    return list;
}

/* Members 0 and 1 of three voters are lost, and member 3 is a new voter. Member 4 does not vote. */
static void lose_most_voters(void) {
    election_settle_first(5, 3, QUORUM, SEED);
    network_start(&cluster, 4, "10.0.0.3");
    network_run(&cluster, SELKIE_S(2));
    assert_string_equal(states_at(0), "leader candidate candidate ");
    network_crash(&cluster, 0);
    network_crash(&cluster, 1);
    network_start(&cluster, 3, "10.0.0.3");
    assert_int_equal(vote_in(election_node(3), ELECTION, QUORUM), 0);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(named_holder(ELECTION), NOBODY);
}

/* Rules: P36.56 */
ELECTION_TEST(all_members_know_that_voters_are_missing) {
    lose_most_voters();
    for (unsigned member = 2; member < 5; member++) {
        assert_int_equal(missing_at(member), 2);
    }
    assert_string_equal(states_at(2), "candidate candidate missing missing ");
    assert_string_equal(states_at(4), "candidate candidate failed failed ");
    assert_int_equal(network_logged(&cluster, 2, "2 missing voters must return or be dropped"), 1);
    assert_int_equal(selkie_node_drop_missing_voters(election_node(4), ELECTION), SELKIE_NODE_E_UNKNOWN_ELECTION);

    /* A restarted voter first waits for its seeds, and then has their names from its snapshot. */
    network_crash(&cluster, 3);
    network_crash(&cluster, 4);
    network_crash(&cluster, 2);
    election_start(2);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(missing_at(2), 0);
    network_run(&cluster, FAILOVER_US);
    assert_string_equal(states_at(2), "candidate failed missing missing ");
}

/* Rules: P36.56 */
ELECTION_TEST(a_missing_voter_that_returns_ends_the_wait) {
    lose_most_voters();
    network_start(&cluster, 1, "10.0.0.3");
    assert_int_equal(vote_in(election_node(1), ELECTION, QUORUM), 0);
    (void)election_wait(1, 5, FAILOVER_US);
    assert_int_equal(missing_at(4), 0);
}

/* Rules: P36.56 */
ELECTION_TEST(a_drop_on_any_voter_gives_a_leader_after_a_lease) {
    for (unsigned caller = 2; caller < 4; caller++) {
        lose_most_voters();
        assert_int_equal(selkie_node_set_candidate(election_node(caller), ELECTION, false), 0);
        drop_at(caller);
        assert_int_equal(missing_at(caller), 0);
        network_run(&cluster, SELKIE_S(3));
        assert_int_equal(named_holder(ELECTION), NOBODY);
        (void)election_wait(2, 5, SELKIE_S(3));
        network_free(&cluster);
    }
}

/* Rules: P36.56 */
ELECTION_TEST(a_drop_has_no_effect_unless_voters_are_missing) {
    election_settle_first(3, 3, 1, SEED);
    drop_at(0);
    drop_at(2);
    cluster.partition = 2;
    drop_at(2); /* it has not noticed the partition yet */
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(elected.terms, 1);
    assert_int_equal(missing_at(2), 2);
}

/* Rules: P36.56 */
ELECTION_TEST(terms_rise_although_the_dropped_voters_had_later_leaders) {
    election_settle_first(3, 3, 1, SEED);
    cluster.partition = 2;
    network_run(&cluster, FAILOVER_US);
    for (unsigned handovers = 0; handovers < 4; handovers++) {
        assert_int_equal(selkie_node_transfer_leader(election_node(0), ELECTION, NULL), 0);
        network_run(&cluster, SELKIE_S(2));
    }
    assert_int_equal(elected.terms, 5);
    network_crash(&cluster, 0);
    network_crash(&cluster, 1);
    drop_at(2);
    assert_int_equal(election_wait(2, 3, SELKIE_S(6)), 2);
}

/* Rules: P36.56 */
ELECTION_TEST(a_forced_leave_drops_the_other_voter_of_a_pair) {
    election_settle_first(2, 2, 1, SEED);
    network_crash(&cluster, 0);
    network_run(&cluster, FAILOVER_US);
    assert_false(election_leads(1));
    assert_int_equal(selkie_node_force_leave(election_node(1), &cluster.members[0].address), 0);
    assert_int_equal(election_wait(1, 2, SELKIE_S(6)), 1);
}

/* Rules: P36.56 */
ELECTION_TEST(one_drop_is_enough_for_a_voter_that_has_stopped_before) {
    election_settle_first(2, 2, 1, SEED);
    network_crash(&cluster, 0);
    assert_int_equal(selkie_node_leave_election(election_node(1), ELECTION), 0);
    assert_int_equal(vote_in(election_node(1), ELECTION, 1), 0);
    network_run(&cluster, FAILOVER_US);
    drop_at(1);
    assert_int_equal(election_wait(1, 2, SELKIE_S(6)), 1);
}

/* Rules: P36.56 */
ELECTION_TEST(missing_voters_are_found_among_many_voters_without_seats) {
    enum { VOTERS = 45, SEATED = 13, LOST = 7 };
    election_settle_first(VOTERS, SEATED, QUORUM, SEED);
    for (unsigned member = SEATED; member < VOTERS; member++) {
        election_start(member);
    }
    network_run(&cluster, SELKIE_S(6));
    for (unsigned member = 0; member < LOST; member++) {
        network_crash(&cluster, member);
    }
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(missing_at(VOTERS - 1), LOST);
    drop_at(VOTERS - 1);
    (void)election_wait(LOST, VOTERS, FAILOVER_US);
}

/* Rules: P36.56 */
ELECTION_TEST(former_voters_that_are_still_members_need_no_drop) {
    election_settle_first(4, 3, QUORUM, SEED);
    network_start(&cluster, 3, "10.0.0.1");
    for (unsigned member = 0; member < 3; member++) {
        assert_int_equal(selkie_node_leave_election(election_node(member), ELECTION), 0);
        network_run(&cluster, SELKIE_S(5));
    }
    /* Member 0 has not heard of the later stops. */
    assert_int_equal(vote_in(election_node(0), ELECTION, QUORUM), 0);
    assert_int_equal(vote_in(election_node(3), ELECTION, QUORUM), 0);
    (void)election_wait(0, 4, SELKIE_S(10));
}

/* Rules: P36.56 */
ELECTION_TEST(a_voter_that_restarts_without_the_election_gives_up_its_seat_after_the_longest_lease) {
    election_settle_first(2, 2, 1, SEED);
    network_crash(&cluster, 0);
    network_start(&cluster, 0, "10.0.0.2");
    network_run(&cluster, SELKIE_NODE_LEASE_MAX);
    assert_int_equal(named_holder(ELECTION), NOBODY);
    assert_int_equal(election_wait(0, 2, SELKIE_S(12)), 1);
}

/* Rules: P36.56 */
ELECTION_TEST(a_missing_voter_counts_after_it_is_forgotten) {
    election_settle_first(2, 2, 1, SEED);
    network_crash(&cluster, 0);
    network_run(&cluster, SELKIE_S(25 * 3600));
    assert_false(election_leads(1));
    assert_string_equal(states_at(1), "candidate missing? ");
}

/* Rules: P36.50, P36.56 */
ELECTION_TEST(a_dropped_voter_that_returns_gets_a_seat_again) {
    election_settle_first(2, 2, 1, SEED);
    network_crash(&cluster, 0);
    network_run(&cluster, FAILOVER_US);
    drop_at(1);
    assert_int_equal(election_wait(1, 2, SELKIE_S(6)), 1);
    election_start(0);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(selkie_node_votes_needed(election_node(1), ELECTION), 2);
    assert_int_equal(elected.terms, 2);
}
