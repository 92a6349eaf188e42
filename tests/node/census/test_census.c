/* The census of machines: who counts as one, the four states, and the seeds. */
#include "node/signers.h"

#include "node/census/seed_count.h"
#include "selkie/private/census.h"

#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "common/node_calls.h"
#include "common/test.h"
#include "node/join/overdue.h"
#include "selkie/private/agent.h"
#include "selkie/private/members.h"

enum { OBSERVER, SECOND, THIRD, AGENTS, PROGRAM = AGENTS, OTHER_PROGRAM, MEMBERS };

#define ALL_SEEDS "10.0.0.1,10.0.0.2,10.0.0.3"

static void start_agent(unsigned member, const char *seeds) {
    const char name[] = {'m', (char)('0' + member), '\0'};
    network.options.name = name;
    network.options.runs_jobs = true;
    network_date(&network, member);
    network_start(&network, member, seeds);
    network.options.name = NULL;
    network.options.runs_jobs = false;
}

/* Gives a member the IP address of another, with a port of its own. */
static void place(unsigned member, unsigned machine) {
    network.members[member].address = network.members[machine].address;
    selkie_inet_set_port(&network.members[member].address, (uint16_t)(20000 + member));
}

static void start_program(unsigned member, unsigned machine) {
    place(member, machine);
    network_date(&network, member);
    network_start(&network, member, "10.0.0.1:7946,10.0.0.2:7946");
}

static void settle(void) {
    network_run(&network, SELKIE_S(40)); /* long enough for failures, and for a snapshot */
}

static void form(void) {
    network_init(&network, MEMBERS, 1);
    for (unsigned i = 0; i < AGENTS; i++) {
        start_agent(i, ALL_SEEDS);
    }
}

static struct selkie_census census(void) {
    return selkie_node_census(node_of(OBSERVER), NULL);
}

static void expect(enum selkie_contact contact, uint32_t live, uint32_t missing) {
    assert_int_equal(census().contact, contact);
    assert_int_equal(census().live, live);
    assert_int_equal(census().missing, missing);
    assert_int_equal(selkie_node_is_in_contact(node_of(OBSERVER)), contact == SELKIE_IN_CONTACT);
    assert_true(contact == SELKIE_IN_CONTACT || !selkie_node_has_witness(node_of(OBSERVER)));
}

static void crash_other_agents(void) {
    network_crash(&network, SECOND);
    network_crash(&network, THIRD);
    settle();
}

/* ---- Machines ---- */

/* Rules: P45.1 P45.2 */
NETWORK_TEST(programs_belong_to_the_machine_at_their_address) {
    form();
    start_program(PROGRAM, OBSERVER);
    start_program(OTHER_PROGRAM, SECOND);
    settle();
    expect(SELKIE_IN_CONTACT, 2, 0);
    crash_other_agents();
    expect(SELKIE_IN_CONTACT, 1, 1); /* the program answers for the second machine */
    network_crash(&network, OTHER_PROGRAM);
    settle();
    expect(SELKIE_CUT_OFF, 0, 2); /* the local program is no company */
    assert_int_equal(selkie_node_force_leave(node_of(OBSERVER), &network.members[THIRD].address), 0);
    expect(SELKIE_ALONE, 0, 1); /* at once, although the engine does not notify the node of that */
}

/* Rules: P45.1 */
NETWORK_TEST(agents_at_one_address_are_a_machine_each) {
    network_init(&network, MEMBERS, 1);
    place(SECOND, OBSERVER);
    place(THIRD, OBSERVER);
    for (unsigned i = 0; i < AGENTS; i++) {
        start_agent(i, "10.0.0.1:7946");
    }
    start_program(PROGRAM, OBSERVER);
    settle();
    expect(SELKIE_IN_CONTACT, 2, 0);
    network_crash(&network, THIRD);
    settle();
    network_crash(&network, SECOND);
    start_agent(SECOND, "10.0.0.1:7946");
    for (unsigned ms = 0; ms < 3000; ms++) { /* for a moment, the restarted agent has no data */
        network_run(&network, SELKIE_MS(1));
        expect(SELKIE_IN_CONTACT, 1, 1);
    }
}

/* Rules: P45.2 */
NETWORK_TEST(a_machine_with_only_a_program_is_missed_once_that_has_an_instance) {
    form();
    start_program(PROGRAM, PROGRAM);
    start_program(OTHER_PROGRAM, OTHER_PROGRAM);
    assert_int_equal(offer_service(node_of(OTHER_PROGRAM), "web", 80, true), 0);
    settle();
    network_crash(&network, PROGRAM);
    network_crash(&network, OTHER_PROGRAM);
    settle();
    expect(SELKIE_IN_CONTACT, 2, 1);
    assert_int_equal(census().failed, 2);
    assert_int_equal(census().silent_clients, 1);
}

