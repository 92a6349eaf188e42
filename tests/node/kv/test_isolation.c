/* A member that hears nobody does not blame its neighbours for the timeouts of its links. */
#include "node/kv/stores.h"
#include "selkie/private/kv.h"

enum { COUNT = 3, LAST = COUNT - 1 };

/* Rules: P39.13 */
STORES_TEST(the_timeouts_of_an_unplugged_member_are_counted_as_isolated) {
    enum { MANY = 16, ROUNDS = 8 }; /* with many members, it rarely probes its parent in time */
    uint64_t timeouts = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        const unsigned unplugged = MANY - 1;
        stores_form(MANY, LIMIT);
        stores_run(SELKIE_S(5) + round * SELKIE_MS(2300));
        stores_set(unplugged, "a", "1");
        stores_partition(unplugged, SELKIE_S(20));
        const uint64_t count = stores_stats(unplugged).kv_link_timeouts;
        assert_int_equal(selkie_node_kv_isolated_timeouts(stores_node(unplugged)), count);
        assert_int_equal(stores_logged(unplugged, "large datagrams") + stores_logged(unplugged, "it is alive"), 0);
        timeouts += count;
    }
    assert_true(timeouts > 0);
}

/* Rules: P39.13 */
STORES_TEST(a_timeout_just_after_an_outage_is_counted_as_isolated) {
    enum { MANY = 16, ROUNDS = 12, UNPLUGGED = MANY - 1 };
    static struct selkie_config wan; /* its links time out long before a member fails */
    selkie_config_wan(&wan, MANY);
    uint64_t timeouts = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        stores_init(MANY, LIMIT);
        stores.network.options.config = &wan;
        for (unsigned i = 0; i < MANY; i++) {
            stores_start(i, 0);
        }
        stores_until_equal(SELKIE_S(60));
        stores_run(SELKIE_S(5) + round * SELKIE_MS(2300));
        stores_partition(UNPLUGGED, 0);
        stores_set(UNPLUGGED, "a", "1");
        stores_run(SELKIE_MS(4500) + round * SELKIE_MS(400));
        stores_partition(0, SELKIE_S(15));
        const uint64_t count = stores_stats(UNPLUGGED).kv_link_timeouts;
        assert_int_equal(selkie_node_kv_isolated_timeouts(stores_node(UNPLUGGED)), count);
        timeouts += count;
    }
    assert_true(timeouts > 0);
}

/* Rules: P39.13 */
STORES_TEST(a_member_with_one_broken_path_is_not_isolated) {
    stores_form(COUNT, LIMIT);
    stores_run(SELKIE_S(5));
    stores_cut(LAST, (unsigned)stores_parent(LAST));
    stores_set(LAST, "a", "1");
    stores_run(SELKIE_S(20));
    assert_true(stores_stats(LAST).kv_link_timeouts > 0);
    assert_int_equal(selkie_node_kv_isolated_timeouts(stores_node(LAST)), 0);
}

/* ---- Programs on the member's own machine ---- */

enum { OTHERS = 12, OBSERVER = OTHERS, PROGRAMS = 2, FIRST_PROGRAM = OBSERVER + 1 };

struct machine {
    bool has_agent;           /* the observer is one */
    uint64_t forget_after_us; /* of the programs */
    bool is_elsewhere;        /* the programs have IP addresses of their own */
};

/* Starts the observer and the programs, which have no store, after the other members. */
static void form_with_programs(struct machine machine) {
    stores_init(FIRST_PROGRAM + PROGRAMS, LIMIT);
    stores.network.options.runs_jobs = machine.has_agent;
    for (unsigned i = 0; i <= OBSERVER; i++) {
        stores_start(i, 0);
    }
    stores.seeds = "10.0.0.1:7946";
    stores.network.options.runs_jobs = false;
    stores.network.options.kv_size = 0;
    stores.network.options.forget_after_us = machine.forget_after_us;
    for (unsigned i = FIRST_PROGRAM; i < stores.network.count; i++) {
        if (!machine.is_elsewhere) {
            stores.network.members[i].address = stores.network.members[OBSERVER].address;
            selkie_inet_set_port(&stores.network.members[i].address, (uint16_t)(20000 + i));
        }
        stores_start(i, 0);
    }
    stores_until_equal(SELKIE_S(20));
    assert_true(network_until_agreed(&stores.network, SELKIE_S(20)) != UINT64_MAX);
}

/* Cuts off the observer with the programs. Returns how many timeouts it blames on its neighbours. */
static uint64_t count_blamed_timeouts(struct machine machine) {
    enum { ROUNDS = 3 };
    uint64_t timeouts = 0, isolated = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        form_with_programs(machine);
        stores_run(SELKIE_S(5) + round * SELKIE_MS(2300));
        stores_set(OBSERVER, "a", "1");
        stores_partition(OBSERVER, SELKIE_S(20));
        timeouts += stores_stats(OBSERVER).kv_link_timeouts;
        isolated += selkie_node_kv_isolated_timeouts(stores_node(OBSERVER));
    }
    assert_true(timeouts > 0);
    return timeouts - isolated;
}

/* Rules: P39.13 */
STORES_TEST(a_member_that_hears_only_its_own_machine_is_isolated) {
    assert_int_equal(count_blamed_timeouts((struct machine){.has_agent = true, .forget_after_us = SELKIE_S(10)}), 0);
    assert_int_equal(count_blamed_timeouts((struct machine){.has_agent = true, .forget_after_us = 0}), 0);
    assert_int_equal(count_blamed_timeouts((struct machine){.has_agent = false}), 0);
}

/* Rules: P39.13 */
STORES_TEST(programs_on_other_machines_are_company) {
    const uint64_t time_us = SELKIE_S(10);
    const struct machine remote = {.has_agent = true, .forget_after_us = time_us, .is_elsewhere = true};
    assert_true(count_blamed_timeouts(remote) > 0);
}

STORES_TEST(a_member_without_a_store_has_no_timeouts) {
    stores_start_all(1, 0);
    assert_int_equal(selkie_node_kv_isolated_timeouts(stores_node(0)), 0);
}
