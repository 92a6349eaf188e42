/* Messages from one member to another: each arrives once and in order, whatever the network does. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/messages/outbox.h"
#include "node/transport/envelope.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS_MOST = 20, NUMBERS_MOST = 2000, SIZE_MOST = SELKIE_NODE_MESSAGE_MAX };

static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};

/* ---- Numbered messages, whose contents follow from their number ---- */

static unsigned sent[MEMBERS_MOST][MEMBERS_MOST], came[MEMBERS_MOST][MEMBERS_MOST]; /* by sender and receiver */
static unsigned next[MEMBERS_MOST][MEMBERS_MOST]; /* the lowest number that may arrive next */
static unsigned losses;
static enum fate { UNKNOWN, CAME, LOST } fates[MEMBERS_MOST][MEMBERS_MOST][NUMBERS_MOST];
static int last_why;
static char bytes[SIZE_MOST + 1];

static struct selkie_node_message make(unsigned number, size_t size) {
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (char)(number + i * 7 + i / 1000);
    }
    return (struct selkie_node_message){.struct_size = sizeof(struct selkie_node_message),
                                        .name = number % 2 == 0 ? "even" : NULL,
                                        .number = number,
                                        .payload = bytes,
                                        .payload_size = size};
}

static int try_send(unsigned from, unsigned to, size_t size) {
    const struct selkie_node_message message = make(sent[from][to], size);
    int error = selkie_node_send(network.members[from].node, &network.members[to].address, &message);
    sent[from][to] += error == 0;
    return error;
}

static void send_one(unsigned from, unsigned to, size_t size) {
    assert_int_equal(try_send(from, to, size), 0);
}

static void check(const struct selkie_node_message *message) {
    struct selkie_node_message expected = make(message->number, message->payload_size);
    assert_string_equal(message->name, expected.name != NULL ? expected.name : "");
    assert_memory_equal(message->payload, bytes, message->payload_size);
    assert_int_equal(((const char *)message->payload)[message->payload_size], 0);
}

static void receive(struct member *member, const struct selkie_node_message *message) {
    unsigned from = member_number(&message->sender), to = (unsigned)(member - network.members);
    check(message);
    assert_in_range(message->number, next[from][to], sent[from][to]); /* once, and in order */
    next[from][to] = message->number + 1;
    fates[from][to][message->number] = CAME;
    came[from][to]++;
}

static void lose(struct member *member, const struct selkie_inet *receiver, int why,
                 const struct selkie_node_message *message) {
    unsigned from = (unsigned)(member - network.members), to = member_number(receiver);
    check(message);
    if (fates[from][to][message->number] != CAME) {
        fates[from][to][message->number] = LOST;
    }
    losses++;
    last_why = why;
}

static void form(unsigned members, uint64_t seed) {
    memset(sent, 0, sizeof sent);
    memset(came, 0, sizeof came);
    memset(next, 0, sizeof next);
    memset(fates, 0, sizeof fates);
    losses = 0;
    network_init(&network, members, seed);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_message = receive;
    network.on_lost = lose;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(2));
}

/* Each message arrived, or was reported to its sender as lost. */
static void check_fates(void) {
    for (unsigned from = 0; from < network.count; from++) {
        for (unsigned to = 0; to < network.count; to++) {
            for (unsigned i = 0; i < sent[from][to]; i++) {
                assert_int_not_equal(fates[from][to][i], UNKNOWN);
            }
        }
    }
}

static const struct selkie_node_stats *stats(unsigned member) {
    return &network.members[member].node->stats;
}

/* Lets time pass until all messages were handled and their senders know it. */
static uint64_t run_until_handled(uint64_t within_us) {
    uint64_t begin = network.now;
    for (bool done = false; !done;) {
        assert_true(network.now - begin < within_us);
        network_run(&network, SELKIE_MS(1));
        done = true;
        for (unsigned i = 0; i < network.count; i++) {
            done = done && (network.members[i].node == NULL ||
                            stats(i)->messages_sent == stats(i)->messages_handled + stats(i)->messages_lost);
        }
    }
    return network.now - begin;
}

/* ---- One member to another ---- */