/* Rules: P45.2 */
NETWORK_TEST(programs_with_the_store_are_missed_only_in_a_cluster_without_agents) {
    for (int has_agent = 0; has_agent <= 1; has_agent++) {
        network_init(&network, MEMBERS, 1);
        network.options.kv_size = 1 << 16;
        for (unsigned i = 0; i < AGENTS; i++) {
            network_start(&network, i, ALL_SEEDS);
        }
        if (has_agent) {
            start_agent(PROGRAM, ALL_SEEDS);
        }
        settle();
        crash_other_agents();
        assert_int_equal(census().missing, has_agent ? 0 : 2);
        network_free(&network);
    }
}

NETWORK_TEST(a_minority_of_containers_is_no_witness) {
    form();
    start_program(PROGRAM, PROGRAM);
    settle();
    crash_other_agents();
    expect(SELKIE_IN_CONTACT, 1, 2);
    assert_false(selkie_node_has_witness(node_of(OBSERVER)));
    network_date(&network, OTHER_PROGRAM);
    network_start(&network, OTHER_PROGRAM, ALL_SEEDS);
    settle();
    expect(SELKIE_IN_CONTACT, 2, 2);
    assert_true(selkie_node_has_witness(node_of(OBSERVER)));
}

/* ---- Filters ---- */

static bool is_second(const void *ctx, const struct selkie_node_member *member) {
    (void)ctx;
    return strcmp(member->name, "m1") == 0;
}

static uint32_t count_missing(struct selkie_census_filter filter) {
    return selkie_node_census(node_of(OBSERVER), &filter).missing;
}

NETWORK_TEST(a_filter_selects_the_machines_that_are_missed) {
    form();
    assert_int_equal(selkie_node_set_forget_after(node_of(THIRD), SELKIE_S(3600)), 0);
    settle();
    crash_other_agents();
    assert_int_equal(count_missing((struct selkie_census_filter){.scope = SELKIE_CENSUS_SERVERS}), 2);
    assert_int_equal(count_missing((struct selkie_census_filter){.scope = SELKIE_CENSUS_STORE}), 0); /* none has one */
    assert_int_equal(count_missing((struct selkie_census_filter){.awaits = is_second}), 1);
    assert_int_equal(count_missing((struct selkie_census_filter){.scope = SELKIE_CENSUS_JOBS}), 2);
}

/* Rules: P45.2 */
NETWORK_TEST(a_machine_whose_data_never_arrived_is_missed_for_jobs) {
    network_init(&network, MEMBERS, 1);
    network.on_datagram = newcomer_is_hidden;
    start_agent(OBSERVER, ALL_SEEDS);
    network.options.name = "newcomer";
    network_start(&network, SECOND, ALL_SEEDS);
    network_run(&network, SELKIE_S(3));
    network_crash(&network, SECOND);
    settle();
    assert_int_equal(selkie_node_kind_of(node_of(OBSERVER), &network.members[SECOND].address), SELKIE_KIND_UNKNOWN);
    assert_int_equal(count_missing((struct selkie_census_filter){.scope = SELKIE_CENSUS_JOBS}), 1);
    assert_int_equal(count_missing((struct selkie_census_filter){.scope = SELKIE_CENSUS_STORE}), 0);
}

/* ---- Starts ---- */

/* Rules: P45.2 */
NETWORK_TEST(the_machines_of_the_snapshot_count_from_the_first_moment) {
    form();
    start_program(PROGRAM, SECOND);
    assert_int_equal(offer_service(node_of(PROGRAM), "web", 80, true), 0);
    settle();
    network.partition = SECOND;
    network_crash(&network, OBSERVER);
    start_agent(OBSERVER, "");
    expect(SELKIE_CUT_OFF, 0, 2);
    assert_int_equal(census().vanished, 2);
    network_run(&network, SELKIE_S(150)); /* now they are listed as failed */
    expect(SELKIE_CUT_OFF, 0, 2);
    network.partition = 0;
    settle();
    expect(SELKIE_IN_CONTACT, 2, 0);
    assert_int_equal(census().absent, 0);
}

