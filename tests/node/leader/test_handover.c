/* The voluntary end of a term in two steps, and handovers. */
#include "node/election.h"

#include <string.h>

#include "common/test.h"

enum { LEADER = 2, OBSERVER = 3 };

static uint64_t first_term;

/* Three voters, of which a higher member has a higher priority, and an observer. */
static void settle(const char *name, uint32_t quorum, uint64_t stop_timeout_us) {
    named_form(4, 1);
    for (unsigned i = 0; i < OBSERVER; i++) {
        assert_int_equal(
            NAMED_JOIN(i, .name = name, .quorum = quorum, .priority = i, .stop_timeout_us = stop_timeout_us), 0);
    }
    assert_int_equal(named_wait(name, 0, SELKIE_S(6)), LEADER);
    network_run(&cluster, SELKIE_S(2));
    first_term = named_at(LEADER, name).term;
}

static int transfer(unsigned caller, const char *name, unsigned to) {
    return selkie_node_transfer_leader(election_node(caller), name, &cluster.members[to].address);
}

/* ---- Two steps ---- */

enum ending { SUSPEND, LEAVE_ELECTION, FAIL, LOSE_SERVICE, HAND_OVER, ENDING_COUNT };

static int end_voluntarily(enum ending ending) {
    selkie_node *node = election_node(LEADER);
    switch (ending) {
    case SUSPEND:
        return selkie_node_set_candidate(node, "db", false);
    case LEAVE_ELECTION:
        return selkie_node_leave_election(node, "db");
    case FAIL:
        return selkie_node_step_down(node, "db", first_term);
    case LOSE_SERVICE:
        return NAMED_JOIN(LEADER, .name = "db", .quorum = 2, .service = "none", .stop_timeout_us = UINT64_MAX);
    default:
        return selkie_node_transfer_leader(node, "db", NULL);
    }
}

/* Rules: P36.34 */
ELECTION_TEST(every_voluntary_end_waits_for_the_host) {
    for (enum ending ending = 0; ending < ENDING_COUNT; ending++) {
        settle("db", 2, UINT64_MAX);
        selkie_node_confirm_stop(election_node(LEADER), "db", first_term); /* it was not told to stop */
        assert_int_equal(end_voluntarily(ending), 0);
        assert_true(elected.latest[LEADER].is_self && elected.latest[LEADER].must_stop);
        selkie_node_confirm_stop(election_node(LEADER), "db", first_term - 1);
        for (unsigned i = 0; i < 50; i++) {
            network_run(&cluster, SELKIE_MS(200));
            assert_in_range(named_at(LEADER, "db").lease_us, SELKIE_MS(1700), SELKIE_S(3));
        }
        assert_int_equal(named_at(OBSERVER, "db").term, first_term);
        selkie_node_confirm_stop(election_node(LEADER), "db", first_term);
        assert_false(elected.latest[LEADER].is_self);
        assert_int_equal(named_at(LEADER, "db").backoff_us, ending == FAIL ? SELKIE_S(5) : 0);
        assert_int_equal(named_wait("db", first_term, SELKIE_MS(900)), 1);
        network_free(&cluster);
    }
}

/* Rules: P36.34 */
ELECTION_TEST(a_term_that_is_ending_does_not_resume) {
    settle(ELECTION, 2, SELKIE_S(30));
    assert_int_equal(selkie_node_leave_election(election_node(LEADER), ELECTION), 0);
    assert_int_equal(NAMED_JOIN(LEADER, .name = ELECTION, .quorum = 2, .priority = 9, .stop_timeout_us = SELKIE_S(30)),
                     0);
    network_run(&cluster, SELKIE_S(5));
    assert_true(named_at(LEADER, ELECTION).must_stop && election_leads(LEADER));
    selkie_node_confirm_stop(election_node(LEADER), ELECTION, first_term);
    assert_int_equal(named_wait(ELECTION, first_term, SELKIE_MS(900)), LEADER);
}

static void confirm_at_once(struct member *member, const struct selkie_node_election *election) {
    if (election->must_stop) {
        selkie_node_confirm_stop(member->node, election->name, election->term);
    }
}

ELECTION_TEST(the_host_may_confirm_in_the_callback) {
    settle("db", 2, UINT64_MAX);
    cluster.on_election = confirm_at_once;
    assert_int_equal(end_voluntarily(LEAVE_ELECTION), 0);
    assert_int_equal(named_wait("db", first_term, SELKIE_MS(900)), 1);
}

