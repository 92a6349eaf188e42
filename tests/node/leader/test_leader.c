/* Leader election in whole clusters: who leads, when that changes, and in which term. */
#include "node/election.h"

#include <string.h>

#include "common/test.h"

#define FAR_TERM UINT64_C(4000000000000000)

static void assert_stays(unsigned leader, uint64_t duration_us) {
    const struct election_record before = elected;
    network_run(&cluster, duration_us);
    assert_int_equal(election_agreed(0, cluster.count), leader);
    assert_memory_equal(elected.told, before.told, sizeof before.told);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(election_node(member), SELKIE_S(1)), 0);
    network_run(&cluster, SELKIE_MS(50));
    network_crash(&cluster, member);
}

/* Rules: P36.2, P36.16 */
ELECTION_TEST(the_first_in_the_order_leads) {
    struct selkie_inet order[2];
    unsigned leader = election_settle(5, 3, 1);
    assert_int_equal(selkie_node_owners(election_node(0), ELECTION, strlen(ELECTION), NULL, order, 2), 2);
    assert_true(selkie_inet_same_address(&order[0], &cluster.members[leader].address));
    assert_stays(leader, SELKIE_S(60));
    leave(leader);
    leader = election_wait(0, 5, SELKIE_S(1));
    assert_true(selkie_inet_same_address(&order[1], &cluster.members[leader].address));
    assert_int_equal(elected.terms, 2);
}

/* Rules: P36.16 */
ELECTION_TEST(a_member_that_is_alone_waits_for_its_seeds) {
    election_form(1, 1, 1);
    network_run(&cluster, SELKIE_S(15));
    assert_false(election_leads(0));
    (void)election_wait(0, 1, SELKIE_S(1));
}

ELECTION_TEST(many_voters_elect_a_leader) {
    assert_stays(election_settle(ELECTION_MEMBERS_MAX, ELECTION_MEMBERS_MAX, 1), SELKIE_S(10));
}