/* Rules: P34.1 */
NETWORK_TEST(messages_of_all_sizes_arrive) {
    static const size_t sizes[] = {0, 1, 1000, 1130, 1131, 1132, 3000, 65535 - 4, SIZE_MOST - 4};
    form(2, 1);
    for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        send_one(0, 1, sizes[i]);
        send_one(1, 0, sizes[i]);
    }
    assert_int_equal(try_send(0, 1, SIZE_MOST + 1), SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    run_until_handled(SELKIE_S(1));
    assert_int_equal(came[0][1], sizeof sizes / sizeof *sizes);
    assert_int_equal(came[1][0], sizeof sizes / sizeof *sizes);
    assert_int_equal(stats(0)->messages_sent, came[0][1]);
    assert_int_equal(stats(0)->messages_handled, came[0][1]);
    assert_int_equal(stats(0)->messages_received, came[1][0]);
    assert_int_equal(stats(0)->message_parts_repeated, 0);
}

/* Rules: P34.1, P34.23 */
NETWORK_TEST(messages_arrive_in_order_despite_loss) {
    for (unsigned loss = 0; loss <= 30; loss += 10) {
        form(3, loss);
        network.loss_percent = loss;
        for (unsigned i = 0; i < 300; i++) {
            send_one(0, 1, i * i % 9000);
            send_one(0, 2, i * 7);
            send_one(1, 0, i % 10);
            network_run(&network, i % 5 == 0 ? SELKIE_MS(3) : 0);
        }
        run_until_handled(SELKIE_S(20));
        assert_int_equal(came[0][1], 300);
        assert_int_equal(came[0][2], 300);
        assert_int_equal(came[1][0], 300);
        network_free(&network);
    }
}

/* ---- Members that pause, fail and return ---- */

static void pause_member(unsigned member, uint64_t duration_us) {
    network.members[member].paused_until = network.now + duration_us;
}

static void send_some(unsigned from, unsigned to, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        send_one(from, to, i * 100);
    }
}

NETWORK_TEST(a_short_pause_loses_nothing) {
    for (unsigned paused = 0; paused < 2; paused++) { /* the sender, or the receiver */
        form(5, 3);
        send_some(0, 1, 100);
        pause_member(paused, SELKIE_S(2));
        network_run(&network, SELKIE_MS(paused == 0 ? 0 : 10));
        if (paused == 1) {
            send_some(0, 1, 100);
        }
        network_run(&network, SELKIE_S(5));
        assert_int_equal(came[0][1], sent[0][1]);
        assert_int_equal(losses, 0);
        network_free(&network);
    }
}

/* The sender returns with the same identity, and its new messages are not mistaken for duplicates. */
NETWORK_TEST(a_sender_that_was_considered_failed_continues) {
    form(5, 4);
    send_some(0, 1, 50);
    pause_member(0, SELKIE_S(20));
    network_run(&network, SELKIE_S(15));
    assert_int_equal(network_status(&network, 1, 0), SELKIE_MEMBER_FAILED);
    network_run(&network, SELKIE_S(15));
    assert_int_equal(network_status(&network, 1, 0), SELKIE_MEMBER_ALIVE);
    send_some(0, 1, 50);
    run_until_handled(SELKIE_S(5));
    assert_int_equal(came[0][1], 100);
    assert_int_equal(losses, 0);
}

/* Rules: P34.10 */
NETWORK_TEST(messages_to_a_failed_member_are_lost_and_later_ones_arrive) {
    form(5, 5);
    send_some(0, 1, 50);
    run_until_handled(SELKIE_S(1));
    pause_member(1, SELKIE_S(20));
    send_some(0, 1, 50);
    network_run(&network, SELKIE_S(15));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
    assert_int_equal(losses, 50);
    assert_int_equal(last_why, SELKIE_NODE_E_MEMBER_DOWN);
    assert_int_equal(try_send(0, 1, 1), SELKIE_NODE_E_UNKNOWN_MEMBER);
    network_run(&network, SELKIE_S(15)); /* it has the messages that were in flight when it paused */
    send_some(0, 1, 50);
    run_until_handled(SELKIE_S(5));
    assert_in_range(came[0][1], 100, 150);
    assert_int_equal(next[0][1], 150);
    assert_int_equal(losses, 50);
    check_fates();
}

/* Rules: P34.3, P34.10 */
NETWORK_TEST(a_restarted_member_gets_new_messages_only) {
    for (unsigned restarted = 0; restarted < 2; restarted++) {
        form(5, 6 + restarted);
        send_some(0, 1, 200);
        send_some(1, 0, 200);
        network_run(&network, SELKIE_MS(5));
        unsigned before = came[0][1];
        assert_in_range(before, 1, 199);
        network_crash(&network, restarted);
        network_start(&network, restarted, "10.0.0.3");
        network_run(&network, SELKIE_S(5));
        assert_in_range(came[0][1], before, restarted == 1 ? before : 199); /* the messages in flight */
        assert_in_range(losses, 190 - (restarted == 1 ? came[0][1] : came[1][0]), 200);
        for (unsigned i = 0; i < 50; i++) {
            send_one(0, 1, i);
            send_one(1, 0, i);
        }
        run_until_handled(SELKIE_S(1));
        assert_int_equal(next[0][1], 250);
        assert_int_equal(next[1][0], 250);
        network_free(&network);
    }
}