static void crash_at_once(struct member *member, const struct selkie_node_election *election) {
    if (election->must_stop) {
        network_crash(&cluster, (unsigned)(member - cluster.members));
    }
}

ELECTION_TEST(the_host_may_free_the_node_in_the_callback) {
    settle("db", 2, UINT64_MAX);
    cluster.on_election = crash_at_once;
    assert_int_equal(end_voluntarily(SUSPEND), 0);
    assert_int_equal(named_wait("db", first_term, SELKIE_S(20)), 1);
}

enum loss { STOP_TIMEOUT, HIGHER_TERM, LEAVE_CLUSTER, MOVE, LOSS_COUNT };

/* Returns when the lease ends that the host read last. */
static uint64_t lose_term(enum loss loss) {
    selkie_node *node = election_node(LEADER);
    if (loss == STOP_TIMEOUT) {
        assert_int_equal(end_voluntarily(SUSPEND), 0);
        network_run(&cluster, SELKIE_S(5) - 1);
    }
    uint64_t lease_us = named_at(LEADER, "db").lease_us, lease_ends = cluster.now + lease_us;
    assert_true(lease_us > SELKIE_MS(1700));
    if (loss == HIGHER_TERM) {
        assert_int_equal(selkie_node_raise_election_term(node, "db", first_term), 0);
    } else if (loss == LEAVE_CLUSTER) {
        assert_int_equal(selkie_node_leave(node, SELKIE_S(1)), 0);
    } else if (loss == MOVE) {
        cluster.members[LEADER].address = network_address("10.0.0.9:7946");
        assert_int_equal(selkie_node_move(node, &cluster.members[LEADER].address), 0);
    }
    network_run(&cluster, SELKIE_MS(1));
    assert_false(elected.latest[LEADER].is_self);
    return lease_ends;
}

/* Rules: P36.35 */
ELECTION_TEST(the_votes_of_a_lost_term_are_kept_until_the_host_has_stopped) {
    for (unsigned run = 0; run < 2 * LOSS_COUNT; run++) {
        bool confirms = run % 2 == 1;
        settle("db", 2, SELKIE_S(5));
        uint64_t lease_ends = lose_term(run / 2);
        if (confirms) {
            selkie_node_confirm_stop(election_node(LEADER), "db", first_term);
        }
        network_run(&cluster, lease_ends - cluster.now - 1);
        assert_int_equal(elected.terms, confirms ? 2 : 1);
        network_run(&cluster, SELKIE_MS(1500));
        assert_int_equal(elected.terms, 2);
        network_free(&cluster);
    }
}

static void count_terms_without_gap(struct member *member, const struct selkie_node_election *election) {
    (void)member;
    assert_false(election->is_self && elected.latest[0].is_self);
    elected.latest[0] = *election;
    elected.terms += election->is_self;
}

/* Rules: P36.24 */
ELECTION_TEST(the_host_learns_of_the_end_of_a_term_before_the_next_begins) {
    named_form(1, 2);
    cluster.on_election = count_terms_without_gap;
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
    (void)named_wait("db", 0, SELKIE_S(20));
    cluster.members[0].paused_until = cluster.now + SELKIE_S(10);
    network_run(&cluster, SELKIE_S(11));
    assert_int_equal(elected.terms, 2);
}

/* ---- Handovers ---- */

/* Rules: P36.36, P36.37 */
ELECTION_TEST(any_member_can_hand_the_lead_to_any_candidate) {
    for (unsigned run = 0; run < 4; run++) {
        const char *name = run % 3 == 0 ? ELECTION : "db";
        settle(name, 2, 0);
        assert_in_range(named_at(LEADER, name).lease_us, 1, SELKIE_S(3));
        assert_int_equal(transfer(run, name, 0), 0);
        assert_int_equal(named_wait(name, first_term, SELKIE_MS(900)), 0);
        uint64_t term = named_at(0, name).term;
        assert_int_equal(selkie_node_transfer_leader(election_node(run), name, NULL), 0);
        assert_int_equal(named_wait(name, term, SELKIE_MS(1500)), LEADER);
        network_run(&cluster, SELKIE_S(6));
        assert_int_equal(elected.terms, 3);
        network_free(&cluster);
    }
}

