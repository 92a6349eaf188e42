/* The maintenance of an agent, as a reader applies it to the programs at the agent's IP address. */
#include "reader.h"

#include "common/node_calls.h"

enum { AGENT = 4, SECOND_AGENT = 5, PROGRAM = 6, REMOTE_PROGRAM = 7 };

static void move_to_machine(unsigned member, unsigned machine) {
    network.members[member].address = network.members[machine].address;
    selkie_inet_set_port(&network.members[member].address, (uint16_t)(7000 + member));
}

/* A seed without a port would get the port of the member. */
static void start_at_any_port(unsigned member, const char *name) {
    network.options.name = name;
    network_date(&network, member);
    network_start(&network, member, "10.0.0.2:7946");
}

static void start_program(unsigned member, const char *name) {
    network.options.runs_jobs = false;
    start_at_any_port(member, name);
    network.options.runs_jobs = true;
    assert_int_equal(offer_service(node_of(member), "web", 8000, true), 0);
}

static void start_site(unsigned machine) {
    for (unsigned i = 1; i <= AGENT; i++) {
        start_numbered(i);
    }
    move_to_machine(PROGRAM, machine);
    start_program(PROGRAM, NULL);
    start_program(REMOTE_PROGRAM, NULL);
    run_ms(20000);
}

static void set_maintenance(unsigned agent, const char *reason) {
    assert_int_equal(selkie_node_set_maintenance(node_of(agent), reason), 0);
    run_ms(2000);
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    RUN_UNTIL(member_at(member) == NULL, 5)
    network_crash(&network, member);
    run_ms(2000);
}

static bool is_drained(unsigned program) {
    const struct catalog_member *member = member_at(program);
    assert_int_equal(member->instances.count, 1);
    const bool is_draining = member->instances.items[0]->health == INSTANCE_DRAINING;
    assert_int_equal(machine_drain_reason(member) != NULL, is_draining);
    return is_draining;
}

#define SITE_TEST(name) TEST_WITH(name, set_up_alone, tear_down)

SITE_TEST(maintenance_drains_the_programs_of_that_machine_until_it_ends) {
    start_site(AGENT);
    const uint64_t version = service("web")->version;
    set_maintenance(AGENT, "kernel");
    assert_true(is_drained(PROGRAM));
    assert_false(is_drained(REMOTE_PROGRAM));
    assert_true(service("web")->version > version); /* blocking reads and the cache of DNS rely on that */
    set_maintenance(AGENT, NULL);
    assert_false(is_drained(PROGRAM));
}

SITE_TEST(a_reader_drains_a_paused_program_by_itself) {
    start_site(AGENT);
    network.members[PROGRAM].paused_until = network.now + SELKIE_S(4);
    set_maintenance(AGENT, "");
    assert_null(member_at(PROGRAM)->maintenance);
    assert_true(is_drained(PROGRAM));
}

SITE_TEST(a_reader_drains_the_programs_of_its_own_machine) {
    start_site(READER);
    set_maintenance(READER, "");
    assert_true(is_drained(PROGRAM));
    set_maintenance(READER, NULL);
    assert_false(is_drained(PROGRAM));
}

SITE_TEST(a_program_that_starts_during_the_maintenance_never_passes) {
    start_site(AGENT);
    set_maintenance(AGENT, "");
    leave(PROGRAM);
    start_program(PROGRAM, "billing");
    RUN_UNTIL(member_at(PROGRAM) != NULL && member_at(PROGRAM)->instances.count > 0, 5)
    assert_true(is_drained(PROGRAM));
}

SITE_TEST(a_program_between_two_agents_follows_neither) {
    start_site(AGENT);
    set_maintenance(AGENT, "");
    move_to_machine(SECOND_AGENT, AGENT);
    start_at_any_port(SECOND_AGENT, "second");
    RUN_UNTIL(!is_drained(PROGRAM), 5)
    leave(SECOND_AGENT);
    assert_true(is_drained(PROGRAM));
}

SITE_TEST(a_program_stays_drained_while_its_agent_restarts) {
    start_site(AGENT);
    set_maintenance(AGENT, "");
    leave(AGENT);
    assert_true(is_drained(PROGRAM));
    start_numbered(AGENT); /* its snapshot has the maintenance */
    for (unsigned ms = 0; ms < 5000; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_true(is_drained(PROGRAM));
    }
    set_maintenance(AGENT, NULL);
    assert_false(is_drained(PROGRAM));
}

SITE_TEST(without_a_live_agent_the_drain_ends_when_the_program_restarts) {
    start_site(AGENT);
    set_maintenance(AGENT, "");
    crash(AGENT);
    run_ms(2000);
    assert_true(is_drained(PROGRAM));
    network_crash(&network, PROGRAM);
    start_program(PROGRAM, NULL);
    run_ms(3000);
    assert_false(is_drained(PROGRAM));
}

SITE_TEST(the_end_of_the_maintenance_does_not_revive_a_failed_program) {
    start_site(AGENT);
    set_maintenance(AGENT, "");
    crash(PROGRAM);
    set_maintenance(AGENT, NULL);
    assert_true(is_drained(PROGRAM));
}
