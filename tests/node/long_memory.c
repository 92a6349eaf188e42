/* Each allocation of a node fails in turn, while its program uses the whole API. A call either succeeds or returns
 * NO_MEMORY, and then succeeds when it is retried. Nothing is lost for good. */
#include "common/memory.h"
#include "node/fixture.h"

#include "node/core/state.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS = 3, TESTED = 2, GONE = 3 /* it fails */ };

static struct memory memory;
static const unsigned char keys[2][SELKIE_KEY_SIZE] = {{1}, {2}};

/* The events that members have received, by the first letter of their names, and the query. */
static unsigned heard[MEMBERS]['z' + 1], answers, silent, ends;
static unsigned messages[MEMBERS]; /* that came */

static void hear(struct member *member, const struct selkie_node_event *event) {
    heard[member - network.members][(unsigned char)event->name[0]]++;
}

static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    assert_int_equal(selkie_node_answer(member->node, question->query, "yes", 3), 0);
}

static void see_reply(struct member *member, const struct selkie_node_reply *reply) {
    assert_ptr_equal(member, &network.members[TESTED]);
    answers += reply->kind == SELKIE_REPLY_ANSWER;
    silent += reply->kind == SELKIE_REPLY_SILENT;
    ends += reply->kind == SELKIE_REPLY_END;
}

static void receive(struct member *member, const struct selkie_node_message *message) {
    assert_int_equal(message->payload_size, 3000);
    messages[member - network.members]++;
}

/* ---- What the program does ---- */

static selkie_node *tested(void) {
    return network.members[TESTED].node;
}

static int set_role(void) {
    return selkie_node_set_tag(tested(), "role", "web");
}

static int set_zone(void) {
    return selkie_node_set_tag(tested(), "zone", "a long name, for which there may be no memory");
}

static int remove_role(void) {
    return selkie_node_set_tag(tested(), "role", NULL);
}

static int add_key(void) {
    return selkie_node_add_key(tested(), keys[1]);
}

static int use_key(void) {
    for (unsigned i = 0; i < TESTED; i++) {
        assert_int_equal(selkie_node_use_key(network.members[i].node, keys[1]), 0);
    }
    return selkie_node_use_key(tested(), keys[1]);
}

static int remove_key(void) {
    return selkie_node_remove_key(tested(), keys[0]);
}

static int send_event(void) {
    return selkie_node_send_event(tested(), "own", "payload", 7);
}

static int hear_event(void) {
    return selkie_node_send_event(network.members[0].node, "foreign", "payload", 7);
}

static int send_query(void) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "query"};
    uint64_t number;
    return selkie_node_send_query(tested(), &query, &number);
}

static int send_message(unsigned from, unsigned to) {
    static const char payload[3000];
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .name = "message", .payload = payload, .payload_size = sizeof payload};
    return selkie_node_send(network.members[from].node, &network.members[to].address, &message);
}

static int send_own_message(void) {
    return send_message(TESTED, 0);
}

static int receive_message(void) {
    return send_message(0, TESTED);
}

static int join_another(void) {
    return selkie_node_join(tested(), "10.0.0.2,seed.example");
}

static int take_for_left(void) {
    return selkie_node_force_leave(tested(), &network.members[GONE].address);
}

static int move(void) {
    struct selkie_inet address = network_address("10.0.0.9:7946");
    int error = selkie_node_move(tested(), &address);
    if (error == 0) {
        network.members[TESTED].address = address;
    }
    return error;
}

/* Lets allocations succeed again. */
static void end_shortage(void) {
    if (memory.denied > 0) {
        memory.fail_at = 0;
    }
}

/* Each step is retried while it returns NO_MEMORY. Time passes after it. */
static int (*const steps[])(void) = {
    set_role,         set_zone,        add_key,    use_key,    remove_role,   send_event, hear_event,
    send_own_message, receive_message, send_query, remove_key, take_for_left, move,       join_another};

static void take_step(int (*step)(void)) {
    const struct tags tags = tested()->tags;
    uint64_t clock = tested()->events.clock;
    uint32_t key_count = tested()->keys.count;
    int error;
    while ((error = step()) == SELKIE_NODE_E_NO_MEMORY) {
        assert_memory_equal(&tested()->tags, &tags, sizeof tags);
        assert_int_equal(tested()->events.clock, clock);
        assert_int_equal(tested()->keys.count, key_count);
        end_shortage();
    }
    assert_int_equal(error, 0);
    network_run(&network, SELKIE_S(1));
    end_shortage();
}

/* ---- A run ---- */

static void start(const char *seeds) {
    for (int error; (error = network_try(&network, TESTED, seeds)) != 0;) {
        assert_int_equal(error, SELKIE_NODE_E_NO_MEMORY);
        assert_int_equal(memory.blocks, 0);
        end_shortage();
    }
}

/* The others have both keys from the start, and memory. */
static void begin(void) {
    static struct selkie_allocator allocator;
    network_init(&network, MEMBERS + 1, 1);
    network.on_event = hear;
    network.on_question = answer;
    network.on_reply = see_reply;
    network.on_message = receive;
    network.options.keys = keys[0];
    network.options.key_count = 2;
    network_start(&network, 0, "10.0.0.1");
    network_start(&network, 1, "10.0.0.1");
    network_start(&network, GONE, "10.0.0.1");
    network_run(&network, SELKIE_S(2));
    allocator = memory_allocator(&memory);
    network.options.allocator = &allocator;
    network.options.key_count = 1;
    start("10.0.0.1");
    network_run(&network, SELKIE_S(1));
    end_shortage();
    network_run(&network, SELKIE_S(5));
    network_crash(&network, GONE);
    network_run(&network, SELKIE_S(20));
    end_shortage();
}

