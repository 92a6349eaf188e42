/* The first failure of a gossip cut can look like a single crash. In most tests, the agent restarts before the second
 * failure. */
#include "reader.h"

#include <jansson.h>

enum { WEB = 7 };

/* Returns the catalog's file. */
static char *fail_first_member(void) {
    OFFER(WEB, "web");
    crash(WEB);
    run_ms(12000); /* the snapshot has the failure */
    assert_false(member_at(WEB)->may_be_partitioned);
    return catalog_save(catalog);
}

/* If no probe had been answered since the failure, version 0.15 wrote the member into both lists. */
static char *make_undecided(char *saved) {
    json_t *contents = json_loads(saved, 0, NULL);
    assert_int_equal(json_object_set(contents, "doubted", json_object_get(contents, "failed")), 0);
    char *changed = json_dumps(contents, 0);
    json_decref(contents);
    free(saved);
    return changed;
}

/* It keeps failed members for as long as an agent does, because a reader that is alone lists them only after KEEP_S. */
static void start_reader_and_await_members(char *saved) {
    start_reader_keeping(saved, 900);
    free(saved);
    RUN_UNTIL(view->has_all_remembered, 150)
}

/* Only the seed returns with the reader, and knows nothing. The others are listed as failed 30 s later. */
static void restart_in_cut(char *saved, uint64_t downtime_us) {
    catalog_free(catalog);
    for (unsigned i = READER; i < WEB; i++) {
        network_crash(&network, i);
    }
    network_run(&network, downtime_us);
    network.members[1].snapshot_size = 0;
    start_named(1, "m1");
    start_reader_and_await_members(saved);
}

static bool is_web_kept(void) {
    return catalog_is_kept(catalog, service("web")->instances.items[0]);
}

CLUSTER_TEST(members_that_are_missing_after_a_restart_make_a_recent_failure_part_of_a_cut) {
    restart_in_cut(fail_first_member(), 0);
    assert_true(is_web_kept());
}

CLUSTER_TEST(missing_members_make_an_undecided_failure_part_of_a_cut_also_after_a_downtime) {
    restart_in_cut(make_undecided(fail_first_member()), SELKIE_S(60));
    assert_true(is_web_kept());
}

CLUSTER_TEST(missing_members_do_not_bring_back_a_member_that_failed_alone_long_before) {
    restart_in_cut(fail_first_member(), SELKIE_S(60));
    assert_false(is_web_kept());
}

/* The node then lists the missing members before the one that had failed. */
CLUSTER_TEST(a_reader_that_stays_alone_keeps_the_first_member_too) {
    char *saved = fail_first_member();
    catalog_free(catalog);
    network_crash(&network, READER);
    network.partition = 1;
    start_reader_and_await_members(saved);
    assert_true(is_web_kept());
}

CLUSTER_TEST(missing_members_make_each_undecided_failure_part_of_a_cut) {
    crash(WEB - 1);
    run_ms(50000); /* so each of the two fails alone */
    restart_in_cut(make_undecided(fail_first_member()), SELKIE_S(60));
    assert_true(member_at(WEB - 1)->may_be_partitioned && is_web_kept());
}
