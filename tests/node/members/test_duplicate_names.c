/* A program that restarts at another address replaces its old entry, instead of leaving a failed member behind. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "selkie/private/census.h"
#include "selkie/private/members.h"

/* Members 0 to 4 have names of their own, and watch. The others are called "web". */
enum { MEMBERS = 12, OTHERS = 5, LAST = MEMBERS - 1 };

/* ---- The view of a host that only follows changes ---- */

/* By address: the status that was last reported to each member; -1: none. */
static int by_address[OTHERS][MEMBERS];
/* By name, like a handler that adds "web" to a load balancer and removes it. */
static bool has_web[OTHERS];

static unsigned failures, moves; /* of webs */

static unsigned number_of(const struct selkie_inet *address) {
    return address->ip[15] - 1u;
}

static void follow_move(const struct member *member, int *statuses) {
    assert_true(
        selkie_inet_same_address(&network.members[number_of(&member->last.former)].address, &member->last.former));
    assert_string_equal(member->last.former_tags, "old=yes");
    assert_string_equal(member->last.name, "web");
    assert_in_range(member->last.status, SELKIE_MEMBER_ALIVE, SELKIE_MEMBER_SUSPECT);
    statuses[number_of(&member->last.former)] = -1;
}

static void follow(struct member *member, enum selkie_node_change change) {
    unsigned observer = (unsigned)(member - network.members), other = number_of(&member->last.address);
    if (change == SELKIE_NODE_CHANGE_COUNT || observer >= OTHERS) {
        return;
    }
    if (change == SELKIE_NODE_MOVED) {
        follow_move(member, by_address[observer]);
    }
    by_address[observer][other] = change == SELKIE_NODE_FORGOTTEN ? -1 : (int)member->last.status;
    if (other < OTHERS) {
        return;
    }
    failures += change == SELKIE_NODE_FAILED;
    moves += change == SELKIE_NODE_MOVED;
    assert_string_equal(member->last.name, "web");
    has_web[observer] = member->last.status == SELKIE_MEMBER_ALIVE || member->last.status == SELKIE_MEMBER_SUSPECT;
}

/* ---- The cluster ---- */

static void form(uint64_t seed, bool wants_moves) {
    network_init(&network, MEMBERS, seed);
    network.on_change = follow;
    network.wants_moves = wants_moves;
    failures = moves = 0;
    memset(by_address, -1, sizeof by_address);
    memset(has_web, 0, sizeof has_web);
    for (unsigned i = 0; i < OTHERS; i++) {
        char name[10];
        snprintf(name, sizeof name, "node %u", i);
        network.options.name = name;
        network_start(&network, i, "10.0.0.1");
    }
    network.options.name = "web";
    network_run(&network, SELKIE_S(5));
}

/* Generations are wall-clock start times, so they are comparable between machines. */
static void start_web(unsigned member) {
    network_date(&network, member);
    network_start(&network, member, "");
    assert_int_equal(selkie_node_set_tag(network.members[member].node, "old", "yes"), 0);
    assert_int_equal(selkie_node_join(network.members[member].node, "10.0.0.1"), 0);
}

static unsigned count(unsigned observer, enum selkie_member_status status) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    unsigned found = 0;
    while (selkie_node_next(network.members[observer].node, &cursor, &member)) {
        found += member.status == status && !member.is_self;
    }
    return found;
}

/* Checks the member list, and the view of a host that only follows changes, by address and by name. */
static void expect_webs(unsigned alive, unsigned failed) {
    for (unsigned i = 0; i < OTHERS; i++) {
        assert_int_equal(count(i, SELKIE_MEMBER_ALIVE), alive + OTHERS - 1);
        assert_int_equal(count(i, SELKIE_MEMBER_FAILED), failed);
        if (failed == 0) {
            assert_int_equal(has_web[i], alive > 0);
        }
        for (unsigned other = 0; other < MEMBERS; other++) {
            if (other != i) {
                assert_int_equal(by_address[i][other], network_status(&network, i, other));
            }
        }
    }
}

static void crash_loop(uint64_t runs_us, uint64_t pause_us) {
    for (unsigned member = OTHERS; member < MEMBERS; member++) {
        start_web(member);
        network_run(&network, runs_us);
        if (member < LAST) {
            network_crash(&network, member);
        }
        network_run(&network, pause_us);
    }
    network_run(&network, SELKIE_S(60));
    expect_webs(1, 0);
}

/* Rules: P31.50 */
NETWORK_TEST(a_member_that_is_back_before_it_failed_has_moved) {
    for (uint64_t seed = 1; seed <= 20; seed++) {
        for (int wants_moves = 0; wants_moves < 2; wants_moves++) {
            form(seed, wants_moves == 1);
            crash_loop(SELKIE_S(5), SELKIE_S(2));
            assert_int_equal(failures, wants_moves ? 0 : OTHERS * (LAST - OTHERS));
            assert_int_equal(moves, wants_moves ? OTHERS * (LAST - OTHERS) : 0);
            network_free(&network);
        }
    }
}

