/* Voters that are impaired, or whose lease has run out, campaign later. */
#include "node/election.h"

#include "common/test.h"

enum { VOTERS = 3, FAVOURITE = 2, SEEDS = 10 };

/* A higher voter has a higher priority. */
static void settle(unsigned members, uint64_t seed) {
    named_form(members, seed);
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(NAMED_JOIN(i, .name = "db", .quorum = 2, .priority = i), 0);
    }
    assert_int_equal(named_wait("db", 0, SELKIE_S(8)), FAVOURITE);
    network_run(&cluster, SELKIE_S(2) + seed * SELKIE_MS(137));
}

static bool is_impaired(unsigned member) {
    struct selkie_node_member found;
    return selkie_node_find(election_node(member), &cluster.members[member].address, &found) && found.is_impaired;
}

/* The pauses are too short to cost a lease. */
static void impair(unsigned member) {
    for (unsigned i = 0; !is_impaired(member); i++) {
        assert_true(i < 20);
        cluster.members[member].paused_until = cluster.now + SELKIE_MS(1200);
        network_run(&cluster, SELKIE_MS(2700));
    }
}

static uint64_t current_term(void) {
    return named_at(0, "db").term;
}

struct record {
    unsigned terms;
    uint64_t term, leaderless_us;
};

static void run_and_record(struct record *record, uint64_t duration_us) {
    for (uint64_t end = cluster.now + duration_us; cluster.now < end;) {
        network_run(&cluster, SELKIE_MS(100));
        const int holder = named_holder("db");
        if (holder == NOBODY || cluster.now < cluster.members[holder].paused_until) {
            record->leaderless_us += SELKIE_MS(100);
        } else if (named_at((unsigned)holder, "db").term != record->term) {
            record->term = named_at((unsigned)holder, "db").term;
            record->terms++;
        }
    }
}

static struct record starve_favourite(void) {
    struct record record = {.term = current_term()};
    for (unsigned i = 0; i < 20; i++) {
        cluster.members[FAVOURITE].paused_until = cluster.now + SELKIE_S(4);
        run_and_record(&record, SELKIE_S(6));
    }
    return record;
}

/* Rules: P44.10 */
ELECTION_TEST(a_starved_leader_is_not_elected_again) {
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        settle(16, seed);
        const struct record record = starve_favourite();
        assert_in_range(record.terms, 1, 2);
        assert_true(record.leaderless_us <= SELKIE_S(10));
        network_free(&cluster);
    }
}

/* Rules: P44.10 */
ELECTION_TEST(the_only_candidate_does_not_wait) {
    settle(VOTERS, 1);
    assert_int_equal(selkie_node_set_candidate(election_node(0), "db", false), 0);
    assert_int_equal(selkie_node_set_candidate(election_node(1), "db", false), 0);
    const uint64_t term = current_term();
    network_run(&cluster, SELKIE_S(1));
    cluster.members[FAVOURITE].paused_until = cluster.now + SELKIE_S(4);
    network_run(&cluster, SELKIE_S(4));
    assert_int_equal(named_wait("db", term, SELKIE_S(1)), FAVOURITE);
}

/* Ends the leader's term without making it doubtful, and keeps it out of the next election. */
static unsigned elect_another(uint64_t within_us) {
    const uint64_t term = current_term();
    selkie_node *leader = election_node((unsigned)named_holder("db"));
    assert_int_equal(selkie_node_set_candidate(leader, "db", false), 0);
    const unsigned next = named_wait("db", term, within_us);
    assert_int_equal(selkie_node_set_candidate(leader, "db", true), 0);
    network_run(&cluster, SELKIE_S(1));
    return next;
}

/* Rules: P44.10 */
ELECTION_TEST(a_voter_is_doubtful_for_a_minute_after_its_lease_has_run_out) {
    settle(VOTERS, 1);
    const uint64_t term = current_term();
    cluster.members[FAVOURITE].paused_until = cluster.now + SELKIE_S(4);
    assert_int_equal(named_wait("db", term, SELKIE_S(8)), 1);
    network_run(&cluster, SELKIE_S(50));
    assert_false(is_impaired(FAVOURITE));
    assert_int_equal(elect_another(SELKIE_S(2)), 0);
    network_run(&cluster, SELKIE_S(10));
    assert_int_equal(elect_another(SELKIE_S(1)), FAVOURITE);
}

/* Rules: P44.10, P44.11 */
ELECTION_TEST(an_impaired_leader_keeps_its_lease_and_then_campaigns_last) {
    settle(16, 1);
    const uint64_t term = current_term();
    impair(FAVOURITE);
    assert_int_equal(current_term(), term);
    assert_int_equal(named_at(FAVOURITE, "db").candidacy, SELKIE_CANDIDACY_CANDIDATE);
    assert_int_equal(elect_another(SELKIE_S(1)), 1);
    assert_int_equal(elect_another(SELKIE_S(2)), 0);
}

/* Rules: P44.10 */
ELECTION_TEST(impaired_candidates_elect_a_leader_three_seconds_later) {
    settle(16, 1);
    impair(0);
    impair(1);
    const uint64_t started_at = cluster.now;
    assert_int_equal(elect_another(SELKIE_MS(3500)), 1);
    assert_true(cluster.now - started_at >= SELKIE_S(4));
}

/* Rules: P44.10 */
ELECTION_TEST(a_leave_takes_three_seconds_if_only_doubtful_candidates_remain) {
    settle(16, 1);
    impair(0);
    impair(1);
    assert_int_equal(selkie_node_leave(election_node(FAVOURITE), SELKIE_S(1)), 0);
    network_run(&cluster, SELKIE_MS(2900));
    assert_int_equal(named_holder("db"), NOBODY);
    network_run(&cluster, SELKIE_MS(600));
    assert_int_equal(named_holder("db"), 1);
}

/* Rules: P44.11 */
ELECTION_TEST(a_handover_prefers_a_healthy_successor_unless_it_names_one) {
    settle(16, 1);
    impair(1);
    uint64_t term = current_term();
    assert_int_equal(selkie_node_transfer_leader(election_node(5), "db", NULL), 0);
    assert_int_equal(named_wait("db", term, SELKIE_S(1)), 0);
    term = current_term();
    assert_int_equal(selkie_node_transfer_leader(election_node(5), "db", &cluster.members[1].address), 0);
    assert_int_equal(named_wait("db", term, SELKIE_S(1)), 1);
}