static void must_be_as_told(void) {
    struct selkie_node_member seen;
    assert_true(selkie_node_find(network.members[0].node, &network.members[TESTED].address, &seen));
    assert_int_equal(seen.status, SELKIE_MEMBER_ALIVE);
    assert_null(selkie_node_tag(&seen, "role"));
    assert_string_equal(selkie_node_tag(&seen, "zone"), "a long name, for which there may be no memory");
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(heard[i]['o'], 1);
        assert_int_equal(heard[i]['f'], 1);
        assert_int_equal(messages[i], i == 1 ? 0 : 1);
    }
    assert_int_equal(network.members[TESTED].changes[SELKIE_NODE_JOINED], MEMBERS);
    assert_int_equal(network.members[TESTED].changes[SELKIE_NODE_FAILED], 1);
    assert_int_equal(network_status(&network, TESTED, GONE), SELKIE_MEMBER_LEFT);
    assert_int_equal(answers + silent, MEMBERS);
    assert_int_equal(ends, 1);
    assert_true(silent == 0 || memory.denied > 0);
}

/* The snapshot has all that it had before. */
static void must_restart_without_seeds(void) {
    network_crash(&network, TESTED);
    assert_int_equal(memory.blocks, 0);
    network.options.keys = keys[1];
    start("");
    network_run(&network, SELKIE_S(1));
    end_shortage();
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
}

static int leave(void) {
    return selkie_node_leave(tested(), SELKIE_S(5));
}

static void must_leave(void) {
    take_step(leave);
    network_run(&network, SELKIE_S(6));
    assert_true(network.members[TESTED].left && network.members[TESTED].heard);
    assert_int_equal(network_status(&network, 0, TESTED), SELKIE_MEMBER_LEFT);
}

/* `denied`: the number of the allocation that fails; 0: none. Returns the number of allocations. */
static uint32_t live(uint32_t denied, bool from_there) {
    memset(heard, 0, sizeof heard);
    answers = silent = ends = 0;
    memset(messages, 0, sizeof messages);
    memory = (struct memory){.fail_at = denied, .from_there = from_there};
    begin();
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        take_step(steps[i]);
    }
    network_run(&network, SELKIE_S(20));
    must_be_as_told();
    must_restart_without_seeds();
    must_leave();
    uint32_t asked = memory.asked;
    network_free(&network);
    assert_int_equal(memory.blocks, 0);
    return asked;
}

TEST(each_allocation_may_fail_in_the_life_of_a_node) {
    uint32_t count = live(0, false);
    assert_true(count > 100);
    for (uint32_t i = 1; i <= count; i++) {
        (void)live(i, false);
    }
    print_message("%u requests denied, one after the other\n", count);
}

TEST(a_node_recovers_when_there_is_memory_again) {
    uint32_t count = live(0, false);
    for (uint32_t i = 1; i <= count; i++) {
        (void)live(i, true);
    }
}

/* ---- Moving ---- */

/* Adds so many members that a table has to grow at one of these counts. */
static void hear_of(unsigned count) {
    static struct selkie_inet identities[400];
    static struct selkie_member members[400];
    for (unsigned i = 0; i < count; i++) {
        identities[i] = network_address("10.1.0.0:7946");
        identities[i].ip[14] = (uint8_t)(1 + i / 250);
        identities[i].ip[15] = (uint8_t)(1 + i % 250);
        members[i] = (struct selkie_member){.struct_size = sizeof *members, .identity = &identities[i]};
    }
    assert_int_equal(selkie_apply_many(tested()->engine, members, count, true), 0);
}

TEST(a_move_without_memory_keeps_the_old_address) {
    unsigned denied = 0;
    for (unsigned count = 1; count < 300; count++) {
        struct selkie_allocator allocator = memory_allocator(&memory);
        memory = (struct memory){0};
        network_init(&network, MEMBERS, count);
        network.options.allocator = &allocator;
        start("");
        hear_of(count);
        const struct selkie_inet before = *node_self(tested());
        memory.fail_at = memory.asked + 1;
        memory.from_there = true;
        int error = move();
        if (error != 0) {
            denied++;
            assert_int_equal(error, SELKIE_NODE_E_NO_MEMORY);
            assert_memory_equal(node_self(tested()), &before, sizeof before);
            assert_int_not_equal(selkie_connection(tested()->engine), SELKIE_UNDEAD);
            end_shortage();
            assert_int_equal(move(), 0);
        }
        assert_int_not_equal(selkie_connection(tested()->engine), SELKIE_UNDEAD);
        network_free(&network);
    }
    assert_in_range(denied, 1, 298);
}

/* Programs do not look at the result of selkie_node_leave: they wait for host.left. */
TEST(a_leave_without_memory_is_announced_later) {
    struct selkie_allocator allocator = memory_allocator(&memory);
    memory = (struct memory){0};
    network_init(&network, MEMBERS, 1);
    network.options.allocator = &allocator;
    start("");
    memory.fail_at = memory.asked + 1;
    memory.from_there = true;
    assert_int_equal(leave(), 0);
    network_run(&network, SELKIE_S(1));
    assert_false(network.members[TESTED].left);
    memory.fail_at = 0;
    network_run(&network, SELKIE_MS(100));
    assert_true(network.members[TESTED].left && network.members[TESTED].heard);
    network_free(&network);
}
