/* The voter: one node, to which the test sends the requests of made-up campaigns. */
#include "node/election.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "node/core/state.h"

#define BINDS_US SELKIE_MS(3200)
#define TERM UINT64_C(4000000000000000) /* above the wall clocks of the tests */

enum { FIRST = 101, SECOND = 102, THIRD = 103 }; /* campaigns */
enum outcome { SILENT, REFUSED, GRANTED };

static struct datagram reply;
static unsigned stored_before_reply;

static bool keep_reply(struct network *network, struct datagram *datagram) {
    if (datagram->bytes[AT_KIND] == KIND_REPLY) {
        reply = *datagram;
        stored_before_reply = network->members[0].stored;
    }
    return false;
}

static enum outcome latest_outcome(void) {
    return reply.size == 0 ? SILENT : (reply.bytes[AT_TYPE] & IS_GRANTED) != 0 ? GRANTED : REFUSED;
}

static enum outcome deliver(const struct datagram *request) {
    const struct selkie_inet candidate = network_address("10.0.0.9:7946");
    reply.size = 0;
    selkie_node_receive(election_node(0), &candidate, request->bytes, request->size);
    return latest_outcome();
}

static enum outcome ask(unsigned type, uint64_t campaign, uint64_t term) {
    const struct datagram request = election_request(type, campaign, term);
    return deliver(&request);
}

/* The quorum of 2 keeps the lonely voter from leading. */
static int start_voter(void **state) {
    (void)state;
    election_form(1, 2, 1);
    cluster.on_datagram = keep_reply;
    network_run(&cluster, BINDS_US);
    return 0;
}

static int end_voter(void **state) {
    (void)state;
    network_free(&cluster);
    return 0;
}

static void restart_voter(void) {
    network_crash(&cluster, 0);
    election_start(0);
}

static void check_quarantine(uint64_t term) {
    network_run(&cluster, BINDS_US - 1);
    assert_int_equal(ask(PRE_VOTE, 0, 0), REFUSED);
    assert_int_equal(ask(VOTE, SECOND, term), REFUSED);
    assert_int_equal(ask(RENEW, SECOND, term - 1), REFUSED);
    network_run(&cluster, 1);
    assert_int_equal(ask(VOTE, SECOND, term), GRANTED);
    (void)ask(RELEASE, SECOND, 0);
}

#define VOTER_TEST(name) TEST_WITH(name, start_voter, end_voter)

/* Rules: P36.3 */
VOTER_TEST(a_reply_has_the_format_of_the_protocol) {
    static const unsigned char expected[] = "\x2f\x02\6" ELECTION "\x88\x77\x66\x55\x44\x33\x22\x11"
                                            "\x00\x00\x1a\x93\xfa\x35\x0e\x00\x00\x00\x1a\x93\xfa\x35\x0e\x00"
                                            "\x0a\0\0\x01\x1f\x0a";
    assert_int_equal(ask(RENEW, FIRST, TERM), GRANTED);
    assert_int_equal(reply.size, ELECTION_DATAGRAM_SIZE);
    assert_memory_equal(reply.bytes + AT_KIND, expected, sizeof expected - 1);
}

/* Rules: P36.3 */
VOTER_TEST(requests_that_are_not_valid_get_no_reply) {
    struct datagram request = election_request(VOTE, FIRST, TERM);
    for (request.size = AT_TYPE; request.size < ELECTION_DATAGRAM_SIZE; request.size++) {
        assert_int_equal(deliver(&request), SILENT);
    }
    for (unsigned size = 1; size <= UINT8_MAX; size++) { /* of a name that is unknown or not valid */
        request.bytes[AT_ELECTION] = (unsigned char)size;
        assert_true(size == strlen(ELECTION) || deliver(&request) == SILENT);
    }
    assert_int_equal(ask(TRANSFER + 1, FIRST, TERM), SILENT);
    assert_int_equal(ask(VOTE, 0, TERM), SILENT);
    assert_int_equal(ask(RENEW, FIRST, 0), SILENT);
    assert_int_equal(ask(VOTE, FIRST, SELKIE_NODE_TERM_MAX + 1), SILENT);
    request.bytes[AT_ELECTION] = (unsigned char)strlen(ELECTION);
    request.size += 20; /* of a later version */
    assert_int_equal(deliver(&request), GRANTED);
}

