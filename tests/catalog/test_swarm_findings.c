/* Orders of events in which tests/discovery_swarm has found the catalog to break docs/protocol/rotation.md. */
#include "reader.h"
#include "selkie/private/agent.h"

enum { WEB = 7, OTHER = 6, PROGRAM = 5 };

static bool is_kept(unsigned member) {
    const struct catalog_member *found = member_at(member);
    return found != nullptr && catalog_is_kept(catalog, found->instances.items[0]);
}

/* Returns the catalog's file. */
static char *kill_reader(void) {
    run_ms(15000); /* until the snapshot has all changes */
    char *saved = catalog_save(catalog);
    network_crash(&network, READER);
    catalog_free(catalog);
    return saved;
}

static void start_program(unsigned program, unsigned beside, const char *seed) {
    network.members[program].address = network.members[beside].address;
    selkie_inet_set_port(&network.members[program].address, 20000);
    network.options.name = "program";
    network.options.runs_jobs = false;
    network_start(&network, program, seed);
    network.options.runs_jobs = true;
}

static void start_site_with_program(unsigned beside) {
    set_up_network();
    start_reader(nullptr);
    for (unsigned i = READER + 1; i < MEMBERS; i++) {
        if (i != PROGRAM) {
            start_numbered(i);
        }
    }
    start_program(PROGRAM, beside, "10.0.0.2:7946");
    run_ms(20000);
    OFFER(WEB, "web");
}

TEST_WITH(an_absent_program_of_the_crashed_machine_is_no_third_machine, nullptr, tear_down) {
    start_site_with_program(WEB);
    OFFER(PROGRAM, "queue"); /* the agent waits only for programs with instances */
    crash(WEB);
    char *saved = kill_reader();
    network_crash(&network, PROGRAM);
    network_run(&network, SELKIE_S(10)); /* until the others no longer pass it on */
    start_reader(saved);
    free(saved);
    run_ms(5000);
    assert_true(member_at(WEB)->is_failed && selkie_node_awaits_absent(node_of(READER)));
    assert_false(is_kept(WEB));
}

/* Without its record, an instance in Consul's format looks strict. */
CLUSTER_TEST(a_missing_record_behind_the_cut_does_not_empty_the_service) {
    PUBLISH(WEB, "web", .id = "a", .is_strict = true, .is_strict_implied = true);
    assert_int_equal(selkie_node_announce_records(node_of(OTHER), 1, 0), 0);
    OFFER_WITH_RECORD(OTHER, "web", .is_strict = true);
    crash(WEB);
    crash(OTHER);
    assert_true(is_kept(WEB));
    assert_false(is_kept(OTHER));
}

CLUSTER_TEST(a_successor_counts_although_it_ends_before_the_primary_is_listed) {
    enum { SUCCESSOR = 2 };
    OFFER(WEB, "db");
    OFFER(OTHER, "web");
    char *saved = kill_reader();
    network.partition = OTHER;
    network_run(&network, SELKIE_S(60));
    start_reader(saved);
    free(saved);
    OFFER(SUCCESSOR, "db");
    assert_int_equal(service("db")->instances.count, 1);
    assert_int_equal(selkie_node_leave(node_of(SUCCESSOR), SELKIE_S(1)), 0);
    RUN_UNTIL(service("db") == nullptr, 3)
    RUN_UNTIL(member_at(WEB) != nullptr && is_kept(OTHER), 40)
    assert_false(is_kept(WEB));
}

CLUSTER_TEST(a_machine_is_back_although_it_leaves_before_the_next_tick) {
    OFFER(WEB, "web");
    crash(OTHER);
    start_numbered(OTHER);
    network_run(&network, SELKIE_S(3));
    assert_false(member_at(OTHER)->is_failed);
    assert_int_equal(selkie_node_leave(node_of(OTHER), SELKIE_S(1)), 0);
    network_run(&network, SELKIE_S(1));
    assert_null(member_at(OTHER));
    crash(WEB);
    run_ms(3000);
    assert_false(is_kept(WEB));
}

/* The restarted agent hears of the others from its program, and so has joined, although nobody has answered it. */
TEST_WITH(a_join_through_a_local_program_does_not_let_time_end_the_cut, nullptr, tear_down) {
    enum { LOCAL_PROGRAM = READER + 1, DEFAULT_KEEP_S = 900 };
    set_up_network();
    start_reader_keeping(nullptr, DEFAULT_KEEP_S);
    start_program(LOCAL_PROGRAM, READER, "10.0.0.1:7946");
    for (unsigned i = LOCAL_PROGRAM + 1; i < MEMBERS; i++) {
        network.options.name = (const char[]){'m', (char)('0' + i), '\0'};
        network_start(&network, i, "10.0.0.1");
    }
    run_ms(20000);
    OFFER(WEB, "web");
    crash(WEB);
    crash(OTHER);
    char *saved = kill_reader();
    network.partition = LOCAL_PROGRAM + 1;
    start_reader_keeping(saved, DEFAULT_KEEP_S);
    free(saved);
    RUN_UNTIL(catalog_has_joined(catalog), 10)
    run_ms((DEFAULT_KEEP_S + 60) * 1000);
    assert_true(is_kept(WEB));
}

CLUSTER_TEST(a_long_pause_during_the_wait_makes_no_cluster_of_one) {
    char *saved = kill_reader();
    network.partition = READER + 1;
    start_reader(saved);
    free(saved);
    run_ms(30000);
    network.members[READER].paused_until = network.now + SELKIE_S(16 * 60);
    network_run(&network, SELKIE_S(16 * 60));
    for (unsigned ms = 0; ms < 3000; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_true(view->has_all_remembered || !view->is_cluster_of_one);
    }
}

TEST_WITH(a_suspect_program_is_no_sign_although_its_agent_is_suspected_later, nullptr, tear_down) {
    start_site_with_program(OTHER);
    network_crash(&network, WEB);
    RUN_UNTIL(member_at(WEB)->is_suspect, 10)
    run_ms(4000);
    network_crash(&network, PROGRAM);
    hear_of_suspicion(PROGRAM);
    RUN_UNTIL(member_at(WEB)->is_failed, 3)
    run_ms(500);
    network.members[OTHER].paused_until = network.now + SELKIE_S(2);
    hear_of_suspicion(OTHER);
    run_ms(1000);
    assert_true(member_at(PROGRAM)->is_suspect && member_at(OTHER)->is_suspect);
    assert_false(is_kept(WEB));
}
