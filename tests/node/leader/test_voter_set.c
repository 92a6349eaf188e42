/* The voter set. The fixture fails a test as soon as two members lead, or a term does not rise.
 * sim_node/voter_changes.c plays whole operations with many seeds. */
#include "node/election.h"

#include <string.h>

#include "common/test.h"

#include "node/core/state.h"

enum { SEED = 31, QUORUM = 2 };

#define FAILOVER_US SELKIE_S(25) /* until the other side has failed, and an election could be over */

static const struct voter_set *set_at(unsigned member) {
    return &table_find(election_node(member), ELECTION)->own.record.set;
}

static uint32_t held_at(unsigned member) {
    return seat_list_count_held(&set_at(member)->current);
}

static void crash_and_start(unsigned member) {
    network_crash(&cluster, member);
    election_start(member);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(election_node(member), SELKIE_S(4)), 0);
    network_run(&cluster, SELKIE_S(4));
    network_crash(&cluster, member);
}

/* Rules: P36.47, P36.52 */
ELECTION_TEST(no_split_of_four_to_six_voters_has_two_leaders) {
    for (unsigned voters = 4; voters <= 6; voters++) {
        for (unsigned beside_leader = 1; beside_leader < voters; beside_leader++) {
            election_settle_first(voters, voters, QUORUM, SEED);
            assert_int_equal(held_at(voters - 1), voters);
            cluster.partition = beside_leader;
            network_run(&cluster, FAILOVER_US);
            /* The leader stays with half of the voters. Otherwise the other side has a majority. */
            const bool stays = 2 * beside_leader >= voters;
            assert_int_equal(election_leads(0), stays);
            assert_int_equal(elected.terms, stays ? 1 : 2);

            /* After a power cut, only the snapshots know the voters. */
            for (unsigned i = 0; i < voters; i++) {
                crash_and_start(i);
            }
            network_run(&cluster, FAILOVER_US);
            assert_int_equal(named_holder(ELECTION) < (int)beside_leader, stays);
            network_free(&cluster);
        }
    }
}

