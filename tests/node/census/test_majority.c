/* The majority of machines, on nodes. long_splits.c has random splits of larger sites. */
#include "node/census/site.h"

#include "common/memory.h"
#include "common/test.h"
#include "node/signers.h"

#define DETECTION_US SELKIE_S(20) /* long enough to find the failures of a small site */
#define APART_US SELKIE_S(60)     /* failures that are so far apart are not one series */
#define HOUR_US SELKIE_S(3600)

static void form(unsigned count) {
    site_init(count, 1);
    site_start_first(count);
}

static struct selkie_census listed_census(unsigned member) {
    return selkie_node_census(node_of(member), &(struct selkie_census_filter){.scope = SELKIE_CENSUS_JOBS});
}

/* Once all failures are found, the member list and pings must give the same answer. */
static bool has_majority(unsigned member) {
    assert_int_equal(listed_census(member).has_majority, site_census(member).has_majority);
    return site_census(member).has_majority;
}

/* Cuts off the members from this one on. */
static void cut_from(unsigned first) {
    for (unsigned i = 0; i < network.count; i++) {
        site.is_far[i] = i >= first;
    }
    site.cut = SITE_CUT;
}

static void crash_one_by_one(unsigned first, unsigned end) {
    for (unsigned i = first; i < end; i++) {
        network_crash(&network, i);
        network_run(&network, APART_US);
    }
}

static void restart(unsigned member) {
    network_crash(&network, member);
    site_start(member);
}

/* Makes a member a program at the IP address of another. Its port is below the agent's. */
static void place_program(unsigned member, unsigned machine) {
    site.is_program[member] = true;
    network.members[member].address = network.members[machine].address;
    selkie_inet_set_port(&network.members[member].address, (uint16_t)(2000 + member));
}

/* ---- Sides ---- */

/* Rules: P45.5 */
NETWORK_TEST(both_machines_of_a_pair_go_on) {
    form(2);
    cut_from(1);
    network_run(&network, DETECTION_US);
    assert_true(has_majority(0));
    assert_true(has_majority(1));
}

/* Rules: P45.5 */
NETWORK_TEST(the_side_with_the_lowest_address_wins_a_tie) {
    form(4);
    cut_from(2);
    network_run(&network, SELKIE_S(300));
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(has_majority(i), i < 2);
    }
}

static bool awaits_nobody(const void *, const struct selkie_node_member *) {
    return false;
}

static bool reaches_nobody(const void *, const struct selkie_inet *) {
    return false;
}

/* Rules: P45.5 P45.8 */
NETWORK_TEST(a_member_that_is_not_reached_is_missing_at_once) {
    form(3);
    cut_from(2);
    assert_true(listed_census(2).has_majority); /* which is cached now */
    assert_false(site_census(2).has_majority);
    assert_int_equal(site_census(2).missing, 2);
    assert_true(site_census(0).has_majority);
    assert_int_equal(site_census(0).missing, 1);

    const struct selkie_census_filter filter = {
        .scope = SELKIE_CENSUS_JOBS, .awaits = awaits_nobody, .reaches = reaches_nobody};
    assert_int_equal(selkie_node_census(node_of(0), &filter).missing, 0);
    assert_false(selkie_node_census(node_of(0), &filter).has_majority);
}

/* Rules: P45.8 */
NETWORK_TEST(two_silent_seeds_deny_the_majority_and_one_does_not) {
    for (unsigned count = 2; count <= 3; count++) {
        site_init(count, 1);
        site_start(0);
        network_run(&network, SELKIE_S(5));
        assert_int_equal(has_majority(0), count == 2);
        network_free(&network);
    }
}

/* ---- Writing off ---- */

/* Rules: P45.6 */
NETWORK_TEST(laptops_that_go_off_one_by_one_leave_the_majority_until_one_machine_is_alone) {
    form(7);
    crash_one_by_one(0, 5);
    assert_true(has_majority(5));
    assert_true(has_majority(6));
    assert_int_equal(site_census(6).missing, 5);
    crash_one_by_one(5, 6);
    assert_false(has_majority(6));
}

