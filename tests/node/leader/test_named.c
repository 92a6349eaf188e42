/* Named elections: their independence, their limits, and which candidate wins. */
#include "node/election.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "node/false_leave.h"
#include "node/leader/wire.h"
#include "node/members/instance_list.h"

#define FAR_TERM UINT64_C(4000000000000000)
#define LONGEST_NAME "a-name-of-sixty-three-characters-which-is-the-most-a-label-has0"

enum { OBSERVER = 3 };

/* Three voters, of which a higher member has a higher priority, and an observer. */
static void join_by_priority(const char *name, const char *service) {
    for (unsigned i = 0; i < OBSERVER; i++) {
        assert_int_equal(NAMED_JOIN(i, .name = name, .quorum = 2, .priority = i, .service = service), 0);
    }
}

static void assert_quiet(uint64_t duration_us) {
    const struct election_record before = elected;
    network_run(&cluster, duration_us);
    assert_memory_equal(elected.told, before.told, sizeof before.told);
}

static void restart(unsigned member) {
    network_crash(&cluster, member);
    network_start(&cluster, member, "10.0.0.1,10.0.0.2");
}

/* ---- Several elections ---- */

/* Rules: P36.28 */
TEST(the_unnamed_election_of_version_0_14_hides_no_other_election) {
    static const char start[] = "\1\0\0\xfb"; /* no name, no tags, the flags, and no services */
    unsigned char data[100];
    struct selkie_writer writer = {data, sizeof data, false};
    selkie_put(&writer, start, sizeof start);
    selkie_put_u64(&writer, 7); /* the term of the unnamed election */
    selkie_put_u8(&writer, SECTION_ELECTIONS);
    selkie_put_u16(&writer, 16 + 16 + 2);
    entry_put(&writer, &(struct voter_entry){.name = "", .service = "", .quorum = 1});
    entry_put(&writer, &(struct voter_entry){.name = "db", .service = "", .quorum = 2, .term = 9});
    assert_int_equal(entry_find(data, sizeof data - writer.left, "db").term, 9);
}

/* Rules: P36.28, P36.29 */
ELECTION_TEST(each_election_has_its_own_voters_leader_and_terms) {
    named_form(4, 1);
    join_by_priority("DB", NULL);
    assert_int_equal(NAMED_JOIN(0, .name = "d", .quorum = 1), 0);
    assert_int_equal(NAMED_JOIN(1, .name = LONGEST_NAME, .quorum = 2, .priority = 255), 0);
    assert_int_equal(NAMED_JOIN(2, .name = LONGEST_NAME, .quorum = 2), 0);
    assert_int_equal(vote_in(election_node(OBSERVER), ELECTION, 1), 0);
    assert_int_equal(named_wait("db", 0, SELKIE_S(6)), 2);
    assert_int_equal(named_wait("D", 0, SELKIE_S(1)), 0);
    assert_int_equal(named_wait(LONGEST_NAME, 0, SELKIE_S(1)), 1);
    assert_int_equal(named_wait(ELECTION, 0, SELKIE_S(1)), OBSERVER);
    assert_quiet(SELKIE_S(10));

    static const struct {
        const char *name;
        uint32_t voters, quorum;
    } expected[] = {{LONGEST_NAME, 2, 2}, {"d", 1, 1}, {"db", 3, 2}, {ELECTION, 1, 1}};
    struct selkie_cursor cursor = {0};
    struct selkie_node_election election;
    for (unsigned i = 0; i < 4; i++) {
        assert_true(selkie_node_next_election(election_node(OBSERVER), &cursor, &election));
        assert_string_equal(election.name, expected[i].name);
        assert_int_equal(election.voters, expected[i].voters);
        assert_int_equal(election.candidates, expected[i].voters);
        assert_int_equal(election.quorum, expected[i].quorum);
        assert_string_equal(selkie_candidacy_name(election.candidacy), i == 3 ? "candidate" : "not-voter");
    }
    assert_false(selkie_node_next_election(election_node(OBSERVER), &cursor, &election));

    assert_int_equal(selkie_node_raise_election_term(election_node(OBSERVER), "db", FAR_TERM), 0);
    (void)named_wait("db", FAR_TERM, SELKIE_S(2));
    assert_int_equal(selkie_node_raise_election_term(election_node(1), "d", named_at(1, "d").term), 0);
    (void)named_wait("d", 0, SELKIE_S(2));
    assert_true(named_at(0, "d").term < FAR_TERM);
    assert_int_equal(elected.terms, 6);
}

