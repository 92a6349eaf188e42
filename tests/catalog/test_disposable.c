/* What readers of the catalog see of disposable members. */
#include "reader.h"
#include "selkie/private/agent.h"

#include "selkie/services.h"

enum { TIME_S = 30, FIRST_SPOT = 3 }; /* the time is shorter than KEEP_S, and spot machines are the majority */

static bool is_kept(const char *name) {
    return service(name) != NULL && catalog_is_kept(catalog, service(name)->instances.items[0]);
}

static bool is_live(const char *name) {
    return service(name) != NULL && !service(name)->instances.items[0]->member->is_failed;
}

/* The last member stays permanent. */
static void declare_disposable(void) {
    for (unsigned i = FIRST_SPOT; i < MEMBERS - 1; i++) {
        assert_int_equal(selkie_node_set_forget_after(node_of(i), SELKIE_S(TIME_S)), 0);
    }
    PUBLISH(FIRST_SPOT, "web", .id = "web-1");
    OFFER(MEMBERS - 1, "db");
}

CLUSTER_TEST(a_cut_keeps_a_disposable_machine_only_for_its_time_and_it_returns_with_its_service) {
    declare_disposable();
    network.partition = FIRST_SPOT;
    RUN_UNTIL(!is_live("web") && is_kept("web"), 30)
    run_ms((TIME_S - 1) * 1000);
    assert_true(is_kept("web"));
    RUN_UNTIL(service("web") == NULL, 5)
    assert_true(is_kept("db"));

    network.partition = 0;
    RUN_UNTIL(is_live("web") && service("web")->incomplete_count == 0, 90)
}

CLUSTER_TEST(a_reader_that_is_cut_off_alone_keeps_the_disposable_machines) {
    declare_disposable();
    network.partition = READER + 1;
    run_ms(3 * TIME_S * 1000);
    assert_int_equal(view->members.count, MEMBERS);
    assert_int_equal(view->readiness, CATALOG_CUT_OFF);
    assert_true(is_kept("web"));
}

CLUSTER_TEST(a_restarted_reader_is_ready_without_the_forgotten_majority) {
    declare_disposable();
    for (unsigned i = FIRST_SPOT; i < MEMBERS - 1; i++) {
        network_crash(&network, i);
    }
    RUN_UNTIL(view->members.count == FIRST_SPOT + 1, 30 + TIME_S)
    run_ms(12000); /* until the snapshot is stored */
    char *saved = catalog_save(catalog);
    network_crash(&network, READER);
    catalog_free(catalog);
    start_reader(saved);
    free(saved);
    RUN_UNTIL(view->readiness == CATALOG_READY, 3)
    run_ms(40000);
    assert_null(service("web"));
    assert_int_equal(view->members.count, FIRST_SPOT + 1);
}