/* Rules: P36.52 */
ELECTION_TEST(a_lower_quorum_gives_no_leader_to_the_smaller_side) {
    election_settle_first(3, 3, QUORUM, SEED);
    cluster.partition = 2;
    assert_int_equal(vote_in(election_node(2), ELECTION, 1), 0);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.48, P36.52 */
ELECTION_TEST(a_pair_fails_over_immediately_when_its_leader_leaves) {
    election_settle_first(2, 2, 1, SEED);
    assert_int_equal(selkie_node_leave(election_node(0), SELKIE_S(1)), 0);
    assert_int_equal(election_wait(1, 2, SELKIE_MS(500)), 1);
}

/* Rules: P36.48, P36.52 */
ELECTION_TEST(the_leader_keeps_its_term_when_most_voters_leave_the_election) {
    election_settle_first(5, 5, QUORUM, SEED);
    for (unsigned member = 2; member < 5; member++) {
        assert_int_equal(selkie_node_leave_election(election_node(member), ELECTION), 0);
    }
    network_run(&cluster, FAILOVER_US);
    assert_true(election_leads(0));
    assert_int_equal(elected.terms, 1);
    assert_int_equal(held_at(1), 2);
}

static bool drop_renewals(struct network *, struct datagram *datagram) {
    return !election_is_request(datagram, RENEW);
}

/* Rules: P36.52 */
ELECTION_TEST(the_vote_of_a_stopped_voter_counts_until_it_expires) {
    /* The leader has the first of two seats, so it renews its lease alone, and the vote of member 1 becomes free. */
    election_settle_first(2, 2, 1, SEED);
    cluster.on_election = NULL; /* the fixture knows no stop timeout */
    assert_int_equal(NAMED_JOIN(0, .name = ELECTION, .quorum = 1, .stop_timeout_us = SELKIE_S(10)), 0);
    cluster.on_datagram = drop_renewals;
    network_run(&cluster, SELKIE_S(5));

    /* Its host never confirms the stop, so its work may run until the lease ends. */
    const uint64_t lease_us = named_at(0, ELECTION).lease_us;
    assert_int_equal(selkie_node_leave(election_node(0), SELKIE_S(1)), 0);
    network_run(&cluster, SELKIE_MS(500));
    network_crash(&cluster, 0);
    network_run(&cluster, lease_us - SELKIE_MS(500));
    assert_false(election_leads(1));
    assert_int_equal(election_wait(1, 2, SELKIE_S(2)), 1);
}

static unsigned releases;

static bool count_releases_and_drop_replies(struct network *, struct datagram *datagram) {
    if (election_is_request(datagram, RELEASE)) {
        releases++;
    }
    return datagram->bytes[AT_KIND] != KIND_REPLY;
}

/* Rules: P36.48 */
ELECTION_TEST(a_leave_waits_at_most_a_second_for_the_other_voters) {
    election_settle_first(2, 2, 1, SEED);
    cluster.on_datagram = count_releases_and_drop_replies;
    releases = 0;
    assert_int_equal(selkie_node_leave(election_node(1), SELKIE_S(10)), 0);
    network_run(&cluster, SELKIE_MS(990));
    assert_false(cluster.members[1].left);
    assert_int_equal(releases, 10);
    network_run(&cluster, SELKIE_MS(500));
    assert_true(cluster.members[1].left);
}

static void confirm_stores(struct member *, struct selkie_host *host) {
    host->confirms_stores = true;
}

/* Rules: P36.48, P36.54 */
ELECTION_TEST(nothing_rests_on_a_record_before_it_is_stored) {
    election_settle_first(2, 1, 1, SEED);
    cluster.on_host = confirm_stores;
    election_start(1);
    network_run(&cluster, SELKIE_S(10));
    /* The leader has the first of two seats, so it needs no other voter to commit. */
    assert_int_equal(held_at(0), 2);
    assert_int_equal(selkie_node_leave_election(election_node(1), ELECTION), 0);
    assert_int_equal(vote_in(election_node(1), ELECTION, 1), 0);
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(held_at(0), 2);
    selkie_node_stored(election_node(1));
    network_run(&cluster, SELKIE_MS(100));
    assert_int_equal(held_at(0), 1);
}

/* Rules: P36.54 */
ELECTION_TEST(a_change_is_not_committed_before_most_new_voters_have_stored_it) {
    election_settle_first(3, 1, 1, SEED);
    cluster.on_host = confirm_stores;
    election_start(1);
    election_start(2);
    network_run(&cluster, SELKIE_S(10));
    assert_int_equal(set_at(0)->next.count, 3);
    selkie_node_stored(election_node(1));
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(set_at(0)->next.count, 0);
    assert_int_equal(held_at(0), 3);
}

/* Rules: P36.55 */
ELECTION_TEST(a_failed_voter_keeps_only_a_seat_that_the_quorum_needs) {
    election_settle_first(4, 4, QUORUM, SEED);
    network_crash(&cluster, 3);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(set_at(1)->current.count, 3);
    network_crash(&cluster, 2);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(set_at(1)->current.count, 2 * QUORUM - 1);
    assert_int_equal(held_at(1), 2);

    /* That seat lets member 2 replace the leader. */
    network_crash(&cluster, 0);
    election_start(2);
    (void)election_wait(1, 3, FAILOVER_US);
}

/* Rules: P36.55 */
ELECTION_TEST(the_set_of_a_site_at_rest_does_not_change) {
    for (unsigned voters = 1; voters <= SEATS_MAX + 8; voters += 5) {
        election_settle_first(voters, voters, 1, SEED);
        network_run(&cluster, SELKIE_S(5));
        const struct voter_set before = *set_at(0);
        network_run(&cluster, SELKIE_S(20));
        assert_false(voter_set_is_newer(set_at(0), &before));
        assert_int_equal(held_at(voters - 1), voters < SEATS_MAX ? voters : SEATS_MAX);
        network_free(&cluster);
    }
}

/* Rules: P36.50, P36.53 */
ELECTION_TEST(new_voters_beside_a_cut_off_voter_learn_its_set) {
    election_settle_first(5, 3, QUORUM, SEED);
    cluster.partition = 2;
    network_run(&cluster, FAILOVER_US);
    for (unsigned member = 3; member < 5; member++) {
        network_start(&cluster, member, "10.0.0.3");
        assert_int_equal(NAMED_JOIN(member, .name = ELECTION, .quorum = QUORUM, .priority = 9), 0);
    }
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(elected.terms, 1);
    assert_int_equal(named_at(4, ELECTION).missing_voters, 2);
}

static bool drop_requests_to_most(struct network *network, struct datagram *datagram) {
    const bool is_to_pair = selkie_inet_same_address(&datagram->to, &network->members[0].address) ||
                            selkie_inet_same_address(&datagram->to, &network->members[1].address);
    const bool is_from_pair = selkie_inet_same_address(&datagram->from, &network->members[0].address) ||
                              selkie_inet_same_address(&datagram->from, &network->members[1].address);
    return datagram->bytes[AT_KIND] != KIND_REQUEST || is_to_pair == is_from_pair;
}

/* Rules: P36.53 */
ELECTION_TEST(the_first_leader_needs_most_of_the_active_voters) {
    election_form(5, QUORUM, SEED);
    cluster.on_datagram = drop_requests_to_most;
    assert_int_equal(NAMED_JOIN(0, .name = ELECTION, .quorum = QUORUM, .priority = 1), 0);
    assert_true(election_wait(0, 5, FAILOVER_US) >= 2);
}

/* Rules: P36.52 */
ELECTION_TEST(a_voter_that_has_stopped_with_the_others_does_not_lead_alone) {
    election_settle_first(3, 3, 1, SEED);
    for (unsigned member = 0; member < 3; member++) {
        assert_int_equal(selkie_node_leave_election(election_node(member), ELECTION), 0);
    }
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(held_at(1), 0);
    network_crash(&cluster, 0); /* or they vote again, out of reach */
    network_crash(&cluster, 2);
    assert_int_equal(vote_in(election_node(1), ELECTION, 1), 0);
    network_run(&cluster, FAILOVER_US);
    assert_int_equal(named_holder(ELECTION), NOBODY);
    assert_int_not_equal(named_at(1, ELECTION).missing_voters, 0);
    assert_int_equal(selkie_node_drop_missing_voters(election_node(1), ELECTION), 0);
    assert_int_equal(named_wait(ELECTION, 0, SELKIE_S(6)), 1);
}

/* Rules: P36.51 */
ELECTION_TEST(voters_that_return_under_other_names_take_their_seats) {
    election_settle_first(3, 3, QUORUM, SEED);
    for (unsigned member = 0; member < 3; member++) {
        assert_int_equal(selkie_node_leave(election_node(member), SELKIE_S(4)), 0);
    }
    static const char *const names[] = {"new-0", "new-1", "new-2"};
    for (unsigned member = 0; member < 3; member++) {
        network_run(&cluster, SELKIE_S(4));
        network_crash(&cluster, member);
    }
    for (unsigned member = 0; member < 3; member++) {
        cluster.options.name = names[member];
        election_start(member);
    }
    (void)election_wait(0, 3, FAILOVER_US);
}

/* Rules: P36.48 */
ELECTION_TEST(a_retired_voter_does_not_lead_behind_a_cut) {
    election_settle_first(2, 2, 1, SEED);
    leave(1);
    cluster.partition = 1;
    election_start(1);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.54 */
ELECTION_TEST(a_new_leader_gives_the_set_its_term) {
    election_settle_first(3, 3, QUORUM, SEED);
    assert_int_equal(selkie_node_transfer_leader(election_node(0), ELECTION, NULL), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(elected.terms, 2);
    assert_int_equal(set_at(0)->term, election_term_at(0));
    assert_int_equal(set_at(0)->number, 0);
}

static bool drop_votes(struct network *, struct datagram *datagram) {
    return !election_is_request(datagram, VOTE);
}

/* Rules: P36.50 */
ELECTION_TEST(a_stop_brings_its_floor_and_ends_a_campaign) {
    election_settle_first(3, 3, QUORUM, SEED);
    const struct election *candidate = table_find(election_node(1), ELECTION);
    cluster.on_datagram = drop_votes;
    assert_int_equal(selkie_node_transfer_leader(election_node(0), ELECTION, &cluster.members[1].address), 0);
    network_run(&cluster, SELKIE_MS(200));
    assert_int_equal(candidate->campaign.role, ROLE_CANDIDATE);

    /* Only member 2 knows of a later term, as if it had voted for another candidate. */
    const uint64_t term = candidate->campaign.term, later_term = term + 100;
    table_find(election_node(2), ELECTION)->terms.floor = later_term;
    assert_int_equal(selkie_node_leave_election(election_node(2), ELECTION), 0);
    network_run(&cluster, SELKIE_MS(20));
    assert_false(candidate->campaign.role == ROLE_CANDIDATE && candidate->campaign.term == term);
    cluster.on_datagram = NULL;
    (void)election_wait(0, 3, SELKIE_S(5));
    assert_true(elected.highest_term > later_term);
}

/* Rules: P33.1 */
ELECTION_TEST(the_set_of_another_cluster_is_ignored) {
    election_settle_first(3, 3, QUORUM, SEED);
    cluster.options.cluster = "other";
    crash_and_start(1);
    assert_int_equal(set_at(1)->term, 0);
}

static void keep_no_snapshot(struct member *, struct selkie_host *host) {
    host->write_snapshot = NULL;
}

/* Rules: P36.55 */
ELECTION_TEST(stateless_voters_warn_of_a_quorum_that_is_no_majority) {
    for (unsigned voters = 3; voters <= 4; voters++) {
        election_settle_first(voters, voters, QUORUM, SEED);
        network_run(&cluster, SELKIE_S(20));
        assert_int_equal(network_logged(&cluster, 0, "can cause two leaders"), 0);
        cluster.on_host = keep_no_snapshot;
        for (unsigned i = 0; i < voters; i++) {
            crash_and_start(i);
        }
        const unsigned leader = election_wait(0, voters, FAILOVER_US);
        network_run(&cluster, SELKIE_S(60));
        assert_int_equal(network_logged(&cluster, leader, "give the 4 voters snapshots, or the quorum 3"), voters == 4);
        network_free(&cluster);
    }
}

/* ---- Counting ---- */

enum { A = 2, B = 4, C = 6, D = 8, E = 10, NEW_ID = 100 }; /* each is the hash of a name, and the ID of its holder */

#define HELD(voter) {.name = {.hash = (voter)}, .id = (voter), .free_at = NEVER}
#define STOPPED(voter) {.name = {.hash = (voter)}, .id = (voter)}
#define HOLDER(voter) {.name = {.hash = (voter)}, .id = (voter)}
#define RETURNED(voter) {.name = {.hash = (voter)}, .id = NEW_ID + (voter), .stopped_id = (voter)}

static bool do_satisfy(const struct voter_set *set, struct supporter one, struct supporter other) {
    return voter_set_is_satisfied(set, &(struct support){.quorum = 1, .count = 2, .supporters = {one, other}});
}

/* Rules: P36.52 */
ELECTION_TEST(a_change_needs_most_of_both_lists) {
    const struct voter_set set = {.current = {3, {HELD(A), HELD(B), HELD(C)}},
                                  .next = {3, {HELD(B), HELD(C), HELD(D)}}};
    assert_true(do_satisfy(&set, (struct supporter)HOLDER(B), (struct supporter)HOLDER(C)));
    assert_false(do_satisfy(&set, (struct supporter)HOLDER(A), (struct supporter)HOLDER(B)));
    assert_false(do_satisfy(&set, (struct supporter)HOLDER(C), (struct supporter)HOLDER(D)));
}

/* Rules: P36.51, P36.52 */
ELECTION_TEST(most_seats_need_a_holder_if_the_quorum_is_no_majority) {
    /* A could lead alone, as the only holder. */
    const struct voter_set set = {.current = {3, {HELD(A), STOPPED(B), STOPPED(C)}}};
    assert_false(do_satisfy(&set, (struct supporter)RETURNED(B), (struct supporter)RETURNED(C)));
    assert_true(do_satisfy(&set, (struct supporter)HOLDER(A), (struct supporter)RETURNED(C)));

    /* A has stopped twice since, so its record no longer says that the seat has stopped. */
    const struct supporter returned_twice = {.name = {.hash = A}, .id = NEW_ID + 1, .stopped_id = NEW_ID};
    assert_false(do_satisfy(&set, returned_twice, (struct supporter)RETURNED(C)));
}

/* Rules: P36.51 */
ELECTION_TEST(stateless_strangers_take_seats_but_hold_none) {
    struct voter_set set = {.current = {4, {HELD(A), HELD(B), HELD(C), HELD(D)}}};
    FOR_EACH_SEAT (&set.current, seat) {
        seat->name.is_stateless = true;
    }
    const struct supporter stranger = {.name = {E, true}, .id = E};
    assert_true(do_satisfy(&set, (struct supporter)HOLDER(A), stranger));
    assert_false(do_satisfy(&set, (struct supporter)HOLDER(B), stranger)); /* it leaves the first seat to A */
    set.current.count = 2;
    assert_false(do_satisfy(&set, stranger, (struct supporter){.name = {NEW_ID, true}, .id = NEW_ID}));
}

/* ---- The format ---- */

enum { AT_RECORD = AT_TERM + 8 + 4 + 8, AT_VERSION = AT_RECORD + 1 + 4 + 4 + 2 + 8, AT_SEATS = AT_VERSION + 8 + 4 };

static struct datagram renewal, reply;

static bool keep_renewal(struct network *network, struct datagram *datagram) {
    if (election_is_request(datagram, RENEW) && selkie_inet_same_address(&datagram->to, &network->members[1].address)) {
        renewal = *datagram;
    }
    return true;
}

static bool keep_reply(struct network *, struct datagram *datagram) {
    if (datagram->bytes[AT_KIND] == KIND_REPLY) {
        reply = *datagram;
    }
    return false;
}

/* Returns the size of the reply, or 0. */
static size_t deliver(const struct datagram *request) {
    reply.size = 0;
    cluster.on_datagram = keep_reply;
    selkie_node_receive(election_node(1), &request->from, request->bytes, request->size);
    return reply.size;
}

static void record_renewal(unsigned members) {
    election_settle_first(members, 3, QUORUM, SEED);
    cluster.on_datagram = keep_renewal;
    network_run(&cluster, SELKIE_S(1));
    cluster.on_datagram = NULL;
}

/* Rules: P36.49, P36.50 */
ELECTION_TEST(a_request_with_an_older_set_is_refused_without_a_larger_reply) {
    record_renewal(4);
    assert_int_equal(renewal.bytes[AT_SEATS], 3);
    assert_int_equal(deliver(&renewal), renewal.size);
    assert_true(reply.bytes[AT_TYPE] & IS_GRANTED);

    cluster.on_datagram = NULL;
    election_start(3);
    network_run(&cluster, SELKIE_S(6));
    assert_in_range(deliver(&renewal), 1, renewal.size);
    assert_false(reply.bytes[AT_TYPE] & IS_GRANTED);

    /* With three seats again, the reply has space for our record. */
    cluster.on_datagram = NULL;
    leave(3);
    assert_int_equal(deliver(&renewal), renewal.size);
    assert_false(reply.bytes[AT_TYPE] & IS_GRANTED);
}

/* Rules: P36.49 */
ELECTION_TEST(a_request_with_an_invalid_record_is_ignored) {
    record_renewal(3);
    struct datagram request = renewal;
    for (request.size = AT_RECORD + 1; request.size < renewal.size; request.size++) {
        assert_int_equal(deliver(&request), 0);
    }
    request = renewal;
    request.bytes[AT_SEATS] = SEATS_MAX + 1;
    request.size = 500;
    assert_int_equal(deliver(&request), 0);
    request = renewal;
    memset(request.bytes + AT_SEATS + 1 + 4, 0, 4); /* a held seat without an ID */
    assert_int_equal(deliver(&request), 0);
    request = renewal;
    request.bytes[AT_VERSION + 1]++; /* a term above the floor */
    assert_int_equal(deliver(&request), 0);
}
