/* An agent that starts without another seed. */
#include "reader.h"

static void restart_reader(const char *seeds, const char *saved) {
    network_crash(&network, READER);
    catalog_free(catalog);
    network.options.name = "reader";
    network_date(&network, READER);
    network_start(&network, READER, seeds);
    catalog = catalog_new(&(struct catalog_options){.node = node_of(READER), .has_store = true});
    view = catalog_view(catalog);
    if (saved != NULL) {
        assert_null(catalog_load(catalog, saved, strlen(saved)));
    }
    catalog_start(catalog, selkie_node_get_state(node_of(READER)) == SELKIE_NODE_STATE_JOINING);
}

static void the_search_ends_for_good_when_all_others_are_forced_to_leave(void **state) {
    (void)state;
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

int main(void) {
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(the_search_ends_for_good_when_all_others_are_forced_to_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
