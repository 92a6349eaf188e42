/* 10,000 messages between 20 members, on a bad network and while members crash, pause and restart: all of them arrive,
 * once and in order at each receiver. The program sends again what is lost because a process has ended.
 *
 * long_storm [--seed N] [--loss PERCENT] */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/messages/outbox.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS = 20, MESSAGES = 10000, SIZE = 10000, CRASHES = 5, PAUSES = 6, RESTARTS = 7 };

static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};

static struct tracked {
    uint32_t from, to;  /* to MEMBERS: the owner of a key */
    uint32_t order;     /* in which they were sent */
    uint32_t receivers; /* one bit per process that received it */
    bool has_come, is_lost;
} messages[MESSAGES];
static uint32_t orders, latest[MEMBERS][MEMBERS]; /* the last direct message, by sender and receiver */
static unsigned losses, repeats, loss_percent = 5;
static uint64_t seed = 1;

static unsigned number_of(const struct selkie_inet *address) {
    return address->ip[15] - 1u;
}

static void fill(unsigned char *payload, uint32_t number) {
    for (unsigned i = 0; i < SIZE; i++) {
        payload[i] = (unsigned char)(number * 31 + i * 7 + i / 256);
    }
}

static void receive(struct member *member, const struct selkie_node_message *message) {
    unsigned char expected[SIZE];
    unsigned from = number_of(&message->sender), to = (unsigned)(member - network.members);
    struct tracked *tracked = &messages[message->number];
    fill(expected, message->number);
    assert_int_equal(message->payload_size, SIZE);
    assert_memory_equal(message->payload, expected, SIZE);
    assert_int_equal(tracked->from, from);
    assert_int_equal(tracked->receivers >> to & 1, 0);
    repeats += tracked->has_come;
    tracked->receivers |= 1u << to;
    tracked->has_come = true;
    if (tracked->to < MEMBERS) {
        assert_int_equal(tracked->to, to);
        assert_true(latest[from][to] < tracked->order);
        latest[from][to] = tracked->order;
    }
}

static void lose(struct member *member, const struct selkie_inet *receiver, int why,
                 const struct selkie_node_message *message) {
    assert_int_equal(messages[message->number].from, member - network.members);
    assert_int_equal(messages[message->number].to, number_of(receiver));
    assert_int_equal(why, SELKIE_NODE_E_MEMBER_DOWN);
    messages[message->number].is_lost = true;
    losses++;
}

/* Half of them are for the owner of a key. Returns false if the sender has to wait. */
static bool send_one(uint32_t number) {
    unsigned char payload[SIZE];
    struct tracked *tracked = &messages[number];
    selkie_node *node = network.members[tracked->from].node;
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .number = number, .payload = payload, .payload_size = SIZE};
    fill(payload, number);
    tracked->order = ++orders;
    tracked->is_lost = false;
    int error = tracked->to < MEMBERS ? selkie_node_send(node, &network.members[tracked->to].address, &message)
                                      : selkie_node_send_to_owner(node, &number, sizeof number, NULL, &message);
    if (error == SELKIE_NODE_E_UNKNOWN_MEMBER) {
        tracked->is_lost = true;
    } else if (error != 0) {
        assert_int_equal(error, SELKIE_NODE_E_BUSY);
    }
    return error != SELKIE_NODE_E_BUSY;
}

static void restart(unsigned member) {
    for (uint32_t i = 0; i < MESSAGES; i++) {
        messages[i].receivers &= ~(1u << member); /* the new process does not have them */
    }
    network_start(&network, member, "10.0.0.1");
}

static void disturb(uint32_t number) {
    if (number == 2000) {
        network_crash(&network, CRASHES);
    } else if (number == 4000) {
        network.members[PAUSES].paused_until = network.now + SELKIE_S(3);
    } else if (number == 6000) {
        network_crash(&network, RESTARTS);
        restart(RESTARTS);
    }
}

static bool is_done(void) {
    for (uint32_t i = 0; i < MESSAGES; i++) {
        if (messages[i].is_lost) {
            return false;
        }
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        const selkie_node *node = network.members[i].node;
        if (node == NULL) {
            continue;
        }
        LIST_EACH (outbox, &node->messages.outboxes, struct outbox, link) {
            if (outbox->queue.count > 0) {
                return false;
            }
        }
    }
    return true;
}

NETWORK_TEST(all_messages_arrive_once_and_in_order) {
    network_init(&network, MEMBERS, seed);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_message = receive;
    network.on_lost = lose;
    network_start_all(&network, "10.0.0.1,10.0.0.2");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(5));
    network.loss_percent = loss_percent;
    uint64_t begin = network.now;
    for (uint32_t i = 0; i < MESSAGES; i++) {
        uint32_t from = i * 7 % MEMBERS, to = (from + 1 + i / MEMBERS % (MEMBERS - 1)) % MEMBERS;
        disturb(i);
        from = from == CRASHES || from == RESTARTS ? 0 : from; /* unsent messages are lost with their process */
        messages[i] = (struct tracked){.from = from, .to = i % 2 == 1 ? MEMBERS : to == from ? 1 : to};
        while (!send_one(i)) {
            network_run(&network, SELKIE_MS(1));
        }
        network_run(&network, i % 4 == 0 ? SELKIE_MS(1) : 0);
    }
    uint64_t sent_at = network.now;
    network_run(&network, SELKIE_S(10));
    restart(CRASHES);
    while (!is_done()) {
        for (uint32_t i = 0; i < MESSAGES; i++) {
            assert_true(!messages[i].is_lost || send_one(i));
        }
        network_run(&network, SELKIE_MS(10));
        assert_true(network.now - sent_at < SELKIE_S(30));
    }
    for (uint32_t i = 0; i < MESSAGES; i++) {
        assert_true(messages[i].has_come);
    }
    printf("seed %llu, %u %% loss: sent in %.2f s, %u sent again by the program, %u that the next owner got, too\n",
           (unsigned long long)seed, loss_percent, (double)(sent_at - begin) / 1e6, losses, repeats);
}

int main(int argc, char **argv) {
    for (int i = 1; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], "--seed") == 0) {
            seed = strtoull(argv[i + 1], NULL, 10);
        } else if (strcmp(argv[i], "--loss") == 0) {
            loss_percent = (unsigned)strtoul(argv[i + 1], NULL, 10);
        }
    }
    return tests_run(NULL, NULL);
}