/* A machine that is restored to an earlier state reuses segment numbers for other messages. */
/* Rules: P34.5, P34.6 */
NETWORK_TEST(a_channel_with_a_wrong_hash_is_reset) {
    form(2, 8);
    send_some(0, 1, 10);
    run_until_handled(SELKIE_S(1));
    LIST_FRONT(&network.members[0].node->messages.outboxes, struct outbox, link)->hash_sent++;
    send_some(0, 1, 10);
    network_run(&network, SELKIE_S(1));
    assert_int_equal(came[0][1], 10);
    assert_int_equal(losses, 10);
    send_some(0, 1, 10);
    run_until_handled(SELKIE_S(1));
    assert_int_equal(came[0][1], 20);
    check_fates();
}

/* ---- Owners of keys ---- */

static void send_to_owner(unsigned from, const char *text, unsigned expected) {
    const struct selkie_node_message message = make(sent[from][expected]++, 1000);
    assert_int_equal(selkie_node_send_to_owner(network.members[from].node, text, strlen(text), NULL, &message), 0);
}

NETWORK_TEST(a_member_can_send_to_itself) {
    form(2, 11);
    send_one(0, 0, 60000);
    assert_int_equal(came[0][0], 1);
    send_to_owner(1, "user:42", 1); /* which belongs to it */
    assert_int_equal(came[1][1], 1);
}

/* ---- Members that accept no messages ---- */

static bool drop_messages(struct network *on, struct datagram *datagram) {
    (void)on;
    if (datagram->bytes[0] == SELKIE_CLUSTER_MARK) {
        assert_not_in_range(datagram->bytes[SELKIE_CLUSTER_PREFIX], PAYLOAD_SEGMENT, PAYLOAD_SEGMENT_ACK);
    }
    return true;
}

/* Rules: P34.2 */
NETWORK_TEST(members_that_accept_no_messages_get_none) {
    network_init(&network, 3, 9);
    network.on_lost = lose;
    network.on_datagram = drop_messages;
    network_start(&network, 1, "");
    network.on_message = receive;
    network_start(&network, 0, "10.0.0.2");
    network_run(&network, SELKIE_S(2));
    assert_int_equal(try_send(0, 1, 1), SELKIE_NODE_E_NO_MESSAGES);
    const struct selkie_node_message message = make(0, 10);
    assert_int_equal(selkie_node_send_to_all(network.members[0].node, &message), 0);
    assert_int_equal(try_send(0, 2, 1), SELKIE_NODE_E_UNKNOWN_MEMBER);
    network_run(&network, SELKIE_S(2));
}

/* Rules: P34.2 */
NETWORK_TEST(a_new_member_gets_messages_once_its_data_has_arrived) {
    form(2, 14);
    network_free(&network);
    network_init(&network, 2, 14);
    network.on_message = receive;
    network.on_lost = lose;
    network.on_datagram = newcomer_is_hidden;
    network_start(&network, 0, "");
    network.options.name = "newcomer";
    network_start(&network, 1, "10.0.0.1");
    for (unsigned i = 0; i < 15; i++) { /* after 10 s its host is notified of a member without a name */
        network_run(&network, SELKIE_S(1));
        send_one(0, 1, 100);
    }
    assert_int_equal(came[0][1], 0);
    network.on_datagram = NULL;
    run_until_handled(SELKIE_S(90));
    assert_int_equal(came[0][1], 15);
    assert_int_equal(losses, 0);
}

/* ---- Members that leave ---- */

static bool leaves_in_callback;

static void receive_and_leave(struct member *member, const struct selkie_node_message *message) {
    receive(member, message);
    if (leaves_in_callback) {
        assert_int_equal(selkie_node_leave(member->node, SELKIE_S(5)), 0);
    }
}

