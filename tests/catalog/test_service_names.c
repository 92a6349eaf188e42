/* In a cut, the Consul-compatible API still lists the services. A balancer removes what that list omits. */
#include "agent/catalog/state.h"
#include "agent/consul/catalog_reads.h"
#include "reader.h"
#include "selkie/private/agent.h"

enum { WEB = 1, DB, COUNT };

static bool answers(enum consul_catalog_route route) {
    const struct consul_catalog_read read = {.route = route, .name = "db", .catalog = catalog};
    return consul_catalog_unavailable(&read) == NULL;
}

static void cut_reader_off(void) {
    network.partition = READER + 1;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 120)
}

/* To the reader, this looks like a path that drops large packets. */
static void announce_record_that_never_arrives(unsigned member) {
    const uint32_t any_digest = 7;
    assert_int_equal(selkie_node_announce_records(node_of(member), any_digest, any_digest), 0);
}

static int set_up_three(void **state) {
    (void)state;
    set_up_network_of(COUNT);
    start_numbered(WEB);
    start_numbered(DB);
    start_reader(NULL);
    RUN_UNTIL(view->readiness == CATALOG_READY && view->members.count == COUNT, 20)
    return 0;
}

TEST_WITH(a_cut_fails_all_reads_except_the_list_of_services, set_up_three, tear_down) {
    PUBLISH(WEB, "web", .id = "w");
    PUBLISH(DB, "db", .id = "d", .is_strict = true);
    cut_reader_off();
    for (enum consul_catalog_route route = CONSUL_CATALOG_SERVICES; route <= CONSUL_HEALTH_STATE; route++) {
        assert_int_equal(answers(route), route == CONSUL_CATALOG_SERVICES);
    }

    /* The names outlast the keeping of instances. */
    run_ms((KEEP_S + 10) * 1000);
    assert_true(answers(CONSUL_CATALOG_SERVICES));
    assert_non_null(service("web"));
    assert_non_null(service("db"));
}

TEST_WITH(an_agent_that_lacked_the_records_before_a_cut_lists_no_services, set_up_three, tear_down) {
    announce_record_that_never_arrives(WEB);
    announce_record_that_never_arrives(DB);
    RUN_UNTIL(!answers(CONSUL_CATALOG_SERVICES), 20)
    cut_reader_off();
    assert_false(answers(CONSUL_CATALOG_SERVICES));
}

TEST_WITH(the_list_waits_for_the_records_of_a_member_that_restarts_after_a_cut, set_up_three, tear_down) {
    PUBLISH(WEB, "web", .id = "w");
    network_crash(&network, WEB);
    network_crash(&network, DB);
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 120)
    start_numbered(WEB);
    announce_record_that_never_arrives(WEB);
    RUN_UNTIL(service("web") == NULL || !answers(CONSUL_CATALOG_SERVICES), 120)
    assert_false(answers(CONSUL_CATALOG_SERVICES));
}

/* Readers come more often than the catalog decides its readiness. */
static void expect_list_to_follow_records(bool are_complete) {
    uint64_t version = view->version;
    for (unsigned waited_ms = 0; (catalog->counts.lacking_records == 0) != are_complete; waited_ms++) {
        assert_in_range(waited_ms, 0, 20000);
        version = view->version;
        network_run(&network, SELKIE_MS(1));
        (void)catalog_update(catalog);
    }
    assert_int_not_equal(view->readiness, CATALOG_READY);
    assert_int_equal(answers(CONSUL_CATALOG_SERVICES), are_complete);
    assert_true(view->version > version);
}

CLUSTER_TEST(readers_notice_at_once_when_the_list_comes_and_goes_after_a_cut) {
    for (unsigned member = WEB; member < MEMBERS; member++) {
        network_crash(&network, member);
    }
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 120)
    start_numbered(WEB);
    PUBLISH(WEB, "web", .id = "w");
    assert_true(answers(CONSUL_CATALOG_SERVICES));
    announce_record_that_never_arrives(WEB);
    expect_list_to_follow_records(false);
    assert_int_equal(selkie_node_announce_records(node_of(WEB), 0, 0), 0);
    expect_list_to_follow_records(true);
}

TEST_WITH(an_agent_that_is_leaving_lists_no_services, set_up_three, tear_down) {
    catalog_leave(catalog);
    assert_false(answers(CONSUL_CATALOG_SERVICES));
}

TEST_WITH(an_agent_that_has_never_met_its_cluster_lists_no_services, set_up_alone, tear_down) {
    cut_reader_off();
    assert_false(answers(CONSUL_CATALOG_SERVICES));
}