NETWORK_TEST(replaced_members_are_forgotten_after_some_minutes) {
    form(1, false);
    crash_loop(SELKIE_S(5), SELKIE_S(2));
    assert_true(selkie_member_count(selkie_node_engine(network.members[0].node)) > OTHERS);
    network_run(&network, SELKIE_S(600));
    assert_int_equal(selkie_member_count(selkie_node_engine(network.members[0].node)), OTHERS);
    expect_webs(1, 0);
}

NETWORK_TEST(a_member_that_is_back_after_it_failed_joins) {
    form(1, true);
    crash_loop(SELKIE_S(60), SELKIE_S(60));
    assert_int_equal(failures, OTHERS * (LAST - OTHERS));
    assert_int_equal(moves, 0);
}

/* Rules: P31.50 */
NETWORK_TEST(of_two_live_members_with_one_name_either_can_fail) {
    for (unsigned crashed = 5; crashed <= 6; crashed++) {
        form(crashed, true);
        start_web(5);
        network_run(&network, SELKIE_S(3));
        start_web(6);
        network_run(&network, SELKIE_S(60));
        expect_webs(2, 0);
        network_crash(&network, crashed);
        network_run(&network, SELKIE_S(60));
        assert_int_equal(failures, OTHERS);
        assert_int_equal(moves, 0);
        assert_int_equal(selkie_node_set_tag(network.members[11 - crashed].node, "role", "a"), 0);
        network_run(&network, SELKIE_S(5));
        expect_webs(1, 1);
        network_free(&network);
    }
}

static void start_web_agent(unsigned member) {
    network.options.runs_jobs = true;
    start_web(member);
    network.options.runs_jobs = false;
}

/* Rules: P31.50 */
NETWORK_TEST(a_program_does_not_replace_an_agent) {
    for (int starts_after_failure = 0; starts_after_failure < 2; starts_after_failure++) {
        form(1, true);
        start_web_agent(5);
        network_run(&network, SELKIE_S(5));
        network_crash(&network, 5);
        network_run(&network, starts_after_failure ? SELKIE_S(60) : 0);
        start_web(6);
        network_run(&network, SELKIE_S(60));
        expect_webs(1, 1);
        if (!starts_after_failure) { /* otherwise the program has never heard of the agent */
            assert_int_equal(network_status(&network, 6, 5), SELKIE_MEMBER_FAILED);
        }
        start_web_agent(7);
        network_run(&network, SELKIE_S(10));
        expect_webs(2, 0);
        network_free(&network);
    }
}

/* Rules: P33.8 */
NETWORK_TEST(a_program_does_not_stand_for_an_agent_of_the_snapshot) {
    form(1, true);
    start_web_agent(5);
    start_web(6);
    network_run(&network, SELKIE_S(60));
    network_crash(&network, 1);
    network_crash(&network, 5);
    network_run(&network, SELKIE_S(60));
    network.options.name = "node 1";
    network.on_change = NULL;
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network_status(&network, 1, 6), SELKIE_MEMBER_ALIVE);
    const struct selkie_census_filter filter = {.recent_us = UINT64_MAX};
    assert_int_equal(selkie_node_census(network.members[1].node, &filter).absent, 1);
}

NETWORK_TEST(a_member_that_was_only_partitioned_returns) {
    form(1, true);
    start_web(11);
    network_run(&network, SELKIE_S(5));
    network.partition = 11;
    network_run(&network, SELKIE_S(5));
    start_web(6);
    network_run(&network, SELKIE_S(30));
    expect_webs(1, 0);
    assert_int_equal(failures + moves, OTHERS);
    network.partition = 0;
    network_run(&network, SELKIE_S(30));
    expect_webs(2, 0);
}

NETWORK_TEST(a_node_reports_that_it_replaced_its_previous_identity) {
    for (int wants_moves = 0; wants_moves < 2; wants_moves++) {
        form(1, wants_moves == 1);
        start_web(5);
        network_run(&network, SELKIE_S(5));
        network_crash(&network, 5);
        start_web(6);
        const struct member *web = &network.members[6];
        network_run(&network, SELKIE_S(60));
        assert_int_equal(web->changes[SELKIE_NODE_MOVED], wants_moves);
        assert_int_equal(web->changes[SELKIE_NODE_FAILED], !wants_moves);
        assert_int_equal(web->changes[SELKIE_NODE_NAME_TAKEN], 0);
        assert_int_equal(network_status(&network, 6, 5), -1);
        network_free(&network);
    }
}

NETWORK_TEST(an_older_member_with_the_same_name_is_reported_after_a_while) {
    form(1, false);
    start_web(5);
    network_run(&network, SELKIE_S(20));
    start_web(6);
    network_run(&network, SELKIE_S(25));
    assert_int_equal(network.members[5].changes[SELKIE_NODE_NAME_TAKEN], 1);
    assert_int_equal(network.members[6].changes[SELKIE_NODE_NAME_TAKEN], 0);
    network_run(&network, SELKIE_S(10));
    assert_int_equal(network.members[6].changes[SELKIE_NODE_NAME_TAKEN], 1);
    assert_int_equal(network_logged(&network, 6, "has the name of this node: 10.0.0.6:7946: web"), 1);
}