/* Rules: P36.36 */
ELECTION_TEST(a_handover_needs_a_leader_and_another_candidate) {
    settle("db", 2, 0);
    assert_int_equal(transfer(0, "db", LEADER), 0);
    assert_int_equal(transfer(0, "db", OBSERVER), SELKIE_NODE_E_NOT_CANDIDATE);
    assert_int_equal(transfer(OBSERVER, "db", OBSERVER), SELKIE_NODE_E_NOT_CANDIDATE);
    assert_int_equal(NAMED_JOIN(0, .name = "vacant", .quorum = 2), 0);
    assert_int_equal(transfer(0, "vacant", 1), SELKIE_NODE_E_NO_LEADER);
    assert_int_equal(selkie_node_set_candidate(election_node(0), "db", false), 0);
    assert_int_equal(selkie_node_set_candidate(election_node(1), "db", false), 0);
    cluster.members[OBSERVER].paused_until = cluster.now + SELKIE_S(1);
    network_run(&cluster, SELKIE_MS(900));
    assert_int_equal(selkie_node_transfer_leader(election_node(LEADER), "db", NULL), SELKIE_NODE_E_NOT_CANDIDATE);
    assert_int_equal(transfer(OBSERVER, "db", 0), 0); /* it does not know yet, but the leader does */
    network_run(&cluster, SELKIE_S(6));
    assert_int_equal(selkie_node_set_candidate(election_node(0), "db", true), 0);
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(named_at(LEADER, "db").term, first_term);
}

static struct datagram first_transfer;
static unsigned transfers, releases;

static bool drop_the_first_requests(struct network *network, struct datagram *datagram) {
    if (election_is_request(datagram, TRANSFER)) {
        first_transfer = *datagram;
        return ++transfers > 3;
    }
    bool is_for_successor = selkie_inet_same_address(&datagram->to, &network->members[0].address);
    return !election_is_request(datagram, RELEASE) || !is_for_successor || ++releases > 2;
}

/* Rules: P36.36, P36.37 */
ELECTION_TEST(lost_requests_are_repeated_and_late_ones_ignored) {
    settle("db", 2, 0);
    cluster.on_datagram = drop_the_first_requests;
    assert_int_equal(transfer(OBSERVER, "db", 0), 0);
    assert_int_equal(named_wait("db", first_term, SELKIE_S(2)), 0);
    assert_int_equal(transfer(0, "db", LEADER), 0);
    assert_int_equal(named_wait("db", first_term, SELKIE_S(1)), LEADER);
    network_send(&cluster, &first_transfer.from, &first_transfer.to, first_transfer.bytes, first_transfer.size);
    network_run(&cluster, SELKIE_S(6));
    assert_int_equal(elected.terms, 3);
    assert_in_range(transfers, 4, 8);
}

/* Rules: P36.37 */
ELECTION_TEST(another_candidate_leads_if_the_successor_does_not) {
    for (unsigned has_crashed = 0; has_crashed < 2; has_crashed++) {
        settle("db", 2, UINT64_MAX);
        assert_int_equal(transfer(LEADER, "db", 0), 0);
        if (has_crashed) {
            network_crash(&cluster, 0);
        } else {
            assert_int_equal(selkie_node_set_candidate(election_node(0), "db", false), 0);
        }
        selkie_node_confirm_stop(election_node(LEADER), "db", first_term);
        assert_int_equal(named_wait("db", first_term, has_crashed ? SELKIE_S(4) : SELKIE_S(1)), LEADER);
        network_free(&cluster);
    }
}

static bool cut_off_the_leader(struct network *network, struct datagram *datagram) {
    const struct selkie_inet *leader = &network->members[LEADER].address;
    return !selkie_inet_same_address(&datagram->from, leader) && !selkie_inet_same_address(&datagram->to, leader);
}

/* Rules: P36.37 */
ELECTION_TEST(a_superseded_handover_does_not_spoil_the_next) {
    settle("db", 1, UINT64_MAX); /* this quorum lets both sides of the cut lead */
    assert_int_equal(transfer(LEADER, "db", 1), 0);
    cluster.on_election = NULL; /* it would fail the test, because there will be two leaders */
    cluster.on_datagram = cut_off_the_leader;
    network_run(&cluster, SELKIE_S(30));
    cluster.on_datagram = NULL;
    network_run(&cluster, SELKIE_S(30));
    const uint64_t term = named_at(1, "db").term;
    assert_true(named_at(1, "db").is_self && term > first_term);
    assert_int_equal(transfer(1, "db", 0), 0);
    selkie_node_confirm_stop(election_node(1), "db", term);
    network_run(&cluster, SELKIE_S(3));
    assert_true(named_at(0, "db").is_self);
}
