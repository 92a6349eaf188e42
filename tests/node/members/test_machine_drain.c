/* A program publishes the maintenance of the agent at its IP address. No host here has a `changed` callback. */
#include "node/census/site.h"

#include <string.h>

#include "common/memory.h"
#include "common/node_calls.h"
#include "common/test.h"
#include "node/core/state.h"
#include "selkie/private/agent.h"

/* The last two have the IP address of AGENT. */
enum { READER, AGENT, REMOTE_PROGRAM, PROGRAM, SECOND_AGENT, MEMBERS };

static unsigned owner_changes;

static void count_owner_change(void *ctx) {
    if (ctx == &network.members[PROGRAM]) {
        owner_changes++;
    }
}

static void watch_owners(struct member *member, struct selkie_host *host) {
    (void)member;
    host->owners_changed = count_owner_change;
}

static void settle(void) {
    network_run(&network, SELKIE_S(2));
}

static void offer(unsigned member) {
    assert_int_equal(offer_service(node_of(member), "web", 8000, true), 0);
}

static void start_site(void) {
    site_init(MEMBERS, 1);
    network.is_deaf = true;
    network.on_host = watch_owners;
    site.is_program[REMOTE_PROGRAM] = site.is_program[PROGRAM] = true;
    for (unsigned i = PROGRAM; i < MEMBERS; i++) {
        network.members[i].address = network.members[AGENT].address;
        selkie_inet_set_port(&network.members[i].address, (uint16_t)(7000 + i));
    }
    site_start_first(SECOND_AGENT);
    offer(REMOTE_PROGRAM);
    offer(PROGRAM);
    settle();
}

static void set_maintenance(unsigned member, const char *reason) {
    assert_int_equal(selkie_node_set_maintenance(node_of(member), reason), 0);
    settle();
}

static void stop(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    settle();
    network_crash(&network, member);
}

static const char *reason_seen_by(unsigned observer, unsigned member) {
    struct selkie_node_member found;
    assert_true(selkie_node_find(node_of(observer), &network.members[member].address, &found));
    const char *reason = selkie_node_maintenance(&found);
    return reason != nullptr ? reason : "none";
}

static const char *reason_of(unsigned member) {
    return reason_seen_by(READER, member);
}

static size_t count_owners(unsigned observer) {
    struct selkie_inet owners[MEMBERS];
    return selkie_node_owners(node_of(observer), "key", 3, "service=web", owners, MEMBERS);
}

/* Rules: P45.10 */
NETWORK_TEST(a_program_follows_the_maintenance_of_its_agent_and_gives_up_its_keys) {
    start_site();
    assert_int_equal(count_owners(PROGRAM), 2);
    owner_changes = 0;
    set_maintenance(AGENT, "kernel");
    assert_string_equal(reason_of(PROGRAM), "set by the agent of its machine");
    assert_string_equal(reason_of(REMOTE_PROGRAM), "none");
    assert_int_equal(count_owners(READER), 1);
    assert_int_equal(count_owners(PROGRAM), 1);
    assert_true(owner_changes > 0); /* so that it hands its state over */
    set_maintenance(AGENT, nullptr);
    assert_string_equal(reason_of(PROGRAM), "none");
    assert_int_equal(count_owners(READER), 2);
}

/* Rules: P45.10 */
NETWORK_TEST(only_a_program_with_instances_publishes_it_and_from_the_first_moment) {
    start_site();
    set_maintenance(AGENT, "");
    assert_int_equal(selkie_node_remove_instance(node_of(PROGRAM), "web", nullptr), 0);
    assert_string_equal(reason_seen_by(PROGRAM, PROGRAM), "none");
    const uint64_t revision = node_of(PROGRAM)->tags.revision;
    offer(PROGRAM);
    assert_string_equal(reason_seen_by(PROGRAM, PROGRAM), SELKIE_MACHINE_MAINTENANCE);
    assert_int_equal(node_of(PROGRAM)->tags.revision, revision + 1); /* no version had a passing instance */
}

/* Rules: P45.10 */
NETWORK_TEST(the_own_maintenance_of_a_program_is_never_touched) {
    start_site();
    set_maintenance(PROGRAM, "migration");
    set_maintenance(AGENT, "kernel");
    assert_string_equal(reason_of(PROGRAM), "migration");
    set_maintenance(AGENT, nullptr);
    assert_string_equal(reason_of(PROGRAM), "migration");
}