/* Rules: P34.12 */
NETWORK_TEST(a_member_that_leaves_confirms_what_it_handled) {
    for (unsigned seed = 0; seed < 40; seed++) {
        leaves_in_callback = seed % 2 == 1;
        form(5, seed);
        network.on_message = receive_and_leave;
        send_one(0, 1, 100);
        while (came[0][1] == 0) {
            network_run(&network, 100);
        }
        if (!leaves_in_callback) {
            assert_int_equal(selkie_node_leave(network.members[1].node, SELKIE_S(5)), 0);
        }
        while (!network.members[1].left) {
            network_run(&network, 100);
        }
        network_crash(&network, 1);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(losses, 0);
        assert_int_equal(stats(0)->messages_handled, 1);
        network_free(&network);
    }
}

/* ---- Slow receivers ---- */

static uint64_t ids[NUMBERS_MOST];
static const struct selkie_node_message *kept[NUMBERS_MOST];
static unsigned waiting;

static void keep(struct member *member, const struct selkie_node_message *message) {
    receive(member, message);
    kept[waiting] = message;
    ids[waiting++] = message->id;
}

/* Rules: P34.12, P34.22 */
NETWORK_TEST(a_slow_receiver_applies_backpressure) {
    waiting = 0;
    form(4, 10);
    network_crash(&network, 1);
    network.on_message = keep;
    network.confirms_messages = true;
    network.options.max_incoming_bytes = 1 << 20;
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(2));
    for (unsigned from = 0; from < 4; from++) {
        for (int error = 0; error == 0 && from != 1;) {
            error = try_send(from, 1, 60000);
            assert_true(error == 0 || error == SELKIE_NODE_E_BUSY);
        }
    }
    assert_in_range(sent[0][1], 270, 280); /* 16 MiB */
    network_run(&network, SELKIE_S(10));
    assert_in_range(waiting, 16, 20);
    assert_true(network.members[1].node->messages.intakes[CHANNEL_MESSAGES].bytes < (1 << 20) + 70000);
    assert_int_equal(stats(0)->messages_handled, 0);
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
    assert_in_range(network.members[0].node->stats.message_parts_repeated, 0, 100);

    uint64_t begin = network.now;
    for (unsigned confirmed = 0; confirmed < sent[0][1] + sent[2][1] + sent[3][1];) {
        unsigned end = waiting;
        for (unsigned i = end; i > confirmed; i--) {       /* in any order */
            assert_int_equal(kept[i - 1]->id, ids[i - 1]); /* the struct and its payload are still there */
            assert_memory_equal(kept[i - 1]->payload, kept[i - 1]->payload, 60000);
            selkie_node_confirm(network.members[1].node, ids[i - 1]);
            selkie_node_confirm(network.members[1].node, ids[i - 1]);
        }
        confirmed = end;
        network_run(&network, SELKIE_MS(1));
        assert_true(network.now - begin < SELKIE_S(30));
    }
    run_until_handled(SELKIE_S(5));
    assert_int_equal(losses, 0);
    check_fates();
}

static void confirm_and_receive(struct member *member, const struct selkie_node_message *message) {
    selkie_node_confirm(member->node, message->id);
    receive(member, message);
}

NETWORK_TEST(a_message_that_is_confirmed_in_the_callback_stays_valid_during_it) {
    form(2, 11);
    network_crash(&network, 1);
    network.on_message = confirm_and_receive;
    network.confirms_messages = true;
    network.options.max_incoming_bytes = 1 << 20;
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(2));
    for (unsigned i = 0; i < 40; i++) {
        send_one(0, 1, 60000); /* together more than the receive buffer */
    }
    run_until_handled(SELKIE_S(5));
    assert_int_equal(came[0][1], 40);
}

/* ---- The socket's receive buffer ---- */

static unsigned for_first;

static bool count_for_first(struct network *on, struct datagram *datagram) {
    for_first += selkie_inet_same_address(&datagram->to, &on->members[0].address);
    return true;
}

/* Linux buffers 90 segments for a process that waits for the CPU. More would crowd out the engine's packets. */
/* Rules: P34.24 */
NETWORK_TEST(senders_share_the_socket_buffer_with_other_packets) {
    form(20, 13);
    for (unsigned from = 1; from < 20; from++) {
        for (unsigned i = 0; i < 50; i++) {
            send_one(from, 0, 50000);
        }
    }
    network_run(&network, SELKIE_MS(200));
    for_first = 0;
    network.on_datagram = count_for_first;
    pause_member(0, SELKIE_MS(100));
    network_run(&network, SELKIE_MS(100));
    assert_in_range(for_first, 19, 90);
    network.on_datagram = NULL;
    run_until_handled(SELKIE_S(20));
}