/* Rules: P36.4 */
VOTER_TEST(a_member_that_has_left_the_election_does_not_vote) {
    assert_int_equal(selkie_node_leave_election(election_node(0), ELECTION), 0);
    network_run(&cluster, SELKIE_S(10));
    assert_int_equal(ask(PRE_VOTE, 0, 0), REFUSED);
    assert_int_equal(ask(VOTE, FIRST, TERM), REFUSED);
    assert_int_equal(ask(RENEW, FIRST, TERM), REFUSED);
}

/* Rules: P36.4 */
VOTER_TEST(a_voter_waits_after_a_restart) {
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    restart_voter();
    check_quarantine(TERM + 2);
}

/* Rules: P36.4 */
VOTER_TEST(a_voter_waits_after_a_move) {
    cluster.members[0].address = network_address("10.0.0.7:7946");
    assert_int_equal(selkie_node_move(election_node(0), &cluster.members[0].address), 0);
    check_quarantine(TERM);
}

/* Rules: P36.5 */
VOTER_TEST(a_vote_binds_for_longer_than_the_lease) {
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(ask(RENEW, FIRST, TERM), GRANTED);
    network_run(&cluster, BINDS_US - 1);
    assert_int_equal(ask(PRE_VOTE, 0, 0), REFUSED);
    assert_int_equal(ask(VOTE, SECOND, TERM + 2), REFUSED);
    assert_int_equal(ask(RENEW, THIRD, TERM + 1), REFUSED);
    network_run(&cluster, 1);
    assert_int_equal(ask(VOTE, SECOND, TERM + 2), GRANTED);
}

/* Rules: P36.6 */
VOTER_TEST(a_term_gets_one_vote) {
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    assert_int_equal(ask(VOTE, FIRST, TERM - 1), REFUSED);
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(VOTE, SECOND, TERM), REFUSED);
    assert_int_equal(election_number_at(&reply, AT_FLOOR), TERM);
    assert_int_equal(election_number_at(&reply, AT_HIGHEST), 0);
    assert_int_equal(ask(VOTE, SECOND, TERM + 1), GRANTED);
}

/* Rules: P36.7, P36.11, P33.11 */
VOTER_TEST(a_vote_is_stored_before_it_is_sent) {
    unsigned stored = cluster.members[0].stored;
    assert_int_equal(ask(RENEW, THIRD, TERM - 5), GRANTED);
    (void)ask(RELEASE, THIRD, 0);
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    assert_int_equal(stored_before_reply, stored + 2);
    restart_voter();
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(VOTE, SECOND, TERM), REFUSED);
    assert_int_equal(election_number_at(&reply, AT_FLOOR), TERM);
    assert_int_equal(election_number_at(&reply, AT_HIGHEST), TERM - 5);
}

/* Rules: P36.7 */
VOTER_TEST(a_vote_waits_for_a_slow_disk) {
    election_node(0)->host.confirms_stores = true;
    assert_int_equal(ask(VOTE, FIRST, TERM), SILENT);
    network_run(&cluster, SELKIE_S(1));
    assert_int_equal(ask(VOTE, FIRST, TERM), SILENT);
    selkie_node_stored(election_node(0));
    assert_int_equal(latest_outcome(), GRANTED);
    assert_int_equal(ask(RENEW, FIRST, TERM), GRANTED);
}

static void *refuse_memory(void *ctx, void *memory, size_t old_size, size_t new_size) {
    const struct selkie_allocator *real = ctx;
    return new_size == 0 ? real->resize(real->ctx, memory, old_size, 0) : NULL;
}

