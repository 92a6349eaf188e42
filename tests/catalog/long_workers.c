/* Readiness on a site of three machines, each with an agent and with workers: disposable programs without instances. */
#include "reader.h"

#include "selkie/codec.h"
#include "selkie/services.h"

#include "common/node_calls.h"

enum { AGENTS = 3, LAST = AGENTS - 1, WORKERS_MAX = 12, LOCAL_WORKER = AGENTS };

/* The number of workers on the reader's machine, and on each of the others. */
struct layout {
    unsigned local, remote;
    bool only_last_has_remote;
};

static unsigned machine_of[AGENTS + WORKERS_MAX], next_port;
static bool is_cut;

static bool is_on_readers_machine(const struct selkie_inet *address) {
    return memcmp(address->ip, network.members[READER].address.ip, sizeof address->ip) == 0;
}

static bool passes_cut(struct network *unused, struct datagram *datagram) {
    (void)unused;
    return !is_cut || is_on_readers_machine(&datagram->from) == is_on_readers_machine(&datagram->to);
}

static bool passes_cut_without_data(struct network *own, struct datagram *datagram) {
    return passes_cut(own, datagram) && datagram->bytes[SELKIE_CLUSTER_PREFIX] != SELKIE_MEMBER_DATA;
}

/* As in the recipe for web servers, it has a new port, no name and no snapshot. */
static void start_program(unsigned member, uint64_t forget_after_us) {
    network.members[member].address = network.members[machine_of[member]].address;
    network.members[member].snapshot_size = 0;
    selkie_inet_set_port(&network.members[member].address, (uint16_t)next_port++);
    const struct selkie_node_options of_agents = network.options;
    network.options.name = NULL;
    network.options.runs_jobs = false;
    network.options.forget_after_us = forget_after_us;
    network_date(&network, member);
    network_start(&network, member, "10.0.0.1:7946,10.0.0.2:7946");
    network.options = of_agents;
}

static void boot(unsigned machine, const char *saved) {
    if (machine == READER) {
        start_reader_keeping(saved, 900);
    } else {
        start_numbered(machine);
        assert_int_equal(offer_service(node_of(machine), machine == LAST ? "db" : "web", 80, true), 0);
    }
    for (unsigned i = AGENTS; i < network.count; i++) {
        if (machine_of[i] == machine) {
            start_program(i, SELKIE_S(10));
        }
    }
}

static void crash_machine(unsigned machine) {
    for (unsigned i = 0; i < network.count; i++) {
        if (machine_of[i] == machine) {
            network_crash(&network, i);
        }
    }
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    run_ms(3000);
    network_crash(&network, member);
}

static void set_up_other_machines(struct layout layout) {
    set_up_network_of(AGENTS + layout.local + LAST * layout.remote);
    network.on_datagram = passes_cut;
    is_cut = false;
    next_port = 20000;
    for (unsigned i = 0; i < network.count; i++) {
        if (i < AGENTS) {
            machine_of[i] = i;
        } else if (i < AGENTS + layout.local) {
            machine_of[i] = READER;
        } else {
            machine_of[i] = layout.only_last_has_remote ? LAST : 1 + i % LAST;
        }
    }
    boot(1, NULL);
    boot(LAST, NULL);
}

static void set_up_site(struct layout layout) {
    set_up_other_machines(layout);
    boot(READER, NULL);
    run_ms(25000);
    assert_int_equal(view->members.count, network.count);
}

static void reboot_reader(unsigned off_s) {
    char *saved = catalog_save(catalog);
    crash_machine(READER);
    catalog_free(catalog);
    network_run(&network, SELKIE_S(off_s));
    boot(READER, saved);
    free(saved);
}

static enum selkie_contact contact(void) {
    return selkie_node_census(node_of(READER), NULL).contact;
}

static bool is_kept(const char *name) {
    return service(name) != NULL && catalog_is_kept(catalog, service(name)->instances.items[0]);
}

