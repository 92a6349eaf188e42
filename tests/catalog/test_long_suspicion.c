/* A suspicion that nobody confirms lasts several times as long as others. So members that were cut off together can
 * fail far apart. */
#include "reader.h"

enum { OTHER = 6, WEB = 7 };

TEST_WITH(a_member_that_was_suspect_when_another_failed_is_kept_however_late_it_fails, NULL, tear_down) {
    set_up_network();
    network.options.failed_after_us = SELKIE_S(30);
    start_reader(NULL);
    start_others();
    RUN_UNTIL(view->members.count == MEMBERS, 20)
    OFFER(WEB, "web");

    /* The members that could confirm the first suspicion leave. The second suspicion then expects no confirmation. */
    network.partition = OTHER;
    hear_of_suspicion(WEB); /* the other members would confirm a real suspicion immediately */
    for (unsigned i = READER + 1; i < OTHER; i++) {
        assert_int_equal(selkie_node_leave(node_of(i), SELKIE_S(1)), 0);
    }
    RUN_UNTIL(member_at(OTHER)->is_failed, 60)
    run_ms(30000); /* a failure within this time would count as simultaneous */
    assert_true(member_at(WEB)->is_suspect);

    RUN_UNTIL(member_at(WEB)->is_failed, 180)
    assert_true(catalog_is_kept(catalog, service("web")->instances.items[0]));
}