/* Rules: P45.6 */
NETWORK_TEST(machines_that_fail_together_count_until_enough_return) {
    form(5);
    for (unsigned i = 2; i < 5; i++) {
        network_crash(&network, i);
    }
    network_run(&network, HOUR_US);
    assert_false(has_majority(0));
    site_start(2);
    network_run(&network, SELKIE_S(5));
    assert_true(has_majority(0));
}

/* Rules: P45.6 */
NETWORK_TEST(programs_that_crash_beside_a_live_agent_continue_no_series) {
    enum { AGENTS = 5, MEMBERS = AGENTS + 9 };
    site_init(MEMBERS, 1);
    for (unsigned i = AGENTS; i < MEMBERS; i++) {
        place_program(i, 1);
    }
    site_start_first(MEMBERS);
    for (unsigned i = 0; i < MEMBERS - AGENTS; i++) {
        if (i % 3 == 0) {
            network_crash(&network, 2 + i / 3);
        }
        network_crash(&network, AGENTS + i);
        network_run(&network, APART_US / 3);
    }
    assert_true(has_majority(0));
}

/* Rules: P45.6 */
NETWORK_TEST(programs_that_fail_on_other_machines_continue_a_series) {
    enum { AGENTS = 5, MEMBERS = AGENTS + 6 };
    site_init(MEMBERS, 1);
    for (unsigned i = AGENTS; i < MEMBERS; i++) {
        site.is_program[i] = true;
    }
    site_start_first(MEMBERS);
    /* This is what a small side sees: three programs between one agent and the next. */
    static const unsigned order[] = {2, 5, 6, 7, 3, 8, 9, 10, 4};
    for (unsigned i = 0; i < sizeof order / sizeof *order; i++) {
        network_crash(&network, order[i]);
        network_run(&network, APART_US / 4);
    }
    network_run(&network, APART_US);
    assert_false(has_majority(0));
}

/* ---- Who counts ---- */

/* Rules: P45.7 */
NETWORK_TEST(spot_machines_neither_take_nor_give_the_majority) {
    site_init(8, 1);
    for (unsigned i = 3; i < 8; i++) {
        site.forget_after_us[i] = HOUR_US;
    }
    site_start_first(8);
    cut_from(2); /* one permanent machine and all spot machines */
    network_run(&network, APART_US);
    for (unsigned i = 0; i < 8; i++) {
        assert_int_equal(has_majority(i), i < 2);
    }
    assert_int_equal(site_census(0).missing, 6);
}

/* Rules: P45.7 */
NETWORK_TEST(a_site_of_spot_machines_counts_them_all) {
    site_init(5, 1);
    for (unsigned i = 0; i < 5; i++) {
        site.forget_after_us[i] = HOUR_US;
    }
    site_start_first(5);
    cut_from(2);
    network_run(&network, APART_US);
    assert_false(has_majority(0));
    assert_true(has_majority(2));
}

/* Rules: P45.8 */
NETWORK_TEST(a_program_does_not_stand_in_for_its_agent) {
    site_init(6, 1);
    place_program(3, 1);
    place_program(4, 2);
    site.is_program[5] = true; /* on a machine of its own */
    site_start_first(6);
    network_crash(&network, 1);
    network_crash(&network, 2);
    network_run(&network, APART_US);
    assert_int_equal(selkie_node_census(node_of(0), NULL).missing, 0);
    assert_int_equal(listed_census(0).missing, 2);
    assert_int_equal(listed_census(0).live, 0);
    assert_false(has_majority(0));
}

/* Rules: P45.6 */
NETWORK_TEST(a_site_whose_machines_were_replaced_one_by_one_has_the_majority_also_for_a_newcomer) {
    enum { SIZE = 3, REPLACED = 6, NEWCOMER = SIZE + REPLACED };
    site_init(NEWCOMER + 1, 1);
    site_start_first(SIZE);
    for (unsigned i = 0; i < REPLACED; i++) { /* the first machine stays, as the seed */
        crash_one_by_one(1 + i, 2 + i);
        site_start(SIZE + i);
        network_run(&network, APART_US);
    }
    network_run(&network, HOUR_US);
    site_start(NEWCOMER);
    network_run(&network, APART_US);
    assert_true(has_majority(0));
    assert_true(has_majority(NEWCOMER));
}