static bool is_live(const char *name) {
    return service(name) != NULL && !service(name)->instances.items[0]->member->is_failed;
}

static bool are_both_services_served(void) {
    return (is_live("web") || is_kept("web")) && (is_live("db") || is_kept("db"));
}

static void expect_ready_for(unsigned seconds) {
    for (unsigned s = 0; s < seconds; s++) {
        run_ms(1000);
        assert_int_equal(view->readiness, CATALOG_READY);
    }
}

static void for_each_layout(void (*history)(struct layout layout)) {
    static const struct layout layouts[] = {
        {.local = 0}, {.local = 4}, {.remote = 4}, {.local = 1, .remote = 4}, {.local = 4, .remote = 4}};
    for (size_t i = 0; i < sizeof layouts / sizeof *layouts; i++) {
        history(layouts[i]);
        (void)tear_down(NULL);
    }
}

#define SITE_TEST(name) TEST_WITH(name, NULL, tear_down)

/* ---- Cuts ---- */

static void cut_off(struct layout layout) {
    set_up_site(layout);
    assert_int_equal(contact(), SELKIE_IN_CONTACT);
    is_cut = true;
    for (unsigned s = 0; s < 120; s++) {
        run_ms(1000);
        assert_true(are_both_services_served());
    }
    assert_int_equal(view->readiness, CATALOG_CUT_OFF);
    assert_true(catalog_is_isolated(catalog) && catalog_may_be_isolated(catalog));
    assert_int_equal(contact(), SELKIE_CUT_OFF);
    if (layout.local > 0) {
        leave(LOCAL_WORKER); /* unlike the leave of another machine, a reload does not show that the cut is over */
        assert_int_equal(view->readiness, CATALOG_CUT_OFF);
    }
    is_cut = false;
    RUN_UNTIL(view->readiness == CATALOG_READY, 90)
}

TEST(an_agent_that_is_cut_off_with_its_workers_says_so_and_keeps_the_others) {
    for_each_layout(cut_off);
}

/* The reader probes mostly workers, so the other agents fail far apart. How far depends on the order of its probes. */
TEST(a_cut_keeps_the_others_although_workers_take_the_probes) {
    for (unsigned delay_s = 0; delay_s < 24; delay_s += 3) {
        set_up_site((struct layout){.remote = 5, .only_last_has_remote = delay_s % 2 == 1});
        run_ms(delay_s * 1000);
        is_cut = true;
        RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 200)
        assert_true(are_both_services_served());
        (void)tear_down(NULL);
    }
}

/* A script joins and leaves before its data has arrived, so the agent cannot tell that it was a worker. */
SITE_TEST(a_short_lived_local_program_does_not_end_a_cut) {
    set_up_site((struct layout){.local = 1});
    leave(LOCAL_WORKER);
    is_cut = true;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 60)
    network.on_datagram = passes_cut_without_data;
    start_program(LOCAL_WORKER, SELKIE_S(10));
    run_ms(100);
    leave(LOCAL_WORKER);
    run_ms(40000);
    assert_int_equal(view->readiness, CATALOG_CUT_OFF);
}

SITE_TEST(workers_on_other_machines_show_that_the_agent_is_not_cut_off) {
    set_up_site((struct layout){.local = 1, .remote = 1});
    network_crash(&network, 1);
    network_crash(&network, LAST);
    expect_ready_for(60);
    assert_false(catalog_may_be_isolated(catalog));
}

SITE_TEST(failed_workers_are_no_second_failure) {
    set_up_site((struct layout){.local = 1, .remote = 2});
    leave(1);
    crash_machine(1);
    crash_machine(LAST);
    expect_ready_for(90);
}

SITE_TEST(an_agent_that_has_lost_only_workers_is_not_isolated) {
    set_up_site((struct layout){.remote = 1});
    leave(1);
    leave(LAST);
    crash_machine(1);
    crash_machine(LAST);
    expect_ready_for(60);
    assert_true(member_at(AGENTS)->is_failed);
    assert_false(catalog_is_isolated(catalog) || catalog_may_be_isolated(catalog));
}

