/* What `selkie status` learns from member data: local problems, and which departed agents are expected back. */
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "selkie/private/agent.h"
#include "selkie/private/members.h"

enum { CODE = 25, LATER_CODE = 200, SECTION_SIZE = 4 };

static void start_agents(unsigned count, uint64_t seed) {
    char name[20];
    network_init(&network, count, seed);
    network.options.runs_jobs = true;
    network.options.name = name;
    for (unsigned i = 0; i < count; i++) {
        snprintf(name, sizeof name, "agent-%u", i);
        network_start(&network, i, "10.0.0.1");
    }
    network.options.name = NULL;
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_run(&network, SELKIE_S(5));
}

static uint8_t problem_of(unsigned member, unsigned other) {
    return selkie_node_problem(node_of(member), &network.members[other].address);
}

static bool expects_back(unsigned member, unsigned other) {
    return selkie_node_is_expected_back(node_of(member), &network.members[other].address, NULL);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(3)), 0);
    network_run(&network, SELKIE_S(4));
    network_crash(&network, member);
}

/* Makes the tag `filler` as long as possible, and then shorter by `spare` bytes. Returns the longest length. */
static size_t fill_data(unsigned member, size_t spare) {
    char value[SELKIE_DATA_MAX] = "";
    size_t length = 0;
    while (selkie_node_set_tag(node_of(member), "filler", value) == 0) {
        value[length++] = 'x';
    }
    value[length - 1 - spare] = '\0';
    assert_int_equal(selkie_node_set_tag(node_of(member), "filler", value), 0);
    return length - 1;
}

/* ---- Problems ---- */

/* Rules: P31.60 P31.61 */
NETWORK_TEST(a_problem_reaches_all_members_without_a_change_or_a_log_line) {
    static const uint8_t codes[] = {CODE, LATER_CODE, 0};
    start_agents(5, 1);
    unsigned changes[SELKIE_NODE_CHANGE_COUNT];
    memcpy(changes, network.members[4].changes, sizeof changes);
    const unsigned log_count = network.members[4].log_count;
    for (size_t i = 0; i < sizeof codes; i++) {
        assert_int_equal(selkie_node_set_problem(node_of(1), codes[i]), 0);
        network_run(&network, SELKIE_S(2));
        for (unsigned member = 0; member < 5; member++) {
            assert_int_equal(problem_of(member, 1), codes[i]);
            assert_int_equal(problem_of(member, 2), 0);
        }
    }
    assert_memory_equal(network.members[4].changes, changes, sizeof changes);
    assert_int_equal(network.members[4].log_count, log_count);
}

/* Rules: P31.60 */
NETWORK_TEST(the_section_is_stable_and_absent_without_a_problem) {
    start_agents(1, 2);
    const selkie *engine = selkie_node_engine(node_of(0));
    size_t size_before, size;
    (void)selkie_member_data(engine, selkie_identity(engine), &size_before);
    assert_int_equal(selkie_node_set_problem(node_of(0), CODE), 0);
    const char *data = selkie_member_data(engine, selkie_identity(engine), &size);
    assert_memory_equal(data + size - SECTION_SIZE, "\x08\x01\x00\x19", SECTION_SIZE);
    assert_int_equal(selkie_node_set_problem(node_of(0), 0), 0);
    (void)selkie_member_data(engine, selkie_identity(engine), &size);
    assert_int_equal(size, size_before);
}

/* Rules: P31.60 */
NETWORK_TEST(the_problem_gives_way_to_tags_and_returns_when_there_is_space) {
    start_agents(2, 3);
    /* The state of the records is optional too, but matters more. */
    assert_int_equal(selkie_node_announce_records(node_of(0), 1, 2), 0);
    assert_int_equal(selkie_node_announce_records(node_of(1), 1, 2), 0);
    const size_t length_without_problem = fill_data(0, 0);
    assert_int_equal(selkie_node_set_problem(node_of(1), CODE), 0);
    char value[SELKIE_DATA_MAX] = "";
    for (size_t length = 0; problem_of(1, 1) == CODE; length++) {
        value[length] = 'x';
        assert_int_equal(selkie_node_set_tag(node_of(1), "filler", value), 0);
    }
    assert_int_equal(selkie_node_row(node_of(1), &network.members[1].address).record_state, 2);
    assert_int_equal(fill_data(1, 0), length_without_problem);
    /* A new code is accepted although it does not fit, and appears without another call. */
    assert_int_equal(selkie_node_set_problem(node_of(1), LATER_CODE), 0);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(problem_of(0, 1), 0);
    (void)fill_data(1, SECTION_SIZE);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(problem_of(0, 1), LATER_CODE);
}

static unsigned fill_with_instances(unsigned member) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "web"};
    for (uint16_t count = 0;; count++) {
        selkie_inet_set_port(&instance.address, (uint16_t)(count + 1));
        if (selkie_node_set_instance(node_of(member), &instance) != 0) {
            return count;
        }
    }
}