/* Rules: P45.8 */
NETWORK_TEST(a_newcomer_does_not_count_the_failures_that_only_gossip_names) {
    enum { NEWCOMER = 1, MEMBERS = 6 };
    site_init(MEMBERS, 1);
    site_start_first(NEWCOMER + 1);
    /* Gossip names a failure only for a short time, so the test hands the updates to the engine. */
    selkie_node_wake(node_of(NEWCOMER)); /* sets the node's time */
    for (unsigned i = NEWCOMER + 1; i < MEMBERS; i++) {
        const struct selkie_member down = {
            .struct_size = sizeof down, .identity = &network.members[i].address, .state = SELKIE_DOWN};
        assert_int_equal(selkie_apply_many((selkie *)selkie_node_engine(node_of(NEWCOMER)), &down, 1, false), 0);
    }
    selkie_node_wake(node_of(NEWCOMER));
    network_run(&network, APART_US);
    assert_int_equal(listed_census(NEWCOMER).missing, 4); /* they may be agents */
    assert_true(has_majority(NEWCOMER));
    restart(NEWCOMER);
    network_run(&network, APART_US);
    assert_true(has_majority(NEWCOMER));
}

/* ---- Restarts ---- */

/* Checks once a second, through the end of the wait for the members of the snapshot. */
static void expect_after_restart(unsigned member, bool is_expected) {
    for (unsigned second = 0; second < 200; second++) {
        network_run(&network, SELKIE_S(1));
        assert_int_equal(site_census(member).has_majority, is_expected);
    }
}

/* Rules: P45.8 */
NETWORK_TEST(a_restart_in_a_minority_gives_no_majority) {
    form(5);
    cut_from(2);
    restart(0);
    assert_false(has_majority(0));
    expect_after_restart(0, false);
    network_run(&network, HOUR_US); /* now its peer answers that the others failed long ago */
    restart(0);
    expect_after_restart(0, false);
}

/* Rules: P45.8 */
NETWORK_TEST(a_restart_keeps_what_was_written_off) {
    form(7);
    crash_one_by_one(2, 7);
    network_run(&network, HOUR_US);
    restart(0);
    expect_after_restart(0, true);
}

/* Rules: P45.8 */
NETWORK_TEST(the_time_between_two_runs_is_no_pause) {
    form(5);
    /* To the first machine, this looks like a cut of which it has found only one failure. */
    network_crash(&network, 4);
    const unsigned stored = network.members[0].stored;
    RUN_UNTIL(network.members[0].stored > stored && listed_census(0).missing == 1, APART_US);
    network_crash(&network, 0);
    cut_from(2);
    network_run(&network, SELKIE_S(300));
    site_start(0);
    expect_after_restart(0, false);
}

/* Rules: P45.8 */
NETWORK_TEST(with_credentials_the_machines_of_the_snapshot_count_before_their_data_arrives) {
    signers_init(5, 1, false);
    network.options.runs_jobs = true;
    signers_start();
    network_run(&network, APART_US);
    site = (struct site){};
    cut_from(2);
    network.partition = 2;
    network_crash(&network, 0);
    network_date(&network, 0);
    network_start(&network, 0, "10.0.0.2:7946");
    expect_after_restart(0, false);
    network.partition = 0;
    site.cut = SITE_WHOLE;
    RUN_UNTIL(site_census(0).has_majority, 2 * APART_US);
}

/* ---- Memory ---- */

NETWORK_TEST(without_memory_only_more_than_half_is_a_majority) {
    static struct memory memory;
    const struct selkie_allocator allocator = memory_allocator(&memory);
    site_init(5, 1);
    network.options.allocator = &allocator;
    site_start_first(5);
    memory.chance = 100;
    assert_true(site_census(0).has_majority);
    cut_from(2);
    assert_false(site_census(0).has_majority);
    assert_true(site_census(2).has_majority);
    memory.chance = 0;
    network_free(&network);
}