/* Rules: P36.29 */
ELECTION_TEST(a_voter_of_one_election_is_no_voter_of_another) {
    named_form(3, 2);
    join_by_priority("web", NULL);
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 2), 0);
    network_run(&cluster, SELKIE_S(10));
    assert_int_equal(named_holder("db"), NOBODY);
    assert_int_equal(NAMED_JOIN(1, .name = "db", .quorum = 2), 0);
    network_run(&cluster, SELKIE_S(3)); /* it may have forgotten a vote in this election too */
    assert_int_equal(named_holder("db"), NOBODY);
    (void)named_wait("db", 0, SELKIE_S(2));
}

ELECTION_TEST(an_election_is_listed_while_it_has_voters) {
    struct selkie_node_election election;
    named_form(2, 3);
    assert_false(selkie_node_next_election(election_node(0), &(struct selkie_cursor){0}, &election));
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
    assert_int_equal(NAMED_JOIN(0, .name = "web", .quorum = 1), 0);
    (void)named_wait("db", 0, SELKIE_S(6));
    assert_int_equal(selkie_node_leave_election(election_node(0), "db"), 0);
    network_run(&cluster, SELKIE_S(1));
    assert_false(selkie_node_election(election_node(1), "db", &election));
    assert_string_equal(elected.latest[1].name, "db");
    assert_int_equal(elected.latest[1].term, 0);
    assert_int_equal(selkie_node_raise_election_term(election_node(1), "db", 1), SELKIE_NODE_E_UNKNOWN_ELECTION);
    network_crash(&cluster, 0);
    network_run(&cluster, SELKIE_S(30));
    assert_true(selkie_node_election(election_node(1), "web", &election));
    assert_true(election.term == 0 && election.voters == 1 && election.candidates == 0);
}

ELECTION_TEST(invalid_calls_are_refused) {
    static const char *const invalid[] = {"a.b.c", "a b", "*", LONGEST_NAME "x"};
    named_form(1, 4);
    selkie_node *node = election_node(0);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(NAMED_JOIN(0, .name = invalid[i], .quorum = 1), SELKIE_NODE_E_INVALID);
        assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1, .service = invalid[i]), SELKIE_NODE_E_INVALID);
        assert_int_equal(selkie_node_leave_election(node, invalid[i]), SELKIE_NODE_E_UNKNOWN_ELECTION);
    }
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1, .priority = SELKIE_NODE_PRIORITY_MAX + 1),
                     SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_join_election(node, &(struct selkie_node_election_options){0}), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_set_candidate(node, "db", false), SELKIE_NODE_E_UNKNOWN_ELECTION);
    assert_int_equal(selkie_node_step_down(node, "db", 1), SELKIE_NODE_E_UNKNOWN_ELECTION);
    assert_int_equal(selkie_node_transfer_leader(node, "db", NULL), SELKIE_NODE_E_UNKNOWN_ELECTION);
    selkie_node_confirm_stop(node, "db", 1);
    for (char name[] = "a"; name[0] < 'i'; name[0]++) {
        assert_int_equal(NAMED_JOIN(0, .name = name, .quorum = 1), 0);
    }
    assert_int_equal(NAMED_JOIN(0, .name = "i", .quorum = 1), SELKIE_NODE_E_TOO_MANY);
    assert_int_equal(NAMED_JOIN(0, .name = "a", .quorum = 1, .priority = 1), 0);
    assert_int_equal(selkie_node_leave_election(node, "a"), 0);
    assert_int_equal(NAMED_JOIN(0, .name = "i", .quorum = 1), 0);
    assert_int_equal(selkie_node_leave(node, SELKIE_S(1)), 0);
    assert_int_equal(NAMED_JOIN(0, .name = "b", .quorum = 1), SELKIE_NODE_E_LEAVING);
    assert_int_equal(selkie_node_transfer_leader(node, "b", NULL), SELKIE_NODE_E_LEAVING);
}

