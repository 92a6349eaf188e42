/* Nodes of two versions of the library in one encrypted cluster, on the network of tests/common/network.h:
 *
 *     mixed_nodes OLD.so [SEED]
 *
 * Members with an odd number begin with the old version, and are upgraded and set back one after the other. Each time
 * all members, events and answers have to be there, and nobody may fail. Datagrams that old members sent are recorded,
 * and have no effect on the new version after the upgrade. */
#include "common/network.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Calls go to the version that a node has: the linker puts these functions in the place of selkie_node_... ---- */

#define CALLS(X)                                                                                                       \
    X(int, join, (selkie_node * node, const char *seeds), (node, seeds))                                               \
    X(void, receive, (selkie_node * node, const struct selkie_inet *from, const void *bytes, size_t size),             \
      (node, from, bytes, size))                                                                                       \
    X(void, wake, (selkie_node * node), (node))                                                                        \
    X(void, free, (selkie_node * node), (node))                                                                        \
    X(int, leave, (selkie_node * node, uint64_t timeout_us), (node, timeout_us))                                       \
    X(void, found, (selkie_node * node, uint32_t lookup, const struct selkie_inet *addresses, size_t count),           \
      (node, lookup, addresses, count))                                                                                \
    X(bool, find_,                                                                                                     \
      (const selkie_node *node, const struct selkie_inet *address, struct selkie_node_member *member, size_t size),    \
      (node, address, member, size))                                                                                   \
    X(int, add_key, (selkie_node * node, const unsigned char *key), (node, key))                                       \
    X(int, use_key, (selkie_node * node, const unsigned char *key), (node, key))                                       \
    X(int, send_event, (selkie_node * node, const char *name, const void *payload, size_t size),                       \
      (node, name, payload, size))                                                                                     \
    X(int, send_query, (selkie_node * node, const struct selkie_node_query *query, uint64_t *number),                  \
      (node, query, number))                                                                                           \
    X(int, answer, (selkie_node * node, uint64_t query, const void *bytes, size_t size), (node, query, bytes, size))

struct version {
    int (*new)(selkie_node **node, const struct selkie_node_options *options);
#define X(type, name, parameters, arguments) type(*name) parameters;
    CALLS(X)
#undef X
};

enum { MEMBERS = 8 };

int __real_selkie_node_new(selkie_node **node, const struct selkie_node_options *options);
#define X(type, name, parameters, arguments) type __real_selkie_node_##name parameters;
CALLS(X)
#undef X

static struct version old, new = {__real_selkie_node_new,
#define X(type, name, parameters, arguments) __real_selkie_node_##name,
                                  CALLS(X)
#undef X
};
static bool is_old[MEMBERS]; /* the version that a member starts with */
static const selkie_node *old_nodes[MEMBERS];

static const struct version *version_of(const selkie_node *node) {
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (old_nodes[i] == node) {
            return &old;
        }
    }
    return &new;
}

int __wrap_selkie_node_new(selkie_node **node, const struct selkie_node_options *options);

int __wrap_selkie_node_new(selkie_node **node, const struct selkie_node_options *options) {
    unsigned member = options->address.ip[15] - 1u;
    int error = (is_old[member] ? old : new).new(node, options);
    for (unsigned i = 0; i < MEMBERS && error == 0; i++) { /* memory is used again */
        if (i == member || old_nodes[i] == *node) {
            old_nodes[i] = i == member && is_old[member] ? *node : NULL;
        }
    }
    return error;
}

#define X(type, name, parameters, arguments)                                                                           \
    type __wrap_selkie_node_##name parameters;                                                                         \
    type __wrap_selkie_node_##name parameters {                                                                        \
        return version_of(node)->name arguments;                                                                       \
    }
CALLS(X)
#undef X

/* ---- What must hold ---- */

static struct network network;
static unsigned char keys[2][SELKIE_KEY_SIZE] = {{1}, {2}};
static unsigned events, answers, silences, messages;
static uint64_t seed = 1;

static void must(bool holds, const char *what) {
    if (holds) {
        return;
    }
    printf("seed %u, after %u s: %s\n", (unsigned)seed, (unsigned)(network.now / 1000000 - 1000), what);
    exit(1);
}

static void answer(struct member *member, const struct selkie_node_question *question) {
    must(selkie_node_answer(member->node, question->query, "yes", 3) == 0, "an answer was refused");
}

static void count_reply(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER;
    silences += reply->kind == SELKIE_REPLY_SILENT;
}

static void count_message(struct member *member, const struct selkie_node_message *message) {
    must(version_of(member->node) == &new && message->payload_size == 10000, "a message came to the old version");
    messages++;
}

/* Only the new version takes messages, and gets all. */
static void must_get_messages(void) {
    static const char payload[10000];
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = payload, .payload_size = sizeof payload};
    unsigned takers = 0;
    messages = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        selkie_node *node = network.members[i].node;
        if (node != NULL && version_of(node) == &new) {
            takers++;
            must(selkie_node_send_to_all(node, &message) == 0, "a message was refused");
        }
    }
    network_run(&network, SELKIE_S(2));
    must(messages == takers * (takers - 1), "a message is missing, or came twice");
}

