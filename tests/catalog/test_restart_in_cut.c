/* A gossip cut empties no service, whenever the agent restarts. tests/discovery_swarm has found these orders. */
#include "reader.h"
#include "selkie/private/agent.h"
#include "selkie/private/kv.h"

static bool is_kept(const char *name) {
    return service(name) != NULL && catalog_is_kept(catalog, service(name)->instances.items[0]);
}

/* Returns the catalog's file. */
static char *kill_reader(void) {
    char *saved = catalog_save(catalog);
    network_crash(&network, READER);
    catalog_free(catalog);
    return saved;
}

static void restart_reader(void) {
    char *saved = kill_reader();
    start_reader(saved);
    free(saved);
}

static void expect_no_denial(const char *name, unsigned duration_s) {
    for (unsigned ms = 0; ms < duration_s * 1000; ms += STEP_MS) {
        run_ms(STEP_MS);
        const bool is_listed_live = service(name) != NULL && !service(name)->instances.items[0]->member->is_failed;
        assert_true(view->readiness != CATALOG_READY || is_listed_live || is_kept(name));
    }
    assert_int_equal(view->readiness, CATALOG_READY);
}

CLUSTER_TEST(one_absent_member_is_awaited_in_full_beside_a_partitioned_one) {
    OFFER(7, "web");
    crash(2);
    crash(3);
    run_ms(15000);
    char *saved = kill_reader();
    network_crash(&network, 7);
    network_run(&network, SELKIE_S(20));
    start_reader(saved);
    free(saved);
    expect_no_denial("web", 35);
}

/* The first member looks like a single crash, and the agent is killed while the second is suspect. */
CLUSTER_TEST(a_kill_between_two_failures_keeps_the_second_member) {
    OFFER(7, "web");
    run_ms(15000);
    crash(2);
    run_ms(2000);
    char *saved = kill_reader();
    network_crash(&network, 7);
    network_run(&network, SELKIE_S(60));
    start_reader(saved);
    free(saved);
    expect_no_denial("web", 35);
}

CLUSTER_TEST(members_that_do_not_return_from_a_restart_of_all_are_awaited_only_once) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        network_crash(&network, i);
    }
    restart_reader();
    for (unsigned i = 1; i < 6; i++) {
        start_numbered(i);
        RUN_UNTIL(member_at(i) != NULL, 15)
        run_ms(500);
    }
    RUN_UNTIL(view->readiness == CATALOG_READY, 31)
}

/* It appears just before the wait for it would end, and its records never arrive. */
CLUSTER_TEST(a_late_member_gets_two_seconds_for_its_records) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        network_crash(&network, i);
    }
    for (unsigned i = 1; i < 7; i++) {
        start_numbered(i);
    }
    restart_reader();
    run_ms(19500);
    start_numbered(7);
    assert_int_equal(selkie_node_announce_records(node_of(7), 1, 0), 0);
    RUN_UNTIL(member_at(7) != NULL, 1)
    run_ms(1500);
    assert_int_equal(view->readiness, CATALOG_ARRIVING);
    RUN_UNTIL(view->readiness == CATALOG_READY, 1)
}

CLUSTER_TEST(an_instance_without_its_record_does_not_replace_the_kept_ones) {
    OFFER(3, "web");
    crash(2);
    crash(3);
    assert_int_equal(selkie_node_announce_records(node_of(4), 1, 0), 0);
    OFFER_WITH_RECORD(4, "web");
    assert_int_equal(service("web")->incomplete_count, 1);
    assert_true(is_kept("web"));
}

/* Depending on the time of its start, the agent hears of the two members as alive, suspect or failed. */
CLUSTER_TEST(gossip_about_a_member_does_not_replace_its_remembered_data) {
    for (unsigned off_ms = 0; off_ms <= 9000; off_ms += 750) {
        OFFER(6, "web");
        OFFER(7, "db");
        run_ms(15000);
        char *saved = kill_reader();
        network.partition = 6;
        network_run(&network, SELKIE_MS(off_ms));
        start_reader(saved);
        run_ms(12000);
        free(kill_reader());
        start_reader(saved);
        free(saved);
        expect_no_denial("web", 35);
        assert_true(is_kept("db"));
        (void)tear_down(state);
        (void)set_up(state);
    }
}