static void fill_member_data(unsigned member) {
    char value[SELKIE_DATA_MAX] = "";
    memset(value, 'x', sizeof value - 1);
    for (const char *rest = value; selkie_node_set_tag(election_node(member), "k", rest) != 0; rest++) {
    }
}

/* Rules: P36.28 */
ELECTION_TEST(a_voter_with_full_member_data_leads_and_steps_down) {
    named_form(2, 5);
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
    assert_int_equal(vote_in(election_node(0), ELECTION, 1), 0);
    fill_member_data(0);
    fill_member_data(1);
    assert_int_equal(NAMED_JOIN(0, .name = "web", .quorum = 1), SELKIE_NODE_E_TOO_LARGE);
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1, .service = "db"), SELKIE_NODE_E_TOO_LARGE);
    assert_int_equal(NAMED_JOIN(1, .name = ELECTION, .quorum = 1), SELKIE_NODE_E_TOO_LARGE);
    assert_int_equal(selkie_node_set_candidate(election_node(0), ELECTION, false), 0);
    assert_int_equal(named_wait("db", 0, SELKIE_S(6)), 0);
    assert_int_equal(named_at(1, "web").voters, 0);
    assert_int_equal(named_at(0, ELECTION).voters, 1);
    assert_int_equal(named_holder(ELECTION), NOBODY);
    assert_int_equal(network_logged(&cluster, 0, "out of memory"), 0);
}

/* Rules: P36.28 */
ELECTION_TEST(an_invalid_entry_ends_the_section) {
    static const unsigned char valid[] = {'d', 'b', 0, 'S', 0, 0xff, 9, 2, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0};
    static const unsigned char damage[][2] = {{0, 'D'}, {1, '.'}, {3, ' '}, {18, 1}};
    unsigned char bytes[sizeof valid];
    struct voter_entry entry;
    assert_true(entry_next(&(struct selkie_reader){valid, sizeof valid, false}, &entry));
    assert_string_equal(entry.name, "db");
    assert_string_equal(entry.service, "S");
    assert_true(entry.is_candidate && entry.priority == 9 && entry.quorum == 2 && entry.term == 7);
    for (size_t size = 0; size < sizeof valid; size++) {
        assert_false(entry_next(&(struct selkie_reader){valid, size, false}, &entry));
    }
    for (unsigned i = 0; i < 4; i++) {
        memcpy(bytes, valid, sizeof valid);
        bytes[damage[i][0]] = damage[i][1];
        assert_false(entry_next(&(struct selkie_reader){bytes, sizeof bytes, false}, &entry));
    }
}

/* ---- Terms ---- */

static void pass_through_elections(unsigned member, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "e%u", i);
        assert_int_equal(NAMED_JOIN(member, .name = name, .quorum = 1), 0);
        assert_int_equal(selkie_node_leave_election(election_node(member), name), 0);
    }
}

/* Rules: P36.30 */
ELECTION_TEST(terms_rise_after_an_election_was_left_or_dropped) {
    for (unsigned others = 0; others <= SELKIE_NODE_CLUSTER_ELECTIONS_MAX;
         others += SELKIE_NODE_CLUSTER_ELECTIONS_MAX) {
        named_form(1, 6);
        assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
        assert_int_equal(selkie_node_raise_election_term(election_node(0), "db", FAR_TERM), 0);
        uint64_t term = named_at(named_wait("db", FAR_TERM, SELKIE_S(20)), "db").term;
        assert_int_equal(selkie_node_leave_election(election_node(0), "db"), 0);
        network_run(&cluster, SELKIE_S(5)); /* the election is needed until the stop is stored and announced */
        pass_through_elections(0, others);
        assert_int_equal(selkie_node_set_maintenance(election_node(0), "reboot"), 0); /* which stores a snapshot */
        restart(0);
        restart(0);
        assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
        (void)named_wait("db", term, SELKIE_S(20));
        network_free(&cluster);
    }
}