/* All members are there, and hear an event and a query of each version. */
static void must_work(void) {
    must(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5), "the members do not agree");
    network_run(&network, SELKIE_S(3)); /* a new member takes events that it finds for old */
    unsigned running = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        must(network.members[i].changes[SELKIE_NODE_FAILED] == 0, "a member failed");
        network.members[i].events = 0;
        running += network.members[i].node != NULL;
    }
    for (events = 0; events < 2; events++) {
        const struct selkie_node_query query = {.struct_size = sizeof query, .name = "ready"};
        uint64_t number;
        answers = silences = 0;
        must(selkie_node_send_event(network.members[events].node, "deploy", "now", 3) == 0, "an event was refused");
        must(selkie_node_send_query(network.members[events].node, &query, &number) == 0, "a query was refused");
        network_run(&network, SELKIE_S(6));
        must(answers == running && silences == 0, "an answer is missing");
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        must(network.members[i].node == NULL || network.members[i].events == events,
             "an event is missing, or came twice");
    }
    must_get_messages();
}

/* ---- What happens ---- */

static void stop(unsigned member) {
    must(selkie_node_leave(network.members[member].node, SELKIE_S(5)) == 0, "a member cannot leave");
    network_run(&network, SELKIE_S(1));
    network_crash(&network, member);
}

static void start(unsigned member, bool with_old) {
    is_old[member] = with_old;
    network.options.propagation_every_us = with_old ? 0 : SELKIE_S(5);
    network_start(&network, member, "10.0.0.1,10.0.0.2");
}

static void change_key(void) {
    for (unsigned i = 0; i < MEMBERS; i++, network_run(&network, SELKIE_MS(200))) {
        must(selkie_node_add_key(network.members[i].node, keys[1]) == 0, "a key was not added");
    }
    for (unsigned i = 0; i < MEMBERS; i++, network_run(&network, SELKIE_MS(200))) {
        must(selkie_node_use_key(network.members[i].node, keys[1]) == 0, "a key is not used");
    }
    must_work();
}

enum { RECORDED = 20000 };

static struct datagram record[RECORDED];
static unsigned recorded;

static bool keep(struct network *where, struct datagram *datagram) {
    const struct member *sender = &where->members[datagram->from.ip[15] - 1];
    if (version_of(sender->node) == &old && recorded < RECORDED) {
        record[recorded++] = *datagram;
    }
    return true;
}

static uint64_t sent_by_all(void) {
    uint64_t sent = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        sent += network.members[i].sent_bytes;
    }
    return sent;
}

static uint64_t packets_taken(void) {
    struct selkie_stats stats;
    uint64_t sum = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        selkie_get_stats(selkie_node_engine(network.members[i].node), &stats);
        sum += stats.ping_received + stats.ack_received + stats.gossip_received + stats.feed_received;
    }
    return sum;
}

enum { GREETING = 68 }; /* an encrypted greeting without a payload */

static bool expect_greeting(struct network *where, struct datagram *datagram) {
    (void)where;
    must(datagram->size <= GREETING, "a recorded datagram got another answer than a greeting");
    return false;
}

/* All members have the new version now. They answer a recorded datagram with a challenge at most, and ignore it. */
static void replay(void) {
    uint64_t in = 0, before = sent_by_all(), taken = packets_taken();
    network.on_datagram = expect_greeting;
    for (unsigned i = 0; i < recorded; i++) {
        for (unsigned member = 0; member < MEMBERS; member++) {
            in += record[i].size;
            selkie_node_receive(network.members[member].node, &record[i].from, record[i].bytes, record[i].size);
        }
    }
    network.on_datagram = NULL;
    uint64_t out = sent_by_all() - before;
    printf("%u recorded datagrams, sent to all members: %u kB in, %u kB out\n", recorded, (unsigned)(in / 1000),
           (unsigned)(out / 1000));
    must(packets_taken() == taken, "a recorded packet counted");
    must(out <= in, "recorded datagrams draw more bytes than they have");
    must_work();
}

static void live(void) {
    network_begin(&network, MEMBERS, seed);
    network.options.keys = keys[0];
    network.options.key_count = 2;
    network.options.trusted_network = false;
    network.on_question = answer;
    network.on_reply = count_reply;
    network.on_message = count_message;
    network.on_datagram = keep;
    for (unsigned i = 0; i < MEMBERS; i++) {
        start(i, i % 2 == 1);
    }
    must_work();
    stop(3);
    network_run(&network, SELKIE_S(600)); /* it was off for a while */
    start(3, true);
    must_work();
    for (unsigned i = 0; i < MEMBERS; i++) {
        stop(i);
        start(i, i % 2 == 0);
        must_work();
    }
    change_key();
    for (unsigned i = 0; i < MEMBERS; i += 2) {
        stop(i);
        start(i, false);
    }
    must_work();
    replay();
    network_end(&network);
}

static void *function(void *library, const char *name) {
    void *found = dlsym(library, name);
    must(found != NULL, name);
    return found;
}

int main(int argc, char **argv) {
    void *library = argc > 1 ? dlopen(argv[1], RTLD_NOW | RTLD_LOCAL) : NULL;
    must(library != NULL, "expected a library that can be loaded");
    *(void **)&old.new = function(library, "selkie_node_new");
#define X(type, name, parameters, arguments) *(void **)&old.name = function(library, "selkie_node_" #name);
    CALLS(X)
#undef X
    seed = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    live();
    return 0;
}
