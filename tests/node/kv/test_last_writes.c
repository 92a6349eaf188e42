/* How long its last writes delay the leave of a member. long_scale_down.c has members that leave together. */
#include "node/kv/certified.h"

#define SPREAD_US SELKIE_S(1)
#define QUICK_US SELKIE_MS(150) /* a few rounds of requests */

/* The root is the only neighbour of the two others. */
enum { ROOT, LEAVER, OTHER, COUNT };

/* Returns how long the leaver delays the announcement of its leave. */
static uint64_t time_leave(void) {
    const uint64_t began_at = stores.network.now;
    assert_int_equal(selkie_node_leave(stores_node(LEAVER), SELKIE_S(60)), 0);
    STORES_UNTIL(node_has_announced_leave(stores_node(LEAVER)), SELKIE_S(5));
    return stores.network.now - began_at;
}

/* Only the other member is late, so the leaver's neighbour acknowledges everything immediately. */
static void expect_leave_to_await_other(void) {
    const uint64_t pause_us = SELKIE_MS(300);
    stores.network.members[OTHER].paused_until = stores.network.now + pause_us;
    assert_in_range(time_leave(), pause_us, SPREAD_US - QUICK_US);
}

/* Rules: P39.27 */
STORES_TEST(a_writer_leaves_once_all_members_have_its_write_and_its_program_sees_no_wait) {
    stores_form(COUNT, LIMIT);
    stores_set(LEAVER, "a", "1");
    expect_leave_to_await_other();
    assert_string_equal(stores_get(OTHER, "a"), "1");
    assert_int_equal(stores.hosts[LEAVER].waits, 0);
}

/* Rules: P39.27 */
STORES_TEST(a_crashed_member_delays_a_leave_until_the_last_write_is_a_second_old) {
    for (uint64_t age_us = 0; age_us <= SPREAD_US; age_us += SPREAD_US / 2) {
        stores_form(COUNT, LIMIT);
        stores_crash(OTHER);
        stores_delete(LEAVER, "a");
        stores_run(age_us);
        assert_in_range(age_us + time_leave(), SPREAD_US, SPREAD_US + SELKIE_MS(2));
    }
}

/* Rules: P39.27 */
STORES_TEST(the_writes_of_others_delay_no_leave) {
    stores_form(COUNT, LIMIT);
    stores_crash(OTHER); /* so a wait would last its whole second */
    stores_set(ROOT, "a", "1");
    STORES_UNTIL(stores_status(LEAVER).entries == 1, QUICK_US);
    assert_in_range(time_leave(), 0, SELKIE_MS(1));
}

/* Rules: P39.27 */
STORES_TEST(an_ephemeral_write_need_not_reach_all_members_before_a_leave) {
    stores_form(COUNT, LIMIT);
    stores_crash(OTHER);
    stores_set_ephemeral(LEAVER, "a", "1");
    assert_in_range(time_leave(), 0, QUICK_US);
}

/* Rules: P39.27 */
STORES_TEST(the_disks_of_others_delay_no_leave) {
    stores_form(COUNT, LIMIT);
    stores.hosts[ROOT].is_disk_slow = stores.hosts[OTHER].is_disk_slow = true;
    stores_set(LEAVER, "a", "1");
    assert_in_range(time_leave(), 0, QUICK_US);
}

/* Rules: P39.27 */
STORES_TEST(a_writer_without_seeds_and_peers_leaves_immediately) {
    for (unsigned is_synced = 0; is_synced <= 1; is_synced++) {
        stores_init(COUNT, LIMIT);
        stores.seeds = NULL;
        stores_start(LEAVER, 0);
        stores_run(is_synced ? SELKIE_S(20) : 0);
        stores_set(LEAVER, "a", "1");
        assert_in_range(time_leave(), 0, SELKIE_MS(2));
    }
}

/* Rules: P39.26, P39.27 */
STORES_TEST(a_write_that_was_superseded_does_not_end_the_wait_for_later_writes) {
    stores_form(COUNT, LIMIT);
    stores_crash(LEAVER);
    stores.hosts[ROOT].clock_error_s = DAY_S;
    stores_set(ROOT, "flag", "on");
    stores_start(LEAVER, 0);
    stores_set(LEAVER, "flag", "off");
    stores_run(SELKIE_S(10));
    assert_int_equal(stores_logged(LEAVER, "has lost to a time in the future: flag"), 1);

    stores_set(LEAVER, "a", "1");
    expect_leave_to_await_other();
}

/* Rules: P39.27, P43.9 */
STORES_TEST(an_endorsement_delays_a_leave_like_a_write) {
    enum { AUTHOR = COUNT };
    certified_form(RIGHTS_OF("all", "all", "all", "store:*"), LIMIT);
    stores_set(AUTHOR, "a", "1");
    stores_until_equal(SELKIE_S(1));
    certified_revoke(ROOT, AUTHOR);
    stores_run(SELKIE_S(5));
    assert_int_equal(certified_endorse(LEAVER), 1);
    expect_leave_to_await_other();
    assert_int_equal(stores_status(OTHER).orphans, 0);
}