/* Rules: P36.7 */
VOTER_TEST(a_vote_waits_for_memory_for_the_snapshot) {
    struct selkie_allocator real = election_node(0)->allocator;
    election_node(0)->allocator.resize = refuse_memory;
    election_node(0)->allocator.ctx = &real;
    enum outcome without_memory = ask(VOTE, FIRST, TERM);
    election_node(0)->allocator = real;
    assert_int_equal(without_memory, SILENT);
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
}

/* Rules: P36.8 */
VOTER_TEST(a_failed_campaign_does_not_keep_the_leader_from_renewing) {
    assert_int_equal(ask(VOTE, SECOND, TERM + 5), GRANTED);
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(RENEW, FIRST, TERM), GRANTED);
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(RENEW, THIRD, TERM - 1), REFUSED);
    assert_int_equal(election_number_at(&reply, AT_HIGHEST), TERM);
}

/* Rules: P36.9 */
VOTER_TEST(a_release_frees_only_the_vote_for_its_campaign) {
    assert_int_equal(ask(VOTE, FIRST, TERM), GRANTED);
    assert_int_equal(ask(RELEASE, SECOND, 0), SILENT);
    assert_int_equal(ask(RELEASE, 0, 0), SILENT);
    assert_int_equal(ask(VOTE, THIRD, TERM + 1), REFUSED);
    assert_int_equal(ask(RELEASE, FIRST, 0), SILENT);
    assert_int_equal(ask(RENEW, FIRST, TERM), REFUSED); /* overtaken by the release */
    assert_int_equal(ask(VOTE, THIRD, TERM + 1), GRANTED);
}

/* Rules: P36.10 */
VOTER_TEST(a_pre_vote_binds_nothing) {
    unsigned stored = cluster.members[0].stored;
    assert_int_equal(ask(PRE_VOTE, FIRST, TERM + 5), GRANTED);
    assert_int_equal(cluster.members[0].stored, stored);
    assert_int_equal(ask(VOTE, SECOND, TERM), GRANTED);
}

/* Rules: P36.12 */
VOTER_TEST(the_wall_clock_of_the_start_replaces_a_lost_snapshot) {
    uint64_t start_us = selkie_inet_generation(&cluster.members[0].address) * 1000;
    assert_int_equal(ask(VOTE, FIRST, start_us), REFUSED);
    assert_int_equal(ask(VOTE, FIRST, start_us + 1), GRANTED);
    cluster.members[0].snapshot_size = 0;
    restart_voter();
    assert_int_equal(ask(PRE_VOTE, 0, 0), REFUSED);
    assert_int_equal(election_number_at(&reply, AT_FLOOR), 0);
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(VOTE, SECOND, start_us + 1), REFUSED);
    assert_int_equal(election_number_at(&reply, AT_FLOOR), selkie_inet_generation(&cluster.members[0].address) * 1000);
}

/* Rules: P36.12 */
VOTER_TEST(a_clock_that_is_wrong_by_centuries_leaves_terms) {
    selkie_inet_set_generation(&cluster.members[0].address, UINT64_C(1) << 47);
    restart_voter();
    network_run(&cluster, BINDS_US);
    assert_int_equal(ask(VOTE, FIRST, 1), GRANTED);
}

/* ---- Extended leases ---- */

static void set_lease(uint64_t lease_us) {
    assert_int_equal(NAMED_JOIN(0, .name = ELECTION, .quorum = 2, .lease_us = lease_us), 0);
}

static void restart_with_lease(uint64_t lease_us) {
    network_crash(&cluster, 0);
    network_start(&cluster, 0, "10.0.0.1");
    set_lease(lease_us);
    network_run(&cluster, BINDS_US);
}

enum run { THIS_RUN, EARLIER_RUN }; /* of the voter, whose generation a Renew names */

