/* How long its last writes delay the leave of a member, and what it reports.
 * long_scale_down.c has members that leave together. */
#include "node/kv/certified.h"

#define SPREAD_US SELKIE_S(1)
#define LEAVE_TIMEOUT_US SELKIE_S(5)
#define RECENT_US SELKIE_S(30)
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

static void form_with_files(bool has_files) {
    stores_init(COUNT, LIMIT);
    for (unsigned member = 0; member < COUNT; member++) {
        stores.hosts[member].has_no_file = !has_files;
        stores_start(member, 0);
        stores_run(SELKIE_MS(10));
    }
    stores_until_equal(SELKIE_S(60));
    stores_run(SELKIE_S(3));
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(stores_node(member), LEAVE_TIMEOUT_US), 0);
}

/* Returns what selkie_node_undelivered says in the end. */
static uint64_t run_until_left(unsigned member) {
    STORES_UNTIL(stores.network.members[member].left, LEAVE_TIMEOUT_US + SPREAD_US);
    const uint64_t undelivered = selkie_node_undelivered(stores_node(member));
    stores_crash(member);
    return undelivered;
}

static bool has_warned(unsigned member) {
    return stores_logged(member, "no member that stays has confirmed") > 0;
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

/* Rules: P39.27, P39.30 */
STORES_TEST(a_crashed_member_delays_the_leave_of_a_recent_writer_by_a_second) {
    for (uint64_t age_us = 0; age_us <= 2 * SPREAD_US; age_us += SPREAD_US) {
        stores_form(COUNT, LIMIT);
        stores_delete(LEAVER, "a");
        stores_run(age_us);
        stores_crash(OTHER);
        assert_in_range(time_leave(), SPREAD_US, SPREAD_US + SELKIE_MS(2));
        assert_false(has_warned(LEAVER));
    }
}

/* The crashed root is the leaver's only neighbour, so the mark reaches nobody through the tree. */
/* Rules: P39.30 */
STORES_TEST(a_leaver_whose_neighbour_has_crashed_hands_its_write_to_another_member) {
    stores_form(COUNT, LIMIT);
    stores_crash(ROOT);
    stores_set(LEAVER, "a", "1");
    assert_in_range(time_leave(), SPREAD_US, SPREAD_US + SELKIE_MS(2));
    assert_string_equal(stores_get(OTHER, "a"), "1");
    assert_false(has_warned(LEAVER));
}

/* Rules: P39.30 */
STORES_TEST(a_write_that_is_old_or_confirmed_delays_no_leave) {
    for (unsigned is_confirmed = 0; is_confirmed <= 1; is_confirmed++) {
        stores_form(COUNT, LIMIT);
        stores_set(LEAVER, "a", "1");
        if (is_confirmed) {
            assert_int_equal(stores_wait(LEAVER, 0), 0);
        } else {
            stores_run(RECENT_US);
        }
        stores_crash(OTHER); /* so a handover would take a second */
        assert_in_range(time_leave(), 0, SELKIE_MS(1));
    }
}

/* Rules: P39.30 */
STORES_TEST(a_leave_takes_a_second_for_a_minute_after_a_failure) {
    for (unsigned is_late = 0; is_late <= 1; is_late++) {
        stores_form(COUNT, LIMIT);
        stores_crash(OTHER);
        STORES_UNTIL(network_status(&stores.network, LEAVER, OTHER) == SELKIE_MEMBER_FAILED, SELKIE_S(30));
        stores_run(is_late ? SELKIE_S(61) : SELKIE_S(55));
        stores_set(LEAVER, "a", "1");
        const uint64_t took_us = time_leave();
        assert_in_range(took_us, is_late ? 0 : SPREAD_US, is_late ? QUICK_US : SPREAD_US + SELKIE_MS(2));
        assert_false(has_warned(LEAVER));
    }
}

/* Rules: P39.30 */
STORES_TEST(a_writer_waits_for_the_member_that_stays_through_a_short_outage) {
    stores_form(COUNT, LIMIT);
    stores.network.partition = OTHER;
    stores_set(LEAVER, "a", "1");
    leave(ROOT);
    leave(LEAVER);
    run_until_left(ROOT);
    stores_run(SPREAD_US + SPREAD_US / 5);
    stores.network.partition = 0;
    run_until_left(LEAVER);
    assert_string_equal(stores_get(OTHER, "a"), "1");
    assert_false(has_warned(LEAVER));
}

/* Rules: P39.30 */
STORES_TEST(a_writer_warns_if_no_member_that_stays_has_confirmed_and_reports_a_loss_without_a_file) {
    for (unsigned has_file = 0; has_file <= 1; has_file++) {
        for (uint64_t cut_us = 0; cut_us <= SELKIE_S(20); cut_us += SELKIE_S(20)) { /* silent, or declared failed */
            form_with_files(has_file);
            stores_partition(OTHER, cut_us);
            stores_set(LEAVER, "a", "1");
            stores_set(ROOT, "b", "2");
            leave(ROOT);
            leave(LEAVER);
            assert_int_equal(run_until_left(LEAVER), has_file ? 0 : 1);
            assert_true(has_warned(LEAVER));
            assert_int_equal(stores_logged(LEAVER, "keep this member's file"), has_file);
        }
    }
}

/* The other newcomer is one of the writer's seeds. It leaves before the writer, or after it. */
/* Rules: P39.30, P39.31 */
STORES_TEST(newcomers_that_have_met_only_each_other_report_their_writes) {
    for (unsigned does_writer_leave_first = 0; does_writer_leave_first <= 1; does_writer_leave_first++) {
        stores_init(COUNT, LIMIT);
        stores_start(ROOT, 0);
        stores.seeds = "10.0.0.1,10.0.0.3";
        stores.network.partition = LEAVER;
        stores_start(OTHER, 0);
        stores_start(LEAVER, 0);
        stores_run(SELKIE_S(2));
        stores_set(LEAVER, "a", "1");
        const unsigned first = does_writer_leave_first ? LEAVER : OTHER, last = LEAVER + OTHER - first;
        leave(first);
        run_until_left(first);
        leave(last);
        run_until_left(last);
        assert_true(has_warned(last));
    }
}

/* A program may free its node before the leave has ended. */
/* Rules: P39.30 */
STORES_TEST(a_write_is_undelivered_during_its_handover) {
    form_with_files(false);
    stores_set(LEAVER, "a", "1");
    leave(LEAVER);
    assert_int_equal(selkie_node_undelivered(stores_node(LEAVER)), 1);
    assert_int_equal(run_until_left(LEAVER), 0);
}

/* Rules: P39.30 */
STORES_TEST(members_that_all_stop_report_no_loss_and_do_not_wait) {
    for (uint64_t age_us = 0; age_us <= 2 * SPREAD_US; age_us += 2 * SPREAD_US) {
        form_with_files(false);
        for (unsigned member = 0; member < COUNT; member++) {
            stores_set(member, stores_key(member), "1");
        }
        stores_run(age_us);
        leave(ROOT);
        leave(OTHER);
        /* A new write waits for the others, which may first have to find new parents. */
        assert_in_range(time_leave(), 0, age_us == 0 ? SPREAD_US / 2 : SELKIE_MS(50));
        assert_int_equal(run_until_left(LEAVER), 0);
        assert_false(has_warned(LEAVER));
    }
}

/* The root takes over the write while the other member is cut off, and later leaves too. */
static void leave_only_copy_with_root(void) {
    form_with_files(false);
    stores.network.partition = OTHER;
    stores_set(LEAVER, "a", "1");
    leave(LEAVER);
    assert_int_equal(run_until_left(LEAVER), 0);
    assert_false(has_warned(LEAVER));
    leave(ROOT);
}

/* Rules: P39.31 */
STORES_TEST(a_member_hands_over_the_only_copy_of_the_write_of_another) {
    leave_only_copy_with_root();
    stores_run(SPREAD_US / 2);
    stores.network.partition = 0;
    assert_int_equal(run_until_left(ROOT), 0);
    assert_string_equal(stores_get(OTHER, "a"), "1");
}

/* Rules: P39.31 */
STORES_TEST(a_member_that_leaves_with_the_only_copy_of_the_write_of_another_reports_that) {
    leave_only_copy_with_root();
    assert_int_equal(run_until_left(ROOT), 1);
    assert_true(has_warned(ROOT));
}

/* Rules: P39.31 */
STORES_TEST(a_handover_that_all_members_have_confirmed_delays_no_later_leave) {
    stores_form(COUNT, LIMIT);
    stores_set(ROOT, "a", "1");
    leave(ROOT);
    run_until_left(ROOT);
    stores_crash(OTHER);
    assert_in_range(time_leave(), 0, SELKIE_MS(1));
}

/* The data of a stalled member does not say that it leaves, but its answers do. */
/* Rules: P39.31 */
STORES_TEST(a_member_that_is_leaving_takes_over_no_writes) {
    form_with_files(false);
    stores.network.partition = OTHER;
    assert_int_equal(selkie_node_set_available(stores_node(ROOT), false), 0);
    stores_set(ROOT, "b", "2");
    leave(ROOT);
    stores_set(LEAVER, "a", "1");
    leave(LEAVER);
    assert_int_equal(run_until_left(LEAVER), 1);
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
