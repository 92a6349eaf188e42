/* Which instances of programs end a loss. network/long_losses.py has the instances of agents. */
#include "agent/discovery/lost.h"
#include "agent/events/roster.h"
#include "reader.h"

enum { VICTIM = 2, PROGRAM = 3, FIRST_PORT = 40000 };

static struct lost_instances lost;

static void deliver(void *context, const struct agent_event *event) {
    lost_follow_event(context, event);
}

static void follow_change(void *context, const struct catalog_change *change) {
    lost_follow_change(context, change);
    roster_follow(&(struct roster){.node = lost.node, .catalog = catalog, .deliver = deliver, .context = context},
                  change);
}

/* Each run has a port of its own, as with a free port. */
static void start_program(uint16_t run) {
    network.options.runs_jobs = false;
    selkie_inet_set_port(&network.members[PROGRAM].address, FIRST_PORT + run);
    network.options.name = "program";
    network_date(&network, PROGRAM);
    network_start(&network, PROGRAM, "10.0.0.2:7946");
    OFFER(PROGRAM, "web");
    RUN_UNTIL(member_at(PROGRAM) != NULL && member_at(PROGRAM)->instances.count == 1, 20)
}

static void stop_program(void) {
    assert_int_equal(selkie_node_leave(node_of(PROGRAM), SELKIE_S(2)), 0);
    run_ms(3000);
    network_crash(&network, PROGRAM);
}

static size_t count_losses(void) {
    json_t *counts = lost_count(&lost);
    const size_t count = json_count_of(counts, "web");
    json_decref(counts);
    return count;
}

static int set_up_site(void **state) {
    static struct catalog_observer observer;
    (void)set_up_alone(state);
    lost = (struct lost_instances){.node = node_of(READER), .catalog = catalog};
    observer = (struct catalog_observer){.changed = follow_change, .context = &lost};
    catalog_observe(catalog, &observer);
    start_numbered(1);
    start_numbered(VICTIM);
    run_ms(20000);
    OFFER(VICTIM, "web");
    start_program(0);
    return 0;
}

static int tear_down_site(void **state) {
    lost_free(&lost);
    return tear_down(state);
}

TEST_WITH(a_program_that_restarts_on_another_port_ends_no_loss, set_up_site, tear_down_site) {
    crash(VICTIM);
    stop_program();
    run_ms(20 * 60 * 1000); /* it is known, however long it stays away */
    start_program(1);
    assert_int_equal(count_losses(), 1);
}

TEST_WITH(a_program_whose_restart_overlaps_the_failure_ends_no_loss, set_up_site, tear_down_site) {
    stop_program();
    crash(VICTIM);
    start_program(1);
    assert_int_equal(count_losses(), 1);
}

TEST_WITH(a_program_that_was_removed_long_ago_is_new, set_up_site, tear_down_site) {
    stop_program();
    run_ms(20 * 60 * 1000);
    crash(VICTIM);
    assert_int_equal(count_losses(), 1);
    start_program(1);
    assert_int_equal(count_losses(), 0);
}

TEST_WITH(a_program_that_crashes_soon_after_a_restart_ends_its_own_loss, set_up_site, tear_down_site) {
    stop_program();
    start_program(1);
    crash(PROGRAM);
    assert_int_equal(count_losses(), 1);
    start_program(2);
    assert_int_equal(count_losses(), 0);
}