/* Rules: P45.2 */
NETWORK_TEST(a_machine_of_the_snapshot_is_not_missed_once_the_engine_has_dropped_it) {
    form();
    settle();
    network_crash(&network, OBSERVER);
    crash_other_agents();
    start_agent(OBSERVER, "");
    expect(SELKIE_CUT_OFF, 0, 2);
    network_run(&network, SELKIE_S(50 * 3600));
    assert_int_equal(census().missing, 0);
}

/* Rules: P33.8 P45.2 */
NETWORK_TEST(a_program_that_has_left_does_not_become_a_machine_in_the_snapshot) {
    network_init(&network, MEMBERS, 1);
    start_agent(OBSERVER, ALL_SEEDS);
    start_program(PROGRAM, OBSERVER);
    settle();
    assert_int_equal(selkie_node_leave(node_of(PROGRAM), SELKIE_S(5)), 0);
    settle();
    network_crash(&network, OBSERVER);
    start_agent(OBSERVER, ALL_SEEDS);
    settle();
    expect(SELKIE_CUT_OFF, 0, 2); /* the silent seeds */
}

static void start_alone(const char *seeds) {
    network_crash(&network, OBSERVER);
    network.members[OBSERVER].snapshot_size = 0;
    start_agent(OBSERVER, seeds);
    network_run(&network, SELKIE_S(5));
}

/* Rules: P45.2 P45.3 */
NETWORK_TEST(silent_seeds_are_missing_until_a_machine_has_been_met) {
    network_init(&network, MEMBERS, 1);
    start_alone("10.0.0.1");
    expect(SELKIE_ALONE, 0, 0);
    start_alone("10.0.0.1,10.0.0.2");
    expect(SELKIE_SEARCHING, 0, 1);
    start_alone(ALL_SEEDS);
    expect(SELKIE_CUT_OFF, 0, 2);
    start_agent(SECOND, "");
    settle();
    expect(SELKIE_IN_CONTACT, 1, 0);
    network_crash(&network, SECOND);
    settle();
    expect(SELKIE_ALONE, 0, 1); /* the third seed has never been a machine of this cluster */
}

static void expect_seeds(const char *seeds, uint32_t count, uint32_t answered_count) {
    start_alone(seeds);
    assert_int_equal(seed_count_take(node_of(OBSERVER), NULL).all, count);
    assert_int_equal(census().unanswered_seeds, count - answered_count);
}

/* Rules: P45.3 */
NETWORK_TEST(an_entry_is_one_seed_unless_it_is_the_only_one) {
    network_init(&network, MEMBERS, 1);
    network.names[0] = (struct name){.name = "others", .count = 3};
    network.names[0].addresses[0] = network_address("10.0.0.2:7946");
    network.names[0].addresses[1] = network_address("10.0.0.3:7946");
    network.names[0].addresses[2] = network_address("[2001:db8::2]:7946"); /* of the other family */
    start_agent(SECOND, "");
    expect_seeds("others", 2, 1);
    expect_seeds("others,10.0.0.9", 2, 1);
    expect_seeds("10.0.0.1,127.0.1.1,10.0.0.2", 1, 1); /* Debian resolves the machine's own name to that address */
    expect_seeds("unknown,10.0.0.2", 2, 1);
}

NETWORK_TEST(a_silent_seed_on_the_own_machine_is_not_expected_beside_a_program) {
    network_init(&network, MEMBERS, 1);
    start_alone("10.0.0.1:20003,10.0.0.1:20004");
    assert_true(census().expects_machine); /* they may be agents */
    start_program(PROGRAM, OBSERVER);
    settle();
    assert_false(census().expects_machine);
    expect(SELKIE_ALONE, 0, 0);
}

/* ---- Forgetting ---- */

static int status_of(unsigned member) {
    return network_status(&network, OBSERVER, member);
}

/* Rules: P31.63 */
NETWORK_TEST(the_answers_of_local_programs_let_no_other_machine_be_forgotten) {
    form();
    assert_int_equal(selkie_node_set_forget_after(node_of(THIRD), SELKIE_S(10)), 0);
    start_program(PROGRAM, OBSERVER);
    start_program(OTHER_PROGRAM, OBSERVER);
    assert_int_equal(selkie_node_set_forget_after(node_of(OTHER_PROGRAM), SELKIE_S(10)), 0);
    settle();
    crash_other_agents();
    network_crash(&network, OTHER_PROGRAM);
    settle();
    assert_int_equal(status_of(THIRD), SELKIE_MEMBER_FAILED);
    assert_int_equal(status_of(OTHER_PROGRAM), SELKIE_MEMBER_LEFT); /* no cut can hide that one */
}

