/* The reports of the table of members, above all of the changes that programs do not hear of. */
#include "common/memory.h"
#include "node/fixture.h"

#include "node/call.h"
#include "node/core/state.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum { OBSERVER, WITNESS, GONE, MEMBERS };

/* The latest report about the member GONE. */
static struct selkie_row_change latest;

static const struct selkie_inet *gone(void) {
    return &network.members[GONE].address;
}

static void on_row_changed(void *, const struct selkie_row_change *change) {
    if (selkie_inet_same_address(&change->row.identity, gone())) {
        assert_int_equal(change->former_standing, latest.row.standing);
        latest = *change;
    }
}

static void start(unsigned member) {
    char name[8];
    snprintf(name, sizeof name, "m%u", member);
    network.options.name = name;
    network_date(&network, member);
    memset(network.members[member].changes, 0, sizeof network.members[member].changes);
    network_start(&network, member, "10.0.0.1,10.0.0.2");
    if (member == OBSERVER) {
        latest = (struct selkie_row_change){};
        selkie_node_follow_rows(node_of(OBSERVER), on_row_changed, nullptr);
    }
}

static void form(uint64_t forget_after_us) {
    network_init(&network, MEMBERS + 1, 1); /* one address is spare */
    start(OBSERVER);
    start(WITNESS);
    network.options.forget_after_us = forget_after_us;
    start(GONE);
    network.options.forget_after_us = 0;
    network_run(&network, SELKIE_S(30));
}

static void crash_until_failed(void) {
    network_crash(&network, GONE);
    network_run(&network, SELKIE_S(30));
}

/* Neither member knows what became of the third, except from its snapshot. */
static void restart_both(void) {
    network_crash(&network, OBSERVER);
    network_crash(&network, WITNESS);
    start(OBSERVER);
    start(WITNESS);
}

static void expect_report(enum selkie_standing before, enum selkie_standing after, enum selkie_source source) {
    assert_int_equal(latest.former_standing, before);
    assert_int_equal(latest.row.standing, after);
    assert_int_equal(latest.row.source, source);
}

NETWORK_TEST(a_forced_leave_is_reported_on_every_member_but_not_to_programs) {
    form(0);
    crash_until_failed();
    assert_int_equal(selkie_node_force_leave(node_of(WITNESS), gone()), 0);
    network_run(&network, SELKIE_S(1));
    expect_report(SELKIE_STANDING_FAILED, SELKIE_STANDING_FORCED_OUT, SELKIE_SOURCE_THIS_RUN);
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_LEFT], 0);
}

NETWORK_TEST(the_end_of_a_disposable_member_is_reported) {
    form(SELKIE_S(10));
    crash_until_failed();
    expect_report(SELKIE_STANDING_FAILED, SELKIE_STANDING_FORGOTTEN, SELKIE_SOURCE_THIS_RUN);
}

NETWORK_TEST(a_failure_from_before_the_restart_is_reported_with_its_age) {
    form(0);
    crash_until_failed();
    restart_both();
    network_run(&network, SELKIE_S(5));
    assert_int_equal(latest.row.standing, SELKIE_STANDING_FAILED);
    assert_int_equal(latest.row.source, SELKIE_SOURCE_SNAPSHOT);
    assert_in_range(selkie_row_failure_age(&latest.row, selkie_node_now(node_of(OBSERVER))), SELKIE_S(20),
                    SELKIE_S(35));
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_FAILED], 0); /* the previous run has reported it */
}

/* Rules: P33.9 */
NETWORK_TEST(an_absent_member_has_a_row_but_stays_out_of_the_engine) {
    struct selkie_node_member member;
    form(0);
    network_crash(&network, GONE);
    restart_both();
    expect_report(SELKIE_STANDING_NONE, SELKIE_STANDING_ABSENT, SELKIE_SOURCE_AWAITED);
    network_run(&network, SELKIE_S(20));
    assert_int_equal(selkie_member_count(selkie_node_engine(node_of(OBSERVER))), 1); /* the witness */
    assert_false(selkie_node_find(node_of(OBSERVER), gone(), &member));
    assert_true(selkie_node_find_known(node_of(OBSERVER), gone(), &member));
    assert_string_equal(member.name, "m2");

    network_run(&network, SELKIE_S(20));
    expect_report(SELKIE_STANDING_ABSENT, SELKIE_STANDING_FAILED, SELKIE_SOURCE_SNAPSHOT);
}