/* Rules: P31.60 */
NETWORK_TEST(the_problem_costs_no_instance_and_uses_the_reserve_for_maintenance) {
    for (size_t padding = 0; padding < 8; padding++) { /* an instance takes 8 bytes, so one of these is the limit */
        start_agents(2, 4);
        assert_int_equal(selkie_node_set_tag(node_of(0), "pad", &"xxxxxxxx"[padding]), 0);
        assert_int_equal(selkie_node_set_tag(node_of(1), "pad", &"xxxxxxxx"[padding]), 0);
        assert_int_equal(selkie_node_set_problem(node_of(1), CODE), 0);
        assert_int_equal(fill_with_instances(1), fill_with_instances(0));
        assert_int_equal(problem_of(1, 1), CODE);
        network_free(&network);
    }
}

/* Rules: P31.61 */
NETWORK_TEST(the_problem_of_a_failed_departed_or_restarted_member_is_ignored) {
    start_agents(5, 5);
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(selkie_node_set_problem(node_of(i), CODE), 0);
    }
    network_run(&network, SELKIE_S(2));
    assert_int_equal(selkie_node_leave(node_of(1), SELKIE_S(3)), 0);
    assert_int_equal(selkie_node_set_problem(node_of(1), 0), SELKIE_NODE_E_LEAVING);
    network_crash(&network, 2);
    network_crash(&network, 3);
    network.options.name = "agent-3";
    network_start(&network, 3, "10.0.0.1");
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(problem_of(0, i), 0);
    }
    const struct selkie_inet unknown = network_address("10.9.9.9:7946");
    assert_int_equal(selkie_node_problem(node_of(0), &unknown), 0);
}

/* ---- Departures ---- */

NETWORK_TEST(only_an_agent_that_left_by_itself_outside_maintenance_is_expected_back) {
    enum { OBSERVER, RUNNING, STOPPED, IN_MAINTENANCE, PROGRAM, FAILED, FORCED_FAILED, FORCED_SUSPECT, COUNT };
    start_agents(COUNT, 6);
    network_crash(&network, PROGRAM);
    network.options.runs_jobs = false;
    network_start(&network, PROGRAM, "10.0.0.1");
    assert_int_equal(selkie_node_set_maintenance(node_of(IN_MAINTENANCE), "retired"), 0);
    network_crash(&network, FAILED);
    network_crash(&network, FORCED_FAILED);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(selkie_node_force_leave(node_of(RUNNING), &network.members[FORCED_FAILED].address), 0);
    network_crash(&network, FORCED_SUSPECT);
    while (network_status(&network, OBSERVER, FORCED_SUSPECT) == SELKIE_MEMBER_ALIVE) {
        network_run(&network, SELKIE_MS(10));
    }
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(selkie_node_force_leave(node_of(OBSERVER), &network.members[FORCED_SUSPECT].address), 0);
    leave(STOPPED);
    leave(IN_MAINTENANCE);
    leave(PROGRAM);
    for (unsigned i = 0; i < COUNT; i++) {
        const bool has_left = i != OBSERVER && i != RUNNING && i != FAILED;
        assert_int_equal(network_status(&network, OBSERVER, i) == SELKIE_MEMBER_LEFT, has_left);
        assert_int_equal(expects_back(OBSERVER, i), i == STOPPED);
    }
    network_start(&network, STOPPED, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_false(expects_back(OBSERVER, STOPPED));
}

static void join_election(unsigned member, const char *name) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = name, .quorum = 2};
    assert_int_equal(selkie_node_join_election(node_of(member), &options), 0);
}

NETWORK_TEST(an_election_is_named_once_its_last_voter_has_left) {
    const char *election = "";
    start_agents(3, 7);
    join_election(0, "cron");
    join_election(1, "cron");
    join_election(1, "db");
    join_election(2, "db");
    network_run(&network, SELKIE_S(10));
    leave(1);
    assert_true(selkie_node_is_expected_back(node_of(0), &network.members[1].address, &election));
    assert_null(election);
    leave(2);
    assert_true(selkie_node_is_expected_back(node_of(0), &network.members[1].address, &election));
    assert_string_equal(election, "db");
}

static bool was_voter(unsigned other, const char *election) {
    return selkie_node_was_voter(node_of(0), &network.members[other].address, election);
}

NETWORK_TEST(a_member_that_has_left_or_failed_was_a_voter_only_in_its_elections) {
    start_agents(4, 8);
    join_election(1, "db");
    join_election(2, "cron");
    join_election(3, "db");
    network_run(&network, SELKIE_S(10));
    leave(1);
    network_crash(&network, 2);
    network_run(&network, SELKIE_S(60));
    assert_true(was_voter(1, "db"));
    assert_false(was_voter(1, "cron"));
    assert_true(was_voter(2, "cron"));
    assert_false(was_voter(2, "db"));
    assert_false(was_voter(3, "db")); /* it still is one */
}