CLUSTER_TEST(saved_records_are_not_offered_without_the_member_data_that_drains_them) {
    for (unsigned off_ms = 0; off_ms <= 9000; off_ms += 750) {
        PUBLISH(6, "web", .id = "a");
        assert_int_equal(selkie_node_set_maintenance(node_of(6), "kernel"), 0);
        run_ms(15000);
        char *saved = kill_reader();
        network.partition = 6;
        network_run(&network, SELKIE_MS(off_ms));
        start_reader(saved);
        free(saved);
        for (unsigned ms = 0; ms < 35000; ms += STEP_MS) {
            run_ms(STEP_MS);
            assert_false(is_kept("web"));
        }
        (void)tear_down(state);
        (void)set_up(state);
    }
}

CLUSTER_TEST(saved_records_are_not_offered_if_their_member_has_announced_others) {
    PUBLISH(6, "web", .id = "a");
    run_ms(15000);
    char *saved = catalog_save(catalog);
    assert_int_equal(selkie_node_announce_records(node_of(6), 0, 0), 0);
    run_ms(15000);
    free(kill_reader());
    network.partition = 6;
    network_run(&network, SELKIE_S(20));
    start_reader(saved);
    free(saved);
    RUN_UNTIL(view->readiness == CATALOG_READY, 35)
    assert_true(member_at(6)->may_be_partitioned);
    assert_null(service("web"));
}

/* The reader is killed before the change, or after it has stored its snapshot but not yet its catalog. */
/* Rules: P31.57 */
CLUSTER_TEST(a_drain_or_failure_that_only_a_record_shows_outdates_the_memory) {
    const struct record_check critical = {.id = "c", .name = "c", .type = "", .status = STATUS_CRITICAL};
    for (unsigned round = 0; round < 4; round++) {
        const bool sees_change = round % 2 == 1, is_drain = round < 2;
        PUBLISH(6, "web", .id = "a");
        run_ms(15000);
        char *saved = catalog_save(catalog);
        network.members[READER].paused_until = sees_change ? 0 : UINT64_MAX;
        PUBLISH(6, "web", .id = "a", .is_draining = is_drain, .checks = &critical, .check_count = is_drain ? 0 : 1);
        run_ms(15000);
        free(kill_reader());
        network.members[READER].paused_until = 0;
        network.partition = 6;
        network_run(&network, SELKIE_S(20));
        start_reader(saved);
        free(saved);
        RUN_UNTIL(view->readiness == CATALOG_READY, 35)
        assert_true(member_at(6)->is_failed && member_at(7)->may_be_partitioned);
        assert_false(is_kept("web"));
        (void)tear_down(state);
        (void)set_up(state);
    }
}

/* The member announces the same record, which never arrives, and fails only after the catalog is ready. */
CLUSTER_TEST(saved_records_stand_in_for_those_that_do_not_arrive) {
    char key[RECORD_KEY_SIZE];
    PUBLISH(6, "web", .id = "a");
    run_ms(15000);
    char *saved = kill_reader();
    assert_int_equal(selkie_node_kv_delete_reserved(node_of(6), record_key("web", "a", key), true), 0);
    network_run(&network, SELKIE_S(1));
    start_reader(saved);
    free(saved);
    RUN_UNTIL(view->readiness == CATALOG_READY, 12)
    network.partition = 6;
    expect_no_denial("web", 30);
}

