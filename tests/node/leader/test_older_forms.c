/* Elections without a quorum, and the unnamed election. */
#include "node/election.h"

#include <string.h>

#include "common/test.h"

#include "selkie/deprecated_node.h"

/* ---- Without a quorum ---- */

/* Two members may lead, and terms may fall. */
static void count_term(struct member *member, const struct selkie_node_election *election) {
    (void)member;
    if (election->is_self) {
        elected.highest_term = election->term > elected.highest_term ? election->term : elected.highest_term;
        elected.terms++;
    }
}

static unsigned settle(unsigned members, uint32_t quorum, uint64_t seed) {
    election_form(members, quorum, seed);
    cluster.on_election = count_term;
    unsigned leader = election_wait(0, members, SELKIE_S(10));
    network_run(&cluster, SELKIE_S(5));
    return leader;
}

/* Rules: P36.23 */
ELECTION_TEST(a_leader_steps_down_when_it_drops_its_quorum) {
    unsigned leader = settle(3, 2, 7);
    assert_int_equal(vote_in(election_node(leader), ELECTION, 0), 0);
    assert_false(election_leads(leader));
}

/* Rules: P36.23 */
ELECTION_TEST(a_leader_without_votes_steps_down_when_it_gets_a_quorum) {
    unsigned leader = settle(3, 0, 8);
    assert_int_equal(vote_in(election_node(leader), ELECTION, 2), 0);
    assert_false(election_leads(leader));
}

/* Rules: P36.23, P36.25 */
ELECTION_TEST(without_a_quorum_each_side_has_a_leader) {
    (void)settle(4, 0, 9);
    cluster.partition = 2;
    network_run(&cluster, SELKIE_S(30));
    assert_in_range(election_agreed(0, 2), 0, 1);
    assert_in_range(election_agreed(2, 4), 2, 3);
    cluster.partition = 0;
    assert_true(network_until_agreed(&cluster, SELKIE_S(60)) <= SELKIE_S(60));
    unsigned leader = election_wait(0, 4, SELKIE_S(2));
    assert_int_equal(election_term_at(leader), elected.highest_term);
    assert_int_equal(elected.terms, 2);
}

/* Rules: P36.25 */
ELECTION_TEST(without_a_quorum_a_long_pause_ends_the_term) {
    unsigned leader = settle(3, 0, 10);
    cluster.members[leader].paused_until = cluster.now + SELKIE_S(2);
    network_run(&cluster, SELKIE_S(10));
    assert_true(election_leads(leader) && elected.terms == 1);
    cluster.members[leader].paused_until = cluster.now + SELKIE_S(30);
    network_run(&cluster, SELKIE_S(30) - 1);
    selkie_node_wake(election_node(leader));
    assert_false(election_leads(leader));
}

/* Rules: P36.26 */
ELECTION_TEST(a_voter_that_lacks_the_quorum_of_the_others_is_reported) {
    unsigned follower = (settle(3, 2, 25) + 1) % 3;
    assert_int_equal(vote_in(election_node(follower), ELECTION, 0), 0);
    network_run(&cluster, SELKIE_S(3));
    assert_int_not_equal(network_logged(&cluster, follower, "this voter has none"), 0);
}

/* Rules: P36.36, P36.37 */
ELECTION_TEST(without_a_quorum_the_lead_can_be_handed_over) {
    const unsigned leader = settle(3, 0, 1), successor = (leader + 1) % 3;
    assert_int_equal(named_at(leader, ELECTION).lease_us, UINT64_MAX);
    assert_int_equal(selkie_node_transfer_leader(election_node(0), ELECTION, &cluster.members[successor].address), 0);
    assert_int_equal(named_wait(ELECTION, election_term_at(leader), SELKIE_MS(1500)), successor);
}

/* ---- The unnamed election ---- */

static unsigned settle_unnamed(void) {
    named_form(3, 4);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(selkie_node_set_can_lead(election_node(i), true, 2), 0);
    }
    return named_wait("", 0, SELKIE_S(10));
}

/* Rules: P36.1 */
ELECTION_TEST(the_term_has_a_field_of_its_own_which_tags_leave_alone) {
    static const char expected[] = "\1\0\0\xfb\0"; /* no name, no tags, the flags, no services */
    size_t size;
    const unsigned leader = settle_unnamed();
    const selkie *engine = selkie_node_engine(election_node(leader));
    const unsigned char *data = selkie_member_data(engine, selkie_identity(engine), &size);
    struct datagram term = {.size = 8};
    assert_int_equal(size, sizeof expected - 1 + 8);
    assert_memory_equal(data, expected, sizeof expected - 1);
    memcpy(term.bytes, data + sizeof expected - 1, 8);
    assert_int_equal(election_number_at(&term, 0), named_at(leader, "").term);

    const struct election_record before = elected;
    assert_int_equal(selkie_node_set_tag(election_node(leader), "zone", "a"), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_memory_equal(elected.told, before.told, sizeof before.told);
}

ELECTION_TEST(the_superseded_calls_read_and_change_the_unnamed_election) {
    const unsigned first = settle_unnamed();
    selkie_node *node = election_node(first);
    struct selkie_node_leader leader;
    assert_true(selkie_node_leader(node, &leader) && leader.is_self);
    assert_int_equal(selkie_node_leader_candidates(node), 3);
    assert_int_equal(selkie_node_set_can_lead(node, false, 0), 0);
    assert_int_equal(selkie_node_raise_term(node, leader.term + 100), 0);
    assert_int_not_equal(named_wait("", leader.term + 100, SELKIE_S(5)), first);
    assert_int_equal(selkie_node_leader_voters(node), 2);
}