static unsigned count_elections(unsigned member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_election election;
    unsigned count = 0;
    while (selkie_node_next_election(election_node(member), &cursor, &election)) {
        count++;
    }
    return count;
}

/* The other members are stopped, so that they need not keep track of so many elections too. */
static void add_elections_of(unsigned member) {
    char name[16];
    network_start(&cluster, member, "10.0.0.1");
    for (unsigned i = 0; i < SELKIE_NODE_ELECTIONS_MAX; i++) {
        snprintf(name, sizeof name, "e%u-%u", member, i);
        assert_int_equal(NAMED_JOIN(member, .name = name, .quorum = 9), 0);
    }
    for (unsigned i = 0; i < 2000 && named_at(0, name).voters + network_logged(&cluster, 0, "more than") == 0; i++) {
        network_run(&cluster, SELKIE_MS(20));
    }
    network_crash(&cluster, member);
}

/* Rules: P36.30 */
ELECTION_TEST(too_many_elections_are_logged_and_do_not_crowd_out_our_own) {
    enum { MEMBERS = SELKIE_NODE_CLUSTER_ELECTIONS_MAX / SELKIE_NODE_ELECTIONS_MAX + 2 };
    network_init(&cluster, MEMBERS, 7);
    cluster.options.failed_after_us = SELKIE_S(600); /* the elections of failed voters would give way */
    network_start(&cluster, 0, NULL);
    for (unsigned member = 1; member < MEMBERS; member++) {
        add_elections_of(member);
    }
    assert_int_equal(count_elections(0), SELKIE_NODE_CLUSTER_ELECTIONS_MAX);
    assert_int_equal(network_logged(&cluster, 0, "more than 256 elections"), 1);
    assert_int_equal(network_logged(&cluster, 0, "out of memory"), 0);
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
    for (unsigned member = 1; member <= 2; member++) {
        assert_int_equal(announce_false_leave(election_node(0), &cluster.members[member].address), 0);
    }
    network_run(&cluster, SELKIE_S(11));
    assert_true(named_at(0, "db").is_self);
    assert_int_equal(named_at(0, "e33-7").voters, 1);
}

static void add_failed_voter_of(unsigned member, const char *name) {
    network_start(&cluster, member, "10.0.0.1");
    assert_int_equal(NAMED_JOIN(member, .name = name, .quorum = 9), 0);
    network_run(&cluster, SELKIE_S(2));
    assert_int_equal(named_at(0, name).candidates, 1);
    network_crash(&cluster, member);
    assert_true(network_until_agreed(&cluster, SELKIE_S(60)) <= SELKIE_S(60));
}

/* Rules: P36.30 */
ELECTION_TEST(the_elections_of_voters_that_failed_longest_ago_give_way) {
    enum { WORKERS = SELKIE_NODE_CLUSTER_ELECTIONS_MAX / SELKIE_NODE_ELECTIONS_MAX, DB = WORKERS + 1, CACHE };
    network_init(&cluster, CACHE + 1, 7);
    network_start(&cluster, 0, NULL);
    for (unsigned member = 1; member <= WORKERS; member++) {
        add_elections_of(member);
        assert_true(network_until_agreed(&cluster, SELKIE_S(60)) <= SELKIE_S(60));
    }
    assert_int_equal(count_elections(0), SELKIE_NODE_CLUSTER_ELECTIONS_MAX);
    add_failed_voter_of(DB, "db");
    add_failed_voter_of(CACHE, "cache");

    /* "db" is first by name, but its outage is the latest, so it must stay visible. */
    assert_int_equal(named_at(0, "db").voters, 1);
    assert_int_equal(named_at(0, "e1-0").voters + named_at(0, "e1-1").voters, 0);
    assert_int_equal(network_logged(&cluster, 0, "more than 256 elections"), 0);
}

