/* An agent that loses the right store-read, and gets it back. */
#include "reader.h"

#include "common/authority.h"
#include "selkie/private/agent.h"

enum { SERVER = 1 };

static void certify(unsigned member, const char *name) {
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s",
             authority_credential(0, name, "all", 1));
}

static void reload_reader(const char *rights, uint64_t serial) {
    assert_int_equal(selkie_node_set_credential(node_of(READER), authority_credential(0, "reader", rights, serial)), 0);
    catalog_follow_credential(catalog);
}

static void start_certified_pair(void) {
    set_up_network_of(2);
    certify(READER, "reader");
    certify(SERVER, "server");
    start_named(SERVER, "server");
    start_reader(NULL);
    RUN_UNTIL(view->readiness == CATALOG_READY, 20)
}

TEST_WITH(readers_wait_for_the_records_that_were_missed_without_store_read, NULL, tear_down) {
    start_certified_pair();

    /* The instance exists only as a record, so the reader misses it. */
    reload_reader("service:web", 2);
    run_ms(3000);
    PUBLISH(SERVER, "pay", .id = "p");
    assert_null(service("pay"));

    /* An answer from the outdated store would deny the service. */
    reload_reader("all", 3);
    assert_false(catalog_has_service_names(catalog));
    RUN_UNTIL(catalog_unavailable(catalog, "pay") == NULL, 20)
    assert_non_null(service("pay"));
}

/* The server has lost its store before it could send the delete of its last record. */
TEST_WITH(member_data_ends_the_records_of_a_member_without_a_store, NULL, tear_down) {
    start_certified_pair();
    PUBLISH(SERVER, "pay", .id = "p");
    RUN_UNTIL(service("pay") != NULL, 20)
    const char *credential = authority_credential(0, "server", "service:pay", 2);
    assert_int_equal(selkie_node_set_credential(node_of(SERVER), credential), 0);
    run_ms(3000);
    assert_non_null(service("pay"));
    assert_int_equal(selkie_node_announce_records(node_of(SERVER), 0, 0), 0);
    RUN_UNTIL(service("pay") == NULL, 20)
}

/* The digest in member data covers only the keys of the records, so it matches the outdated store. */
TEST_WITH(readers_wait_for_the_records_that_have_changed_without_store_read, NULL, tear_down) {
    start_certified_pair();
    PUBLISH(SERVER, "pay", .id = "p", .is_draining = true);
    RUN_UNTIL(service("pay") != NULL, 20)
    reload_reader("service:web", 2);
    run_ms(3000);
    PUBLISH(SERVER, "pay", .id = "p");

    reload_reader("all", 3);
    RUN_UNTIL(catalog_unavailable(catalog, "pay") == NULL, 5)
    assert_int_equal(service("pay")->instances.items[0]->health, INSTANCE_PASSING);
}

TEST_WITH(readers_also_wait_for_changed_records_if_store_read_returns_during_a_cut, NULL, tear_down) {
    enum { THIRD = 2 }; /* an agent is cut off only if at least two members have failed */
    set_up_network_of(3);
    certify(READER, "reader");
    certify(SERVER, "server");
    certify(THIRD, "third");
    start_named(SERVER, "server");
    start_named(THIRD, "third");
    start_reader(NULL);
    PUBLISH(SERVER, "pay", .id = "p", .is_draining = true);
    RUN_UNTIL(view->readiness == CATALOG_READY && service("pay") != NULL, 20)
    reload_reader("service:web", 2);
    run_ms(3000);
    PUBLISH(SERVER, "pay", .id = "p");
    network.partition = 1;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 60)

    reload_reader("all", 3);
    run_ms(3000);
    network.partition = 0;
    RUN_UNTIL(catalog_unavailable(catalog, "pay") == NULL, 60)
    assert_int_equal(service("pay")->instances.items[0]->health, INSTANCE_PASSING);
}