SITE_TEST(a_killed_local_worker_does_not_cut_off_the_last_survivor_again) {
    set_up_site((struct layout){.local = 2});
    crash_machine(1);
    crash_machine(LAST);
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 60)
    RUN_UNTIL(view->readiness == CATALOG_READY, 1000)
    network_crash(&network, LOCAL_WORKER);
    expect_ready_for(60);
}

SITE_TEST(after_a_cut_the_agent_waits_for_no_worker_that_was_killed_meanwhile) {
    set_up_site((struct layout){.remote = 1});
    is_cut = true;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 120)
    network_crash(&network, AGENTS);
    is_cut = false;
    RUN_UNTIL(is_live("web") && is_live("db"), 90)
    RUN_UNTIL(view->readiness == CATALOG_READY, 1)
}

/* ---- Crashes ---- */

SITE_TEST(a_machine_that_crashes_with_its_workers_is_no_cut) {
    set_up_site((struct layout){.local = 1, .remote = 2});
    crash_machine(LAST);
    RUN_UNTIL(!is_live("db"), 40)
    RUN_UNTIL(!is_kept("db"), 10) /* until another machine has answered a probe */
    for (unsigned s = 0; s < 40; s++) {
        run_ms(1000);
        assert_false(is_kept("db"));
    }
}

SITE_TEST(a_local_worker_that_fails_is_no_second_failure) {
    set_up_site((struct layout){.local = 1});
    network_crash(&network, LOCAL_WORKER);
    crash_machine(LAST);
    run_ms(30000);
    assert_false(is_live("db") || is_kept("db"));
}

/* ---- No program at this agent's address is company ---- */

static void expect_to_notice_a_cut(void) {
    run_ms(3000);
    is_cut = true;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 60)
    assert_true(are_both_services_served());
}

SITE_TEST(a_local_program_without_the_option_hides_no_cut) {
    set_up_site((struct layout){.local = 1});
    leave(LOCAL_WORKER);
    start_program(LOCAL_WORKER, 0);
    expect_to_notice_a_cut();
}

SITE_TEST(a_local_program_with_a_vote_and_an_instance_hides_no_cut) {
    set_up_site((struct layout){.local = 1});
    assert_int_equal(vote_in(node_of(LOCAL_WORKER), "cron", 1), 0);
    assert_int_equal(offer_service(node_of(LOCAL_WORKER), "api", 81, true), 0);
    expect_to_notice_a_cut();
}

SITE_TEST(a_worker_that_moves_before_its_agent_is_still_local) {
    set_up_site((struct layout){.local = 1});
    static const unsigned movers[] = {LOCAL_WORKER, READER};
    for (size_t i = 0; i < sizeof movers / sizeof *movers; i++) {
        struct member *member = &network.members[movers[i]];
        member->address.ip[sizeof member->address.ip - 1] = 99;
        selkie_inet_set_generation(&member->address, selkie_inet_generation(&member->address) + 1);
        assert_int_equal(selkie_node_move(member->node, &member->address), 0);
        run_ms(10000);
    }
    assert_false(member_at(LOCAL_WORKER)->is_failed);
    is_cut = true;
    RUN_UNTIL(view->readiness == CATALOG_CUT_OFF, 60)
}

/* ---- Starts ---- */

static void reboot(struct layout layout) {
    set_up_site(layout);
    reboot_reader(60); /* longer than any suspicion of its workers */
    RUN_UNTIL(view->readiness == CATALOG_READY, 3)
    run_ms(25000);
    reboot_reader(6); /* its workers may still be suspect, and then it cannot get their data */
    RUN_UNTIL(view->readiness == CATALOG_READY, 14)
}

TEST(a_rebooted_agent_waits_for_no_worker) {
    for_each_layout(reboot);
}

