/* An agent that starts without another seed. */
#include "agent/consul/catalog_reads.h"
#include "reader.h"

#include "common/node_calls.h"
#include "selkie/private/members.h"

static void restart_reader(const char *seeds, const char *saved) {
    network_crash(&network, READER);
    catalog_free(catalog);
    network.options.name = "reader";
    network_date(&network, READER);
    network_start(&network, READER, seeds);
    catalog = catalog_new(&(struct catalog_options){.node = node_of(READER), .has_store = true});
    selkie_node_follow_rows(node_of(READER), catalog_follow, catalog);
    view = catalog_view(catalog);
    if (saved != NULL) {
        assert_null(catalog_load(catalog, saved, strlen(saved)));
    }
    catalog_start(catalog);
}

CLUSTER_TEST(the_search_ends_for_good_when_all_others_are_forced_to_leave) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        network_crash(&network, i);
    }
    restart_reader("", NULL);
    RUN_UNTIL(!selkie_node_awaits_absent(node_of(READER)), 130)
    for (unsigned i = 1; i < MEMBERS; i++) {
        assert_true(catalog_is_searching(catalog));
        assert_int_equal(selkie_node_force_leave(node_of(READER), &network.members[i].address), 0);
        run_ms(1000);
    }
    assert_false(catalog_is_searching(catalog));
    assert_int_equal(view->readiness, CATALOG_READY);

    network_run(&network, SELKIE_S(25 * 3600)); /* the node lists them for a day */
    run_ms(1000);
    assert_false(catalog_may_be_isolated(catalog));
}

/* ---- The only seed ---- */

#define SELF "10.0.0.1"

static void offer_own_service(void) {
    assert_int_equal(offer_service(node_of(READER), "own", 80, true), 0);
    (void)catalog_update(catalog);
}

/* Returns how long that has taken. Meanwhile, only the reader's own service may be served. */
static unsigned ms_until_ready(void) {
    unsigned ms = 0;
    for (; view->readiness != CATALOG_READY; ms += STEP_MS) {
        assert_in_range(ms, 0, 10000);
        assert_int_equal(view->readiness, CATALOG_ARRIVING); /* DNS serves nothing while it is joining */
        assert_null(catalog_unavailable(catalog, "own"));
        assert_non_null(catalog_unavailable(catalog, "web"));
        assert_non_null(catalog_unavailable(catalog, NULL));
        run_ms(STEP_MS);
    }
    return ms;
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    run_ms(2000);
}

CLUSTER_TEST(a_reinstalled_seed_denies_nothing_until_it_is_found) {
    PUBLISH(2, "web", .id = "a");
    assert_int_equal(selkie_node_join(node_of(1), SELF), 0);
    leave(READER);
    network_crash(&network, READER);
    network_run(&network, SELKIE_S(120));
    network.members[READER].snapshot_size = 0;
    restart_reader(SELF, NULL);
    offer_own_service();
    assert_in_range(ms_until_ready(), 1, 9500);
    assert_non_null(service("web"));
}

static void restart_with_files(const char *seeds) {
    char *saved = catalog_save(catalog);
    assert_non_null(saved);
    restart_reader(seeds, saved);
    free(saved);
    offer_own_service();
}

CLUSTER_TEST(a_seed_that_stopped_last_waits_for_10_seconds) {
    for (unsigned i = 1; i < MEMBERS; i++) {
        leave(i);
        network_crash(&network, i);
    }
    run_ms(15000); /* for the snapshot */
    restart_with_files(SELF);
    assert_int_equal(ms_until_ready(), 10000);
    restart_with_files(""); /* the first machine of a site often has no seed at all */
    assert_int_equal(ms_until_ready(), 10000);
}

/* It asks the members of its snapshot, so it need not serve a list from which a load balancer would drop them. */
CLUSTER_TEST(a_seed_that_stopped_first_soon_serves_its_own_service_with_all_instances) {
    OFFER(2, "own");
    run_ms(15000); /* for the snapshot */
    leave(READER);
    restart_with_files(SELF);
    RUN_UNTIL(catalog_unavailable(catalog, "own") == NULL, 1)
    assert_int_equal(service("own")->instances.count, 2);
}

#define ALONE_TEST(name) TEST_WITH(name, set_up_alone, tear_down)

ALONE_TEST(a_site_of_one_machine_waits_only_at_its_first_start_as_a_seed) {
    restart_reader("", NULL);
    assert_int_equal(ms_until_ready(), 0);
    restart_reader(SELF, NULL);
    offer_own_service();
    assert_int_equal(ms_until_ready(), 10000);
    restart_with_files(SELF);
    assert_int_equal(ms_until_ready(), 0);
}

static bool serves_own_service_with(const char *query) {
    struct consul_catalog_read read = {.route = CONSUL_HEALTH_SERVICE,
                                       .name = "own",
                                       .catalog = catalog,
                                       .parameters = consul_parameters_parse(query)};
    const bool is_served = consul_catalog_unavailable(&read) == NULL;
    consul_parameters_free(&read.parameters);
    return is_served;
}

ALONE_TEST(the_only_seed_does_not_deny_a_tag_of_its_own_service) {
    restart_reader(SELF, NULL);
    offer_own_service();
    assert_true(serves_own_service_with("passing"));
    assert_false(serves_own_service_with("tag=primary"));
    (void)ms_until_ready();
    assert_true(serves_own_service_with("tag=primary"));
}
