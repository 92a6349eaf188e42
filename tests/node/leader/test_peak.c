/* Voters of version 0.15, and the peak in their snapshots. The fixture fails a test as soon as two members lead, or a
 * term does not rise. upgrade/slow_with_voter_sets.py has real voters of that version. */
#include "node/election.h"

#include <sodium.h>
#include <string.h>

#include "common/test.h"

#include "node/core/state.h"

enum { SEED = 31, SMALL_QUORUM = 2 };

#define FAILOVER_US SELKIE_S(25) /* until the other side has failed, and an election could be over */

/* Removes the voter records, which are the last section of the snapshot. Version 0.15 does the same after a
 * rollback. */
static void remove_voter_records(struct member *member) {
    enum { MAGIC_SIZE = 8, CHECKSUM_SIZE = 16, SECTION_VOTERS = 13 };
    struct selkie_reader reader = {member->snapshot + MAGIC_SIZE, member->snapshot_size - MAGIC_SIZE, false};
    uint32_t size;
    for (uint8_t kind; selkie_get_u8(&reader, &kind) && kind != SECTION_VOTERS;) {
        assert_true(selkie_get_u32(&reader, &size) && size < reader.left);
        reader.next += size;
        reader.left -= size;
    }
    const size_t kept = (size_t)(reader.next - member->snapshot) - 1;
    crypto_generichash(member->snapshot + kept, CHECKSUM_SIZE, member->snapshot, kept, NULL, 0);
    member->snapshot_size = kept + CHECKSUM_SIZE;
}

/* The members from `first` on restart with only a peak. */
static void upgrade_from(unsigned first) {
    for (unsigned i = first; i < cluster.count; i++) {
        network_crash(&cluster, i);
        remove_voter_records(&cluster.members[i]);
    }
    for (unsigned i = first; i < cluster.count; i++) {
        election_start(i);
    }
}

/* Members 3 and 4 of five voters are upgraded behind a cut. */
static void upgrade_the_smaller_side(void) {
    election_settle_first(5, 5, SMALL_QUORUM, SEED);
    cluster.partition = 3;
    upgrade_from(3);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(network_status(&cluster, 3, 4), SELKIE_MEMBER_ALIVE);
}

/* Rules: P36.58 */
ELECTION_TEST(the_peak_outlasts_restarts_until_there_is_a_set) {
    upgrade_the_smaller_side();
    for (unsigned i = 3; i < 5; i++) {
        network_crash(&cluster, i);
        election_start(i);
    }
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(elected.terms, 1);
    assert_int_equal(named_at(3, ELECTION).missing_voters, 3);
}

/* Rules: P36.58 */
ELECTION_TEST(a_voter_with_a_peak_gives_no_vote_to_a_voter_without_one) {
    upgrade_the_smaller_side();
    network_crash(&cluster, 4);
    cluster.members[4].snapshot_size = 0;
    network_start(&cluster, 4, "10.0.0.4");
    assert_int_equal(vote_in(election_node(4), ELECTION, SMALL_QUORUM), 0);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.58 */
ELECTION_TEST(one_drop_ends_the_peak_of_all_voters) {
    upgrade_the_smaller_side();
    for (unsigned i = 0; i < 3; i++) {
        network_crash(&cluster, i);
    }
    assert_int_equal(selkie_node_drop_missing_voters(election_node(3), ELECTION), 0);
    (void)election_wait(3, 5, SELKIE_S(6));
}

/* Rules: P36.58 */
ELECTION_TEST(a_pair_with_a_peak_needs_both_voters) {
    election_settle_first(2, 2, 1, SEED);
    cluster.partition = 1;
    upgrade_from(0);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(named_holder(ELECTION), NOBODY);
    assert_int_equal(selkie_node_force_leave(election_node(1), &cluster.members[0].address), 0);
    assert_int_equal(election_wait(1, 2, SELKIE_S(6)), 1);
}

/* Rules: P36.58 */
ELECTION_TEST(the_stop_before_a_rollback_keeps_the_peak) {
    election_settle_first(2, 2, 1, SEED);
    assert_int_equal(selkie_node_leave(election_node(1), SELKIE_S(1)), 0);
    network_run(&cluster, SELKIE_S(1));
    cluster.partition = 1;
    upgrade_from(1);
    network_run(&cluster, 2 * FAILOVER_US);
    assert_int_equal(elected.terms, 1);
}

/* Rules: P36.57 */
ELECTION_TEST(a_leader_without_a_set_dissolves_ours) {
    election_settle_first(3, 3, SMALL_QUORUM, SEED);
    const uint64_t term = election_term_at(0) + 1, campaign = 7;
    network_crash(&cluster, 0);
    network_crash(&cluster, 2);
    network_run(&cluster, FAILOVER_US);
    const struct voter_set *set = &table_find(election_node(1), ELECTION)->own.record.set;
    assert_int_equal(set->current.count, 3);
    const struct datagram renewal = election_request(RENEW, campaign, term);
    selkie_node_receive(election_node(1), &cluster.members[0].address, renewal.bytes, renewal.size);
    assert_int_equal(set->current.count, 0);
    assert_int_equal(set->term, term);
}