static struct datagram extended_renew(uint64_t campaign, uint64_t lease_us, enum run run) {
    const uint64_t generation = selkie_inet_generation(node_self(election_node(0)));
    struct datagram request = election_request(RENEW, campaign, TERM);
    struct selkie_writer writer = {request.bytes + AT_VOTER, 16, false};
    selkie_put_u32(&writer, (uint32_t)(lease_us - SELKIE_S(3)));
    selkie_put_u64(&writer, run == THIS_RUN ? generation : generation - 1);
    request.size += 4;
    return request;
}

/* Returns the lease that is granted. */
static uint64_t renew(uint64_t campaign, uint64_t lease_us, enum run run) {
    const struct datagram request = extended_renew(campaign, lease_us, run);
    assert_int_equal(deliver(&request), GRANTED);
    assert_true(reply.size <= request.size);
    struct selkie_reader reader = {reply.bytes + ELECTION_DATAGRAM_SIZE, reply.size - ELECTION_DATAGRAM_SIZE, false};
    uint32_t extension_us;
    return SELKIE_S(3) + (selkie_get_u32(&reader, &extension_us) ? extension_us : 0);
}

static void assert_votes_after(uint64_t wait_us) {
    network_run(&cluster, wait_us - 1);
    assert_int_equal(ask(PRE_VOTE, 0, 0), REFUSED);
    assert_int_equal(ask(VOTE, THIRD, TERM + 1), REFUSED);
    network_run(&cluster, 1);
    assert_int_equal(ask(VOTE, THIRD, TERM + 1), GRANTED);
}

/* Rules: P36.38 */
VOTER_TEST(a_voter_grants_at_most_its_own_lease_and_never_shortens_a_vote) {
    set_lease(SELKIE_S(15));
    assert_int_equal(renew(FIRST, SELKIE_S(10), THIS_RUN), SELKIE_S(10));
    assert_int_equal(renew(FIRST, SELKIE_S(30), THIS_RUN), SELKIE_S(15));
    set_lease(0);
    assert_int_equal(renew(FIRST, SELKIE_S(30), THIS_RUN), SELKIE_S(3));
    assert_votes_after(SELKIE_S(16));
}

/* Rules: P36.40, P36.41 */
VOTER_TEST(a_restarted_voter_abstains_despite_the_late_requests_of_an_earlier_leader) {
    restart_with_lease(SELKIE_S(15));
    assert_int_equal(renew(FIRST, SELKIE_S(15), EARLIER_RUN), SELKIE_S(15));
    (void)ask(RELEASE, FIRST, TERM);
    assert_votes_after(SELKIE_S(16) - BINDS_US);
}

/* Rules: P36.41 */
VOTER_TEST(a_restarted_voter_votes_when_the_current_leader_has_released_it) {
    restart_with_lease(SELKIE_S(15));
    assert_int_equal(renew(FIRST, SELKIE_S(15), THIS_RUN), SELKIE_S(15));
    (void)ask(RELEASE, FIRST, TERM);
    set_lease(SELKIE_S(15)); /* as in any reload */
    assert_int_equal(ask(VOTE, THIRD, TERM + 1), GRANTED);
}

/* Rules: P36.40 */
VOTER_TEST(a_member_that_becomes_a_voter_abstains_however_long_it_has_run) {
    network_crash(&cluster, 0);
    network_start(&cluster, 0, "10.0.0.1");
    network_run(&cluster, SELKIE_S(20));
    set_lease(SELKIE_S(15));
    assert_votes_after(SELKIE_S(16));
}

/* Rules: P36.40 */
VOTER_TEST(the_abstention_fits_the_longest_lease_that_was_set) {
    restart_with_lease(0);
    set_lease(SELKIE_S(15));
    set_lease(SELKIE_S(6));
    assert_votes_after(SELKIE_S(16) - BINDS_US);
}

/* Rules: P36.3, P36.38 */
VOTER_TEST(an_extended_renew_must_be_as_large_as_its_reply) {
    set_lease(SELKIE_S(15));
    struct datagram request = extended_renew(FIRST, SELKIE_S(15), THIS_RUN);
    while (--request.size > AT_TYPE) {
        assert_int_equal(deliver(&request), SILENT);
    }
}