/* The snapshot has the member's new digest, which the records of the previous file do not match. */
CLUSTER_TEST(an_agent_that_stops_while_it_awaits_a_member_saves_the_new_records_of_others) {
    PUBLISH(6, "web", .id = "a", .is_draining = true);
    PUBLISH(7, "db", .id = "a");
    run_ms(15000);
    char *saved = kill_reader();
    network_crash(&network, 7);
    network_run(&network, SELKIE_S(15));
    start_reader(saved);
    free(saved);
    PUBLISH(6, "web", .id = "a");
    run_ms(10000); /* until the snapshot is written */
    assert_false(view->has_all_remembered);
    network_crash(&network, 6);
    catalog_leave(catalog);
    restart_reader();
    RUN_UNTIL(view->readiness == CATALOG_READY, 35)
    assert_true(is_kept("web") && is_kept("db"));
}

CLUSTER_TEST(members_that_restarted_in_an_earlier_cut_know_of_later_changes) {
    OFFER(7, "web");
    run_ms(15000);
    network.partition = 6;
    run_ms(30000);
    for (unsigned i = 1; i < 6; i++) {
        network_crash(&network, i);
        start_numbered(i);
    }
    run_ms(60000);
    network.partition = 0;
    run_ms(90000);
    char *saved = kill_reader();
    assert_int_equal(selkie_node_set_maintenance(node_of(7), "retired"), 0);
    network_run(&network, SELKIE_S(3));
    network.partition = 6;
    network_run(&network, SELKIE_S(20));
    start_reader(saved);
    free(saved);
    RUN_UNTIL(view->readiness == CATALOG_READY, 35)
    assert_true(member_at(6)->may_be_partitioned);
    assert_false(is_kept("web"));
}

CLUSTER_TEST(failures_just_before_and_after_a_restart_count_as_together) {
    OFFER(6, "web");
    OFFER(7, "db");
    char *saved = catalog_save(catalog);
    crash(6);
    run_ms(11000);
    free(kill_reader());
    start_reader(saved);
    free(saved);
    run_ms(3000);
    crash(7);
    assert_true(is_kept("web") && is_kept("db"));
}

CLUSTER_TEST(the_former_address_of_a_member_does_not_return_when_that_member_fails) {
    OFFER(7, "web");
    run_ms(15000);
    char *saved = kill_reader();
    network_crash(&network, 6);
    network_crash(&network, 7);
    start_named(6, "m7");
    start_reader(saved);
    free(saved);
    run_ms(400000);
    crash(6);
    run_ms(15000);
    restart_reader();
    run_ms(35000);
    assert_null(member_at(7));
}

/* The snapshot has no disposable programs. So the agent first hears of this one from neighbours that suspect it. */
CLUSTER_TEST(a_suspect_worker_does_not_end_the_wait_in_a_minority) {
    enum { FIRST_SILENT = 3, WORKER = 7 };
    assert_int_equal(selkie_node_leave(node_of(WORKER), SELKIE_S(1)), 0);
    run_ms(3000);
    network_crash(&network, WORKER);
    const struct selkie_node_options of_agents = network.options;
    network.members[WORKER].address = network.members[FIRST_SILENT].address;
    network.members[WORKER].snapshot_size = 0;
    selkie_inet_set_port(&network.members[WORKER].address, 20000);
    network.options.name = nullptr;
    network.options.runs_jobs = false;
    network.options.forget_after_us = SELKIE_S(10);
    network_date(&network, WORKER);
    network_start(&network, WORKER, "10.0.0.2:7946");
    network.options = of_agents;
    run_ms(15000);
    for (unsigned i = FIRST_SILENT; i < WORKER; i++) {
        network_crash(&network, i);
    }
    run_ms(25000);
    network_crash(&network, WORKER);
    RUN_UNTIL(member_at(WORKER)->is_suspect, 10)
    run_ms(1000);
    restart_reader();
    RUN_UNTIL(member_at(WORKER) != nullptr, 2)
    assert_true(member_at(WORKER)->is_suspect);
    for (unsigned ms = 0; ms < 60000; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_int_not_equal(view->readiness, CATALOG_READY);
    }
}
