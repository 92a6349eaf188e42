/* Failure detection in a small site whose last machine runs an agent and many programs. */
#include "node/census/site.h"

#include "common/test.h"

enum { PROGRAMS = 8, SEEDS = 5 };

/* The agents come first, so the last of them has the number machines - 1. */
static void start_site(unsigned machines, uint64_t seed) {
    site_init(machines + PROGRAMS, seed);
    for (unsigned i = machines; i < network.count; i++) {
        site.is_program[i] = true;
        network.members[i].address = network.members[machines - 1].address;
        selkie_inet_set_port(&network.members[i].address, (uint16_t)(7000 + i));
    }
    site_start_first(network.count);
}

/* Returns how long it takes until the agents before `member` consider it failed. */
static uint64_t time_until_failed(unsigned member) {
    const uint64_t start = network.now;
    for (unsigned observer = 0; observer < member; observer++) {
        while (network_status(&network, observer, member) != SELKIE_MEMBER_FAILED) {
            assert_true(network.now - start < SELKIE_S(120));
            network_run(&network, SELKIE_MS(100));
        }
    }
    return network.now - start;
}

static void assert_that_nobody_has_failed(void) {
    for (unsigned i = 0; i < network.count; i++) {
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
}

/* Rules: P45.9 */
NETWORK_TEST(programs_do_not_delay_the_failure_of_their_crashed_agent) {
    for (unsigned machines = 2; machines <= 6; machines++) {
        uint64_t total_us = 0;
        for (uint64_t seed = 1; seed <= SEEDS; seed++) {
            start_site(machines, seed);
            for (unsigned i = machines - 1; i < network.count; i++) {
                network_crash(&network, i);
            }
            const uint64_t took_us = time_until_failed(machines - 1);
            assert_true(took_us >= SELKIE_S(5)); /* failed-after */
            total_us += took_us;
            network_free(&network);
        }
        assert_in_range(total_us / SEEDS, 0, SELKIE_S(11));
    }
}

/* Rules: P45.9 */
NETWORK_TEST(an_agent_outlives_its_programs) {
    start_site(3, 1);
    for (unsigned i = 3; i < network.count; i++) {
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(90));
    for (unsigned agent = 0; agent < 3; agent++) {
        assert_int_equal(network.members[agent].changes[SELKIE_NODE_FAILED], PROGRAMS);
        assert_int_equal(network_status(&network, (agent + 1) % 3, agent), SELKIE_MEMBER_ALIVE);
    }
}

/* Rules: P45.9 */
NETWORK_TEST(a_crowded_machine_may_pause_for_as_long_as_failed_after) {
    for (unsigned machines = 2; machines <= 3; machines++) {
        start_site(machines, 1);
        for (unsigned i = machines - 1; i < network.count; i++) {
            network.members[i].paused_until = network.now + SELKIE_S(5);
        }
        network_run(&network, SELKIE_S(40));
        assert_that_nobody_has_failed();
        network_free(&network);
    }
}

/* Rules: P45.9 */
NETWORK_TEST(nobody_on_a_crowded_machine_fails_if_a_fifth_of_all_packets_is_lost) {
    for (unsigned machines = 2; machines <= 3; machines++) {
        start_site(machines, 1);
        network.loss_percent = 20;
        network_run(&network, SELKIE_S(300));
        assert_that_nobody_has_failed();
        network_free(&network);
    }
}
