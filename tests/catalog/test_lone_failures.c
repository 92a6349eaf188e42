/* A member that fails alone is no sign of a gossip cut, so its instances leave the rotation. */
#include "reader.h"

enum { WEB = 7 };

static void expect_web_out_of_rotation(void) {
    assert_true(member_at(WEB)->is_failed);
    assert_false(catalog_is_kept(catalog, service("web")->instances.items[0]));
}

CLUSTER_TEST(a_member_in_a_crash_loop_does_not_fail_together_with_itself) {
    OFFER(WEB, "web");
    crash(WEB);
    const uint64_t first_failure_us = network.now;
    start_named(WEB, "m7");
    OFFER(WEB, "web");
    assert_false(member_at(WEB)->is_failed);
    crash(WEB);
    assert_true(network.now - first_failure_us < SELKIE_S(30)); /* two members would have failed together */
    run_ms(3000);
    expect_web_out_of_rotation();
}

CLUSTER_TEST(a_failure_that_the_file_of_version_0_5_does_not_doubt_was_a_lone_one) {
    OFFER(WEB, "web");
    crash(WEB);
    run_ms(12000); /* the snapshot has the failure, which is still recent */
    char *saved = catalog_save(catalog);
    char *field = strstr(saved, "\"failed\"");
    assert_non_null(field);
    field[1] = '_'; /* that version has no such field */

    network_crash(&network, READER);
    catalog_free(catalog);
    start_reader(saved);
    free(saved);
    RUN_UNTIL(view->readiness == CATALOG_READY, 3)
    expect_web_out_of_rotation();
}