/* Rules: P31.63 */
NETWORK_TEST(many_local_programs_do_not_delay_forgetting) {
    enum { WITH_PROGRAMS = AGENTS + 16 };
    network_init(&network, WITH_PROGRAMS, 1);
    for (unsigned i = 0; i < WITH_PROGRAMS; i++) {
        if (i < AGENTS) {
            start_agent(i, ALL_SEEDS);
        } else {
            start_program(i, OBSERVER);
        }
    }
    for (unsigned time_s = 20; time_s <= 120; time_s += 25) {
        assert_int_equal(selkie_node_set_forget_after(node_of(THIRD), SELKIE_S(time_s)), 0);
        settle();
        network_crash(&network, THIRD);
        RUN_UNTIL(status_of(THIRD) == SELKIE_MEMBER_FAILED, SELKIE_S(60));
        RUN_UNTIL(status_of(THIRD) == SELKIE_MEMBER_LEFT, SELKIE_S(time_s + 10));
        start_agent(THIRD, ALL_SEEDS);
    }
}

static void start_on_free_port(unsigned member, unsigned machine) {
    start_program(member, machine);
    selkie_node_announce_free_port(node_of(member));
    settle();
}

static int status_after_replacement(unsigned machine_of_replacement) {
    network_crash(&network, PROGRAM);
    settle();
    assert_int_equal(status_of(PROGRAM), SELKIE_MEMBER_FAILED);
    start_on_free_port(OTHER_PROGRAM, machine_of_replacement);
    const int status = status_of(PROGRAM);
    network_free(&network);
    return status;
}

/* Rules: P45.4 */
NETWORK_TEST(only_a_nameless_client_on_a_free_port_is_replaced_and_only_on_its_machine) {
    form();
    start_on_free_port(PROGRAM, SECOND);
    assert_int_equal(status_after_replacement(SECOND), SELKIE_MEMBER_LEFT);

    form();
    start_on_free_port(PROGRAM, SECOND);
    assert_int_equal(status_after_replacement(THIRD), SELKIE_MEMBER_FAILED);

    form();
    network.options.name = "billing";
    start_on_free_port(PROGRAM, SECOND);
    network.options.name = NULL;
    assert_int_equal(status_after_replacement(SECOND), SELKIE_MEMBER_FAILED);

    form();
    start_on_free_port(PROGRAM, SECOND);
    assert_int_equal(offer_service(node_of(PROGRAM), "api", 80, true), 0);
    settle();
    assert_int_equal(status_after_replacement(SECOND), SELKIE_MEMBER_FAILED);

    form();
    start_program(PROGRAM, SECOND); /* it can return at its fixed port */
    settle();
    assert_int_equal(status_after_replacement(SECOND), SELKIE_MEMBER_FAILED);
}

/* Rules: P45.4 */
NETWORK_TEST(a_program_that_left_before_a_reboot_is_replaced_after_it) {
    form();
    start_on_free_port(PROGRAM, OBSERVER);
    assert_int_equal(selkie_node_leave(node_of(PROGRAM), SELKIE_S(1)), 0);
    settle();
    network_crash(&network, PROGRAM);
    network_crash(&network, OBSERVER);
    start_agent(OBSERVER, ALL_SEEDS);
    settle();
    const struct selkie_inet *address = &network.members[PROGRAM].address;
    assert_false(selkie_node_has_forgotten(node_of(OBSERVER), address, ""));
    start_on_free_port(OTHER_PROGRAM, OBSERVER);
    assert_true(selkie_node_has_forgotten(node_of(OBSERVER), address, ""));
}

/* Rules: P45.4 */
NETWORK_TEST(a_replacement_is_found_after_a_lack_of_memory_although_no_member_changes) {
    static struct memory memory;
    const struct selkie_allocator allocator = memory_allocator(&memory);
    network_init(&network, MEMBERS, 1);
    network.options.allocator = &allocator;
    start_agent(OBSERVER, ALL_SEEDS);
    network.options.allocator = NULL;
    start_agent(SECOND, ALL_SEEDS);
    start_on_free_port(PROGRAM, SECOND);
    start_on_free_port(OTHER_PROGRAM, SECOND);
    network_crash(&network, PROGRAM);
    for (unsigned steps = 0; status_of(PROGRAM) != SELKIE_MEMBER_FAILED; steps++) {
        assert_true(steps < 3000);
        network_run(&network, SELKIE_MS(10));
    }
    memory.chance = 100;
    network_run(&network, SELKIE_S(3));
    memory.chance = 0;
    settle();
    assert_int_equal(status_of(PROGRAM), SELKIE_MEMBER_LEFT);
}