/* Rules: P45.10 */
NETWORK_TEST(a_program_cannot_end_the_maintenance_of_its_machine) {
    start_site();
    set_maintenance(AGENT, "kernel");
    set_maintenance(PROGRAM, "migration");
    assert_string_equal(reason_of(PROGRAM), "migration");
    stop(AGENT);
    set_maintenance(PROGRAM, nullptr);
    assert_string_equal(reason_of(PROGRAM), SELKIE_MACHINE_MAINTENANCE);
}

/* Rules: P45.10 */
NETWORK_TEST(the_maintenance_lasts_while_the_agent_is_gone_or_restarts) {
    start_site();
    set_maintenance(AGENT, "");
    const uint64_t revision = node_of(PROGRAM)->tags.revision;
    stop(AGENT);
    network_run(&network, SELKIE_S(60));
    site_start(AGENT); /* its snapshot has the maintenance */
    settle();
    network_crash(&network, AGENT);
    site_start(AGENT);
    settle();
    assert_int_equal(node_of(PROGRAM)->tags.revision, revision);
    assert_string_equal(reason_of(PROGRAM), SELKIE_MACHINE_MAINTENANCE);

    network_crash(&network, AGENT);
    network.members[AGENT].snapshot_size = 0;
    site_start(AGENT);
    settle();
    assert_string_equal(reason_of(PROGRAM), "none");
}

/* Rules: P45.10, P33.12 */
NETWORK_TEST(a_restarted_program_learns_the_maintenance_from_its_agent_and_not_from_its_snapshot) {
    start_site();
    set_maintenance(AGENT, "");
    stop(PROGRAM);
    site_start(PROGRAM);
    offer(PROGRAM);
    settle();
    assert_string_equal(reason_of(PROGRAM), SELKIE_MACHINE_MAINTENANCE);

    stop(AGENT);
    stop(PROGRAM);
    site_start(PROGRAM);
    offer(PROGRAM);
    settle();
    assert_string_equal(reason_of(PROGRAM), "none");
}

/* Rules: P45.10 */
NETWORK_TEST(beside_two_agents_no_maintenance_begins_and_either_agent_ends_it) {
    start_site();
    set_maintenance(AGENT, "");
    site_start(SECOND_AGENT);
    offer(SECOND_AGENT);
    settle();
    assert_string_equal(reason_of(PROGRAM), "none");
    assert_string_equal(reason_of(SECOND_AGENT), "none"); /* an agent follows nobody */
    set_maintenance(SECOND_AGENT, "");
    assert_string_equal(reason_of(PROGRAM), "none");
    stop(SECOND_AGENT);
    assert_string_equal(reason_of(PROGRAM), SELKIE_MACHINE_MAINTENANCE);
}

/* Rules: P45.10 */
NETWORK_TEST(a_program_that_moves_follows_the_agent_at_its_new_address) {
    start_site();
    set_maintenance(AGENT, "");
    struct member *program = &network.members[PROGRAM];
    memcpy(program->address.ip, network.members[READER].address.ip, sizeof program->address.ip);
    assert_int_equal(selkie_node_move(program->node, &program->address), 0);
    settle();
    assert_string_equal(reason_seen_by(PROGRAM, PROGRAM), "none");
}

/* Rules: P45.10 */
NETWORK_TEST(a_program_without_space_for_the_reason_can_still_change_its_instances) {
    start_site();
    char value[SELKIE_DATA_MAX] = "";
    memset(value, 'x', SELKIE_DATA_MAX - node_of(PROGRAM)->tags.size - 20); /* leaves less than the reason needs */
    assert_int_equal(selkie_node_set_tag(node_of(PROGRAM), "a", value), 0);
    set_maintenance(AGENT, "");
    assert_string_equal(reason_of(PROGRAM), "none");
    assert_int_equal(offer_service(node_of(PROGRAM), "db", 5432, true), 0);
}

/* Rules: P45.10 */
NETWORK_TEST(a_program_tries_again_after_a_lack_of_memory) {
    static struct memory memory;
    const struct selkie_allocator allocator = memory_allocator(&memory);
    start_site();
    network_crash(&network, PROGRAM);
    network.options.allocator = &allocator;
    site_start(PROGRAM);
    offer(PROGRAM);
    settle();
    for (uint32_t granted = 0; granted < 6; granted++) {
        memory.fail_at = memory.asked + granted + 1;
        memory.from_there = true;
        set_maintenance(AGENT, "");
        memory.fail_at = 0;
        network_run(&network, SELKIE_S(15)); /* it may have to fetch the agent's data again */
        assert_string_equal(reason_of(PROGRAM), SELKIE_MACHINE_MAINTENANCE);
        set_maintenance(AGENT, nullptr);
    }
}