/* Rules: P36.28 */
ELECTION_TEST(changes_of_tags_and_services_leave_the_leader_alone) {
    unsigned leader = election_settle(3, 2, 3);
    const struct election_record before = elected;
    selkie_node *node = election_node(leader);
    assert_int_equal(selkie_node_set_tag(node, "zone", "a"), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(offer_service(node, "web", 80, true), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(selkie_node_drain_instance(node, "web", NULL, true), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_memory_equal(elected.told, before.told, sizeof before.told);
}

/* Rules: P36.28 */
ELECTION_TEST(tags_cannot_displace_the_term) {
    /* The section's kind and size; the election, no service, a candidate with a voter set, priority 0 and quorum 2.
     * The term follows. */
    static const char expected[] = "\2\x16\0" ELECTION "\0\0\3\0\2\0\0\0";
    enum { AT_SECTION = 5 }; /* after the version, no name, no tags, the flags and no services */
    char value[SELKIE_DATA_MAX] = "";
    size_t size;
    unsigned leader = election_settle(3, 2, 4);
    const selkie *engine = selkie_node_engine(election_node(leader));
    const unsigned char *data = selkie_member_data(engine, selkie_identity(engine), &size);
    struct datagram term = {.size = 8};
    assert_int_equal(size, AT_SECTION + sizeof expected - 1 + 8);
    assert_memory_equal(data + AT_SECTION, expected, sizeof expected - 1);
    memcpy(term.bytes, data + size - 8, 8);
    assert_int_equal(election_number_at(&term, 0), election_term_at(leader));
    memset(value, 'x', SELKIE_DATA_MAX - size - strlen("k="));
    assert_int_equal(selkie_node_set_tag(election_node(leader), "k", value), SELKIE_NODE_E_TOO_LARGE);
    assert_int_equal(selkie_node_set_tag(election_node(leader), "k", value + 1), 0);
    assert_stays(leader, SELKIE_S(5));
}

ELECTION_TEST(only_the_side_with_the_quorum_has_a_leader) {
    for (uint64_t seed = 1; seed <= 5; seed++) {
        (void)election_settle(5, 3, seed);
        cluster.partition = 2 + seed % 2;
        unsigned first = seed % 2 ? 0 : 2, minority = seed % 2 ? 3 : 0;
        network_run(&cluster, SELKIE_S(30));
        int leader = election_agreed(first, first + 3);
        assert_in_range(leader, first, first + 2);
        assert_int_equal(election_leader_at(minority), NOBODY);
        assert_int_equal(election_leader_at(minority + 1), NOBODY);
        cluster.partition = 0;
        network_run(&cluster, SELKIE_S(30));
        assert_int_equal(election_agreed(0, 5), leader);
        network_free(&cluster);
    }
}

/* Rules: P36.22 */
ELECTION_TEST(a_leader_that_lost_its_quorum_steps_down) {
    (void)election_settle(3, 3, 5);
    cluster.partition = 2;
    network_run(&cluster, SELKIE_S(30));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(election_leader_at(i), NOBODY);
    }
    cluster.partition = 0;
    (void)election_wait(0, 3, SELKIE_S(60));
}

/* When it returns, it knows the members before it knows which of them leads. */
/* Rules: P36.10, P36.17 */
ELECTION_TEST(a_member_that_was_cut_off_leaves_the_leader_alone) {
    for (uint64_t seed = 1; seed <= 10; seed++) {
        unsigned leader = election_settle(20, 11, seed);
        assert_int_not_equal(leader, 19);
        cluster.partition = 19;
        network_run(&cluster, SELKIE_S(60));
        cluster.partition = 0;
        network_run(&cluster, SELKIE_S(10));
        assert_int_equal(election_agreed(0, 20), leader);
        assert_int_equal(elected.terms, 1);
        network_free(&cluster);
    }
}

ELECTION_TEST(the_leader_stays_while_the_others_restart_in_turn) {
    unsigned leader = election_settle(3, 2, 6);
    for (unsigned i = 1; i <= 4; i++) {
        unsigned follower = (leader + 1 + i % 2) % 3;
        network_crash(&cluster, follower);
        election_start(follower);
        network_run(&cluster, SELKIE_S(4));
    }
    assert_int_equal(election_agreed(0, 3), leader);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.23 */
ELECTION_TEST(a_leader_steps_down_when_it_moves_but_not_for_a_new_quorum) {
    unsigned leader = election_settle(3, 2, 7);
    assert_int_equal(vote_in(election_node(leader), ELECTION, 3), 0);
    assert_stays(leader, SELKIE_S(5));
    cluster.members[leader].address = network_address("10.0.0.9:7946");
    assert_int_equal(selkie_node_move(election_node(leader), &cluster.members[leader].address), 0);
    assert_false(election_leads(leader));
    (void)election_wait(0, 3, SELKIE_S(6));
}

/* ---- Terms ---- */

static bool isolate_the_first_leader(struct network *network, struct datagram *datagram) {
    const struct selkie_inet *leader = &network->alias_for;
    return !selkie_inet_same_address(&datagram->from, leader) && !selkie_inet_same_address(&datagram->to, leader);
}

/* Another member leads and leaves while the first leader is paused or cut off. */
/* Rules: P36.14 */
ELECTION_TEST(a_leader_that_returns_does_not_keep_its_old_term) {
    for (unsigned run = 0; run < 4; run++) {
        unsigned first = election_settle(5, 3, 11 + run), second = first;
        cluster.members[first].paused_until = run < 2 ? cluster.now + SELKIE_S(20) : 0;
        cluster.alias_for = cluster.members[first].address;
        cluster.on_datagram = isolate_the_first_leader;
        network_run(&cluster, SELKIE_S(15));
        for (unsigned i = 0; i < 5; i++) {
            second = i != first && election_leads(i) ? i : second;
        }
        assert_int_not_equal(second, first);
        leave(second);
        cluster.on_datagram = NULL;
        network_run(&cluster, SELKIE_S(30));
        assert_int_equal(election_term_at(election_wait(0, 5, 0)), elected.highest_term);
        assert_true(elected.terms >= 3);
        network_free(&cluster);
    }
}

static void restart_all(bool keeps_snapshots, uint64_t wall_clock_ms) {
    for (unsigned i = 0; i < cluster.count; i++) {
        network_crash(&cluster, i);
    }
    for (unsigned i = 0; i < cluster.count; i++) {
        cluster.members[i].snapshot_size = keeps_snapshots ? cluster.members[i].snapshot_size : 0;
        selkie_inet_set_generation(&cluster.members[i].address, wall_clock_ms);
        election_start(i);
    }
}

/* Rules: P36.11, P36.12, P36.13 */
ELECTION_TEST(terms_rise_with_snapshots_or_with_right_clocks) {
    unsigned leader = election_settle(3, 2, 15);
    uint64_t start_ms = selkie_inet_generation(&cluster.members[0].address), term = election_term_at(leader);
    restart_all(false, start_ms + 20000);
    assert_true(election_term_at(election_wait(0, 3, SELKIE_S(10))) > term);
    assert_int_equal(selkie_node_raise_election_term(election_node(0), ELECTION, FAR_TERM),
                     0); /* as by a clock that was once ahead */
    network_run(&cluster, SELKIE_S(5));
    term = election_term_at(election_wait(0, 3, 0));
    restart_all(true, 1);
    assert_true(election_term_at(election_wait(0, 3, SELKIE_S(10))) > term);
}

/* Rules: P36.14, P36.15 */
ELECTION_TEST(any_member_can_raise_the_term) {
    for (unsigned run = 0; run < 8; run++) {
        unsigned member = run / 2;
        election_form(4, 2, 16 + run);
        assert_int_equal(selkie_node_leave_election(election_node(3), ELECTION), 0);
        unsigned leader = election_wait(0, 4, SELKIE_S(10));
        uint64_t term = election_term_at(leader);
        assert_int_equal(selkie_node_raise_election_term(election_node(member), ELECTION, term - 1), 0);
        assert_stays(leader, SELKIE_S(5));
        assert_int_equal(selkie_node_raise_election_term(election_node(member), ELECTION, term), 0);
        assert_true(election_term_at(election_wait(0, 4, SELKIE_S(2))) > term);
        assert_int_equal(
            selkie_node_raise_election_term(election_node(member), ELECTION, SELKIE_NODE_RAISED_TERM_MAX + 1),
            SELKIE_NODE_E_INVALID);
        assert_int_equal(selkie_node_raise_election_term(election_node(member), ELECTION, SELKIE_NODE_RAISED_TERM_MAX),
                         0);
        assert_true(election_term_at(election_wait(0, 4, SELKIE_S(2))) > SELKIE_NODE_RAISED_TERM_MAX);
        network_free(&cluster);
    }
}

/* ---- Voters ---- */

ELECTION_TEST(candidates_are_counted) {
    (void)election_settle(3, 2, 3);
    for (unsigned expected = 3; expected > 0; expected--) {
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(named_at(i, ELECTION).candidates, expected);
        }
        assert_int_equal(selkie_node_leave_election(election_node(expected - 1), ELECTION), 0);
        network_run(&cluster, SELKIE_S(2));
    }
    assert_int_equal(named_at(0, ELECTION).candidates, 0);
}