ELECTION_TEST(a_leader_that_rejoins_is_not_told_to_start_again) {
    named_form(4, 12);
    join_by_priority("db", NULL);
    assert_int_equal(named_wait("db", 0, SELKIE_S(5)), 2);
    const struct selkie_node_election before = named_at(2, "db");
    assert_int_equal(announce_false_leave(election_node(OBSERVER), &cluster.members[2].address), 0);
    network_run(&cluster, SELKIE_S(5));
    const struct selkie_node_election after = named_at(2, "db");
    assert_true(selkie_inet_generation(&after.leader) > selkie_inet_generation(&before.leader));
    assert_true(after.is_self && after.term == before.term);
    assert_int_equal(elected.terms, 1);
}

/* ---- Priorities ---- */

/* Rules: P36.32 */
ELECTION_TEST(priority_fills_a_vacancy_and_unseats_nobody) {
    for (uint64_t seed = 1; seed <= 4; seed++) {
        unsigned best = (unsigned)seed, second = (best + 1) % 5;
        named_form(5, seed);
        for (unsigned i = 0; i < 5; i++) {
            assert_int_equal(NAMED_JOIN(i, .name = "db", .quorum = 3, .priority = i == best ? 9 : i == second), 0);
        }
        assert_int_equal(named_wait("db", 0, SELKIE_S(5)), best);
        network_crash(&cluster, best);
        assert_true(network_until_agreed(&cluster, SELKIE_S(60)) <= SELKIE_S(60));
        assert_int_equal(named_wait("db", 0, SELKIE_MS(700)), second); /* nobody waits for the failed member */
        network_start(&cluster, best, "10.0.0.1,10.0.0.2");
        assert_int_equal(NAMED_JOIN(best, .name = "db", .quorum = 3, .priority = 9), 0);
        assert_int_equal(NAMED_JOIN(second, .name = "db", .quorum = 3, .priority = 0), 0);
        network_run(&cluster, SELKIE_S(10));
        assert_int_equal(named_wait("db", 0, 0), second);
        assert_int_equal(elected.terms, 2);
        network_free(&cluster);
    }
}

/* ---- Candidates ---- */

/* Rules: P36.31, P36.32 */
ELECTION_TEST(a_suspended_candidate_still_votes) {
    for (unsigned run = 0; run < 2; run++) {
        const char *name = run == 0 ? "db" : ELECTION;
        named_form(4, 8);
        join_by_priority(name, NULL);
        uint64_t term = named_at(named_wait(name, 0, SELKIE_S(5)), name).term;
        assert_int_equal(selkie_node_set_candidate(election_node(1), name, false), 0);
        assert_int_equal(selkie_node_set_candidate(election_node(2), name, false), 0);
        assert_int_equal(named_wait(name, term, SELKIE_MS(900)), 0);
        assert_true(named_at(OBSERVER, name).voters == 3 && named_at(OBSERVER, name).candidates == 1);
        join_by_priority(name, NULL);
        assert_int_equal(named_at(2, name).candidacy, SELKIE_CANDIDACY_SUSPENDED);
        assert_int_equal(selkie_node_set_candidate(election_node(0), name, false), 0);
        network_run(&cluster, SELKIE_S(10));
        assert_int_equal(named_holder(name), NOBODY);
        assert_int_equal(selkie_node_set_candidate(election_node(1), name, true), 0);
        assert_int_equal(named_wait(name, term, SELKIE_MS(900)), 1);
        network_free(&cluster);
    }
}

static void set_instance(unsigned member, uint16_t port, enum selkie_health health) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "Redis", .health = health};
    instance.address = network_address("0.0.0.0:1");
    selkie_inet_set_port(&instance.address, port);
    assert_int_equal(selkie_node_set_instance(election_node(member), &instance), 0);
}

static void assert_candidacy(unsigned member, const char *expected) {
    assert_string_equal(selkie_candidacy_name(named_at(member, "db").candidacy), expected);
    network_run(&cluster, SELKIE_S(4));
    assert_int_equal(named_holder("db") == (int)member, strcmp(expected, "candidate") == 0);
}