/* Rules: P36.38 */
VOTER_TEST(a_leader_with_the_default_lease_gets_no_extension) {
    set_lease(SELKIE_S(15));
    network_run(&cluster, SELKIE_S(16)); /* the abstention */
    assert_int_equal(ask(RENEW, FIRST, TERM), GRANTED);
    assert_int_equal(reply.size, ELECTION_DATAGRAM_SIZE);
    assert_votes_after(BINDS_US);
}

/* Rules: P36.41 */
VOTER_TEST(a_voter_that_returns_abstains_despite_the_late_requests_of_an_earlier_leader) {
    set_lease(SELKIE_S(15));
    assert_int_equal(renew(FIRST, SELKIE_S(15), THIS_RUN), SELKIE_S(15));
    assert_int_equal(selkie_node_leave_election(election_node(0), ELECTION), 0);
    network_run(&cluster, SELKIE_S(20)); /* in which other voters can elect another leader */
    set_lease(SELKIE_S(15));
    network_run(&cluster, BINDS_US);
    assert_int_equal(renew(FIRST, SELKIE_S(15), THIS_RUN), SELKIE_S(15)); /* a duplicate */
    (void)ask(RELEASE, FIRST, TERM);
    assert_votes_after(SELKIE_S(16) - BINDS_US);
}

/* ---- Extended leases in the election "a", which can be dropped from a full list ---- */

static enum outcome deliver_to_a(struct datagram request) {
    memmove(request.bytes + AT_NAME + 1, request.bytes + AT_TOKEN, request.size - AT_TOKEN);
    request.bytes[AT_ELECTION] = 1;
    request.bytes[AT_NAME] = 'a';
    request.size -= strlen(ELECTION) - 1;
    return deliver(&request);
}

static void join_a(uint64_t lease_us) {
    assert_int_equal(NAMED_JOIN(0, .name = "a", .quorum = 2, .lease_us = lease_us), 0);
    network_run(&cluster, BINDS_US);
}

static void leave_a_and_fill_the_list(void) {
    assert_int_equal(selkie_node_leave_election(election_node(0), "a"), 0);
    for (unsigned i = 0; i < SELKIE_NODE_CLUSTER_ELECTIONS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "e%u", i);
        assert_int_equal(NAMED_JOIN(0, .name = name, .quorum = 2), 0);
        assert_int_equal(selkie_node_leave_election(election_node(0), name), 0);
    }
}

static void assert_votes_in_a_after(uint64_t wait_us) {
    network_run(&cluster, wait_us - 1);
    assert_int_equal(deliver_to_a(election_request(VOTE, THIRD, TERM + 1)), REFUSED);
    network_run(&cluster, 1);
    assert_int_equal(deliver_to_a(election_request(VOTE, THIRD, TERM + 1)), GRANTED);
}

/* Rules: P36.30, P36.38 */
VOTER_TEST(a_full_list_keeps_an_election_whose_vote_still_binds) {
    join_a(SELKIE_S(15));
    assert_int_equal(deliver_to_a(extended_renew(FIRST, SELKIE_S(15), THIS_RUN)), GRANTED);
    leave_a_and_fill_the_list();
    join_a(SELKIE_S(3));
    assert_votes_in_a_after(SELKIE_S(16) - BINDS_US);
}

/* Rules: P36.30, P36.41 */
VOTER_TEST(a_voter_that_returns_to_a_dropped_election_abstains_despite_late_requests) {
    join_a(SELKIE_S(15));
    leave_a_and_fill_the_list();
    join_a(SELKIE_S(15));
    assert_int_equal(deliver_to_a(extended_renew(FIRST, SELKIE_S(15), THIS_RUN)), GRANTED);
    (void)deliver_to_a(election_request(RELEASE, FIRST, TERM));
    assert_votes_in_a_after(SELKIE_S(16) - BINDS_US);
}