static unsigned visit_count;

bool __real_selkie_next_(const selkie *, struct selkie_cursor *, struct selkie_member *, size_t); // NOLINT
bool __wrap_selkie_next_(const selkie *, struct selkie_cursor *, struct selkie_member *, size_t); // NOLINT

bool __wrap_selkie_next_(const selkie *engine, struct selkie_cursor *cursor, struct selkie_member *member, // NOLINT
                         size_t size) {
    visit_count++;
    return __real_selkie_next_(engine, cursor, member, size);
}

NETWORK_TEST(a_review_searches_the_members_once_for_the_replacements_of_all_programs) {
    enum { WITH_PROGRAMS = 16 };
    network_init(&network, WITH_PROGRAMS, 1);
    for (unsigned i = 0; i < AGENTS; i++) {
        start_agent(i, ALL_SEEDS);
    }
    for (unsigned i = AGENTS; i < WITH_PROGRAMS; i++) {
        start_on_free_port(i, THIRD);
    }
    for (unsigned i = THIRD; i < WITH_PROGRAMS; i++) {
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(120));
    assert_int_equal(status_of(PROGRAM), SELKIE_MEMBER_FAILED);
    visit_count = 0;
    overdue_run(node_of(OBSERVER));
    assert_in_range(visit_count, 0, WITH_PROGRAMS);
}

/* ---- A restart in a cut ---- */

static void restart_in_cut_after_failure(void) {
    form();
    settle();
    network_crash(&network, THIRD);
    settle();
    network.partition = SECOND;
    network_crash(&network, OBSERVER);
    start_agent(OBSERVER, ALL_SEEDS);
}

/* Rules: P33.9 */
NETWORK_TEST(a_node_that_meets_nobody_lists_the_earlier_failures_after_15_seconds) {
    restart_in_cut_after_failure();
    network_run(&network, SELKIE_S(14));
    assert_int_equal(status_of(THIRD), -1);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(status_of(THIRD), SELKIE_MEMBER_FAILED);
    assert_int_equal(status_of(SECOND), -1); /* it was alive, and has two minutes */
}

/* Rules: P33.9 */
NETWORK_TEST(it_still_asks_about_them_when_it_joins) {
    restart_in_cut_after_failure();
    assert_int_equal(selkie_node_force_leave(node_of(SECOND), &network.members[THIRD].address), 0);
    network_run(&network, SELKIE_S(60));
    network.partition = 0;
    RUN_UNTIL(status_of(SECOND) == SELKIE_MEMBER_ALIVE, SELKIE_S(20));
    network_run(&network, SELKIE_S(2));
    assert_int_equal(status_of(THIRD), SELKIE_MEMBER_LEFT);
}

/* The observer restarts in a cut, which ends only after the observer has listed both others as failed. */
static void join_after_the_wait(void) {
    settle();
    network.partition = SECOND;
    start_agent(OBSERVER, ALL_SEEDS);
    network_run(&network, SELKIE_S(180));
    assert_int_equal(status_of(THIRD), SELKIE_MEMBER_FAILED);
    network.partition = 0;
    RUN_UNTIL(status_of(SECOND) == SELKIE_MEMBER_ALIVE, SELKIE_S(60));
    network_run(&network, SELKIE_S(2));
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_FAILED], 2);
}

/* Rules: P33.9 */
NETWORK_TEST(a_node_that_joins_after_the_wait_learns_who_has_left) {
    form();
    settle();
    network_crash(&network, OBSERVER);
    assert_int_equal(selkie_node_leave(node_of(THIRD), SELKIE_S(5)), 0);
    join_after_the_wait();
    assert_int_equal(status_of(THIRD), SELKIE_MEMBER_LEFT);
}

/* Rules: P33.9, P33.14 */
NETWORK_TEST(a_node_that_joins_after_the_wait_learns_who_has_changed) {
    form();
    settle();
    network_crash(&network, OBSERVER);
    assert_int_equal(selkie_node_set_maintenance(node_of(THIRD), "retired"), 0);
    settle();
    network_crash(&network, THIRD);
    join_after_the_wait();
    assert_int_equal(selkie_node_row(node_of(OBSERVER), &network.members[THIRD].address).source,
                     SELKIE_SOURCE_CHANGED_SNAPSHOT);
}