/* Rules: P36.31 */
ELECTION_TEST(a_candidate_needs_exactly_one_healthy_instance) {
    struct selkie_node_instance instance;
    named_form(4, 9);
    join_by_priority("db", "redis");
    assert_candidacy(0, "no-instance");
    assert_false(selkie_node_leader_instance(election_node(OBSERVER), "db", &instance));
    set_instance(0, 6379, SELKIE_HEALTH_UNCHECKED);
    assert_candidacy(0, "failing");
    set_instance(0, 6379, SELKIE_HEALTH_PASSING);
    assert_candidacy(0, "candidate");
    for (unsigned i = 0; i <= OBSERVER; i++) {
        assert_string_equal(named_at(i, "db").service, "redis");
        assert_true(selkie_node_leader_instance(election_node(i), "db", &instance));
        const struct selkie_inet expected = network_address("10.0.0.1:6379");
        assert_true(selkie_inet_same_address(&instance.address, &expected));
    }
    assert_int_equal(selkie_node_drain_instance(election_node(0), "redis", NULL, true), 0);
    assert_candidacy(0, "draining");
    assert_int_equal(selkie_node_drain_instance(election_node(0), "redis", NULL, false), 0);
    assert_candidacy(0, "candidate");
    assert_int_equal(selkie_node_set_maintenance(election_node(0), ""), 0);
    assert_candidacy(0, "draining");
    assert_int_equal(selkie_node_set_maintenance(election_node(0), NULL), 0);
    assert_candidacy(0, "candidate");
    set_instance(0, 6379, SELKIE_HEALTH_FAILING);
    set_instance(0, 6379, SELKIE_HEALTH_PASSING);
    assert_candidacy(0, "backing-off");
    assert_int_equal(named_wait("db", 0, SELKIE_S(2)), 0);
    set_instance(0, 6380, SELKIE_HEALTH_PASSING);
    assert_candidacy(0, "several-instances");
}

static void set_role(unsigned member, const char *tags) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "redis", .tags = tags};
    selkie_inet_set_port(&instance.address, 6379);
    assert_int_equal(selkie_node_set_instance(election_node(member), &instance), 0);
}

/* Rules: P36.31 */
ELECTION_TEST(a_candidate_needs_the_role_that_its_service_names) {
    static const char *const invalid[] = {".redis", "primary.", "a b.redis", LONGEST_NAME "x.redis"};
    named_form(4, 9);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 2, .service = invalid[i]), SELKIE_NODE_E_INVALID);
    }
    join_by_priority("db", "Primary.redis");
    set_role(0, "replica");
    assert_candidacy(0, "failing");
    set_role(0, "v2,primary");
    assert_candidacy(0, "candidate");
    /* Readers refuse an entry whose service has the tag (P36.28). */
    assert_string_equal(named_at(OBSERVER, "db").service, "redis");
    set_role(0, "replica");
    assert_candidacy(0, "failing");
}

static void assert_backoff_after_failure(uint64_t expected_us) {
    uint64_t term = named_at(named_wait("db", 0, SELKIE_S(20)), "db").term;
    assert_int_equal(selkie_node_step_down(election_node(0), "db", term - 1), 0);
    assert_int_equal(named_holder("db"), 0);
    assert_int_equal(selkie_node_step_down(election_node(0), "db", term), 0);
    assert_int_equal(selkie_node_step_down(election_node(0), "db", term), 0);
    assert_int_equal(named_at(0, "db").backoff_us, expected_us);
    network_run(&cluster, expected_us - 1);
    assert_int_equal(named_holder("db"), NOBODY);
    (void)named_wait("db", term, SELKIE_MS(100));
}

/* Rules: P36.33 */
ELECTION_TEST(the_backoff_grows_with_each_failure) {
    static const unsigned seconds[] = {5, 10, 20, 40, 80, 160, 300, 300, 300};
    named_form(1, 10);
    assert_int_equal(NAMED_JOIN(0, .name = "db", .quorum = 1), 0);
    for (unsigned i = 0; i < sizeof seconds / sizeof *seconds; i++) {
        assert_backoff_after_failure(SELKIE_S(seconds[i]));
    }
    network_run(&cluster, SELKIE_S(300));
    assert_backoff_after_failure(SELKIE_S(5));
}