SITE_TEST(an_agent_that_restarts_after_many_killed_workers_is_not_in_a_minority) {
    set_up_site((struct layout){.remote = 4});
    for (unsigned i = AGENTS; i < network.count; i++) {
        leave(i);
        start_program(i, SELKIE_S(3600));
    }
    run_ms(5000);
    for (unsigned i = AGENTS; i < network.count; i++) {
        network_crash(&network, i);
    }
    run_ms(60000);
    assert_true(member_at(AGENTS)->is_failed);
    reboot_reader(0);
    RUN_UNTIL(view->readiness == CATALOG_READY, 3)
}

/* Two agents fail together, and the reader restarts. Only the workers of one of their machines are left. */
SITE_TEST(a_machine_whose_worker_answers_is_not_behind_a_cut) {
    set_up_site((struct layout){.local = 3, .remote = 1});
    network_crash(&network, 1);
    crash_machine(LAST);
    run_ms(60000);
    reboot_reader(0);
    run_ms(60000);
    assert_false(catalog_is_searching(catalog));
    assert_int_equal(view->readiness, CATALOG_READY);
}

static void expect_no_join(void) {
    for (unsigned s = 0; s < 150; s++) {
        run_ms(1000);
        assert_int_not_equal(view->readiness, CATALOG_READY);
    }
    assert_true(catalog_is_searching(catalog));
}

static void reboot_into_cut(struct layout layout) {
    set_up_site(layout);
    is_cut = true;
    reboot_reader(20);
    expect_no_join();
    assert_true(are_both_services_served());
}

TEST(an_agent_that_boots_into_a_cut_has_not_joined) {
    for_each_layout(reboot_into_cut);
}

SITE_TEST(a_new_agent_behind_a_closed_port_joins_only_when_the_port_opens) {
    set_up_other_machines((struct layout){.local = 2});
    is_cut = true;
    boot(READER, NULL);
    expect_no_join();
    is_cut = false;
    RUN_UNTIL(view->readiness == CATALOG_READY, 60)
    assert_true(is_live("web") && is_live("db"));
}

/* In such a reload, the catalog has no live member for a moment: the new worker's data has not arrived. */
TEST(a_reload_of_local_workers_is_no_join) {
    for (unsigned gap_ms = 10; gap_ms < 300; gap_ms += 70) {
        set_up_other_machines((struct layout){.local = 2});
        is_cut = true;
        boot(READER, NULL);
        run_ms(5000);
        leave(LOCAL_WORKER);
        start_program(LOCAL_WORKER, SELKIE_S(10));
        run_ms(gap_ms);
        leave(LOCAL_WORKER + 1);
        run_ms(30000);
        assert_true(catalog_is_searching(catalog));
        (void)tear_down(NULL);
    }
}

SITE_TEST(a_single_machine_joins_its_workers) {
    set_up_other_machines((struct layout){.local = 2});
    is_cut = true;
    boot(READER, NULL);
    assert_int_equal(selkie_node_join(node_of(READER), "10.0.0.1"), 0); /* it is its own only seed */
    RUN_UNTIL(view->readiness == CATALOG_READY && view->members.count == 3, 12)
    assert_false(catalog_is_searching(catalog));
    run_ms(25000);
    reboot_reader(60);
    assert_int_equal(selkie_node_join(node_of(READER), "10.0.0.1"), 0);
    RUN_UNTIL(view->readiness == CATALOG_READY, 5) /* with a snapshot, it waits for no cluster */
}

SITE_TEST(local_workers_do_not_end_the_wait_of_the_only_seed) {
    set_up_other_machines((struct layout){.local = 2});
    is_cut = true;
    boot(READER, NULL);
    assert_int_equal(selkie_node_join(node_of(READER), "10.0.0.1"), 0);
    run_ms(4000);
    assert_int_equal(view->members.count, 3);
    assert_int_not_equal(view->readiness, CATALOG_READY);
    is_cut = false;
    RUN_UNTIL(view->readiness == CATALOG_READY, 20)
    assert_true(is_live("web") && is_live("db"));
}