/* Rules: P33.9 */
NETWORK_TEST(an_absent_member_can_be_forced_to_leave_and_can_still_return) {
    form(0);
    network_crash(&network, GONE);
    restart_both();
    network_run(&network, SELKIE_S(5));
    assert_int_equal(selkie_node_force_leave(node_of(OBSERVER), gone()), 0);
    network_run(&network, SELKIE_S(1));
    expect_report(SELKIE_STANDING_ABSENT, SELKIE_STANDING_FORCED_OUT, SELKIE_SOURCE_SNAPSHOT);
    for (unsigned i = OBSERVER; i <= WITNESS; i++) {
        /* A graceful leave would be reported only after the wait, and would block key rotations for a day. */
        assert_int_equal(selkie_node_row(node_of(i), gone()).standing, SELKIE_STANDING_FORCED_OUT);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_LEFT], 1);
    }

    /* The end of the wait must not report it again, as failed. */
    network_run(&network, SELKIE_S(150));
    for (unsigned i = OBSERVER; i <= WITNESS; i++) {
        struct selkie_node_member member;
        assert_true(selkie_node_find_name(node_of(i), "m2", &member));
        assert_int_equal(member.status, SELKIE_MEMBER_LEFT);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_LEFT], 1);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
    start(GONE);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(latest.row.standing, SELKIE_STANDING_ALIVE);
}

NETWORK_TEST(the_forced_leave_of_an_absent_member_survives_a_crash) {
    form(0);
    network_crash(&network, GONE);
    network_crash(&network, WITNESS);
    network_crash(&network, OBSERVER);
    start(OBSERVER);
    network_run(&network, SELKIE_S(20));
    assert_int_equal(selkie_node_force_leave(node_of(OBSERVER), gone()), 0);
    network_crash(&network, OBSERVER);
    start(OBSERVER);
    assert_int_equal(latest.row.standing, SELKIE_STANDING_NONE);
}

/* Rules: P33.9 */
NETWORK_TEST(a_program_hears_of_no_leave_if_two_restarts_overlap) {
    form(0);
    network_crash(&network, OBSERVER);
    assert_int_equal(selkie_node_leave(node_of(GONE), SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(6));
    network_crash(&network, GONE);
    start(OBSERVER);
    network_run(&network, SELKIE_S(10));
    assert_int_equal(latest.row.standing, SELKIE_STANDING_LEFT);
    start(GONE);
    network_run(&network, SELKIE_S(150));
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_LEFT], 0);
}

/* Gossip names the member as down, without its data. */
static void apply_failure(const struct selkie_inet *identity) {
    const struct selkie_member down = {.struct_size = sizeof down, .identity = identity, .state = SELKIE_DOWN};
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_apply_many(node->engine, &down, 1, false)), 0);
}

NETWORK_TEST(a_member_that_the_engine_drops_during_the_wait_still_fails_with_its_name) {
    struct selkie_node_member member;
    form(0);
    network_crash(&network, GONE);
    restart_both();
    const struct selkie_inet identity = latest.row.identity;
    apply_failure(&identity);
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_forget(node->engine, &identity)), 0);
    expect_report(SELKIE_STANDING_FAILED, SELKIE_STANDING_ABSENT, SELKIE_SOURCE_AWAITED);
    network_run(&network, SELKIE_S(40));
    assert_true(selkie_node_find_name(node, "m2", &member));
    assert_int_equal(member.status, SELKIE_MEMBER_FAILED);
}

NETWORK_TEST(the_former_holder_of_our_address_is_not_reported_under_our_name) {
    form(0);
    network_crash(&network, GONE);
    restart_both();
    const struct selkie_inet identity = latest.row.identity;
    assert_int_equal(selkie_node_move(node_of(OBSERVER), &identity), 0);
    network_run(&network, SELKIE_S(150));
    const unsigned failures = network.members[OBSERVER].changes[SELKIE_NODE_FAILED]; /* of the witness */
    apply_failure(&identity);
    assert_int_equal(latest.row.standing, SELKIE_STANDING_FAILED);
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_FAILED], failures);
}

/* Rules: P33.9 */
NETWORK_TEST(a_member_that_returns_elsewhere_and_leaves_does_not_fail_at_its_former_address) {
    enum { MOVED = MEMBERS };
    struct selkie_node_member member;
    form(0);
    network_crash(&network, GONE);
    network.wants_moves = true;
    restart_both();
    network.options.name = "m2";
    network_date(&network, MOVED);
    network_start(&network, MOVED, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(selkie_node_leave(node_of(MOVED), SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(3));
    assert_false(selkie_node_find_known(node_of(OBSERVER), gone(), &member));
    network_run(&network, SELKIE_S(150));
    assert_false(selkie_node_find_known(node_of(OBSERVER), gone(), &member));
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_FAILED], 0);
}

NETWORK_TEST(a_change_is_reported_without_any_memory) {
    static struct memory memory;
    static struct selkie_allocator allocator;
    allocator = memory_allocator(&memory);
    network_init(&network, MEMBERS, 1);
    network.options.allocator = &allocator;
    start(OBSERVER);
    network.options.allocator = nullptr;
    start(WITNESS);
    start(GONE);
    network_run(&network, SELKIE_S(30));
    memory.chance = 100;
    crash_until_failed();
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_FAILED], 0); /* that report needs memory */
    assert_int_equal(latest.row.standing, SELKIE_STANDING_FAILED);
}
