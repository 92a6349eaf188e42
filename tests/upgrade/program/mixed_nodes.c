/* Nodes of the previous and the current version in one encrypted cluster (versions.h).
 *
 * Members with an odd number start with the previous version. Then each member changes its version, one after the
 * other. After each change all events, answers and messages must arrive, and no member may fail. Datagrams of the
 * previous version are recorded, and replaying them after the upgrade must have no effect. */
#include "versions.h"

#include <stdio.h>

enum { MEMBERS = 8, KEYS = 16, LARGE = 10000 };

static unsigned char keys[2][SELKIE_KEY_SIZE] = {{1}, {2}};
static const char large[LARGE];
static unsigned events, answers, silences, for_all, for_owners;
static uint32_t last_number[MEMBERS][MEMBERS]; /* by receiver and sender */

/* ---- What must hold ---- */

static void answer(struct member *member, const struct selkie_node_incoming_query *query) {
    must(selkie_node_answer(member->node, query->query, large, sizeof large) == 0, "an answer was refused");
}

static void count_reply(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER && reply->answer_size == LARGE;
    silences += reply->kind == SELKIE_REPLY_SILENT;
}

static void count_message(struct member *member, const struct selkie_node_message *message) {
    uint32_t *last = &last_number[member - network.members][message->sender.ip[15] - 1];
    must(message->number > *last, "a message came twice, or out of order");
    *last = message->number;
    if (message->is_for_all) {
        for_all += message->payload_size == LARGE;
        return;
    }
    struct selkie_inet owner;
    must(selkie_node_owners(member->node, message->payload, message->payload_size, NULL, &owner, 1) == 1 &&
             selkie_inet_same_address(&owner, &member->address),
         "sender and receiver disagree on the owner of a key");
    for_owners++;
}

static void send_messages(selkie_node *node) {
    static struct selkie_node_message message = {.struct_size = sizeof message};
    static unsigned key;
    message.payload = large;
    message.payload_size = sizeof large;
    message.number++;
    must(selkie_node_send_to_all(node, &message) == 0, "a message to all was refused");
    message.payload = &key;
    message.payload_size = sizeof key;
    for (key = 0; key < KEYS; key++) {
        message.number++;
        must(selkie_node_send_to_owner(node, &key, sizeof key, NULL, &message) == 0, "a message was refused");
    }
}

/* With loss, so that each version has to understand the other's acks and retransmissions. */
static void must_get_messages(void) {
    for_all = for_owners = 0;
    network.loss_percent = 5;
    for (unsigned i = 0; i < MEMBERS; i++) {
        send_messages(network.members[i].node);
    }
    network_run(&network, SELKIE_S(1));
    network.loss_percent = 0;
    network_run(&network, SELKIE_S(3));
    must(for_all == MEMBERS * (MEMBERS - 1) && for_owners == MEMBERS * KEYS, "a message is missing");
}

/* Markers of one version reach the other, and so do their results. */
static void must_measure_propagation(void) {
    network_run(&network, SELKIE_S(30));
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct selkie_node_propagation histogram;
        selkie_node_get_propagation(network.members[i].node, &histogram);
        must(histogram.latest_count > 0, "a member knows no propagation latency");
    }
}

/* All members are there, and get an event and a query of each version. */
static void must_work(void) {
    must(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5), "the members do not agree");
    network_run(&network, SELKIE_S(3)); /* a new member takes events that it finds for old */
    for (unsigned i = 0; i < MEMBERS; i++) {
        must(network.members[i].changes[SELKIE_NODE_FAILED] == 0, "a member failed");
        network.members[i].events = 0;
    }
    for (events = 0; events < 2; events++) {
        const struct selkie_node_query query = {.struct_size = sizeof query, .name = "ready"};
        uint64_t number;
        answers = silences = 0;
        must(selkie_node_send_event(network.members[events].node, "deploy", "now", 3) == 0, "an event was refused");
        must(selkie_node_send_query(network.members[events].node, &query, &number) == 0, "a query was refused");
        network_run(&network, SELKIE_S(6));
        must(answers == MEMBERS && silences == 0, "an answer is missing");
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        must(network.members[i].events == events, "an event is missing, or came twice");
    }
    must_get_messages();
}

/* ---- What happens ---- */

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
    (void)where;
    if (versions_of(datagram->from.ip[15] - 1u) == PREVIOUS && recorded < RECORDED) {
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

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.options.keys = keys[0];
    network.options.key_count = 2;
    network.options.trusted_network = false;
    network.options.propagation_every_us = SELKIE_S(5);
    network.on_question = answer;
    network.on_reply = count_reply;
    network.on_message = count_message;
    network.on_datagram = keep;
    for (unsigned i = 0; i < MEMBERS; i++) {
        versions_start(i, i % 2 == 1 ? PREVIOUS : CURRENT);
    }
    must_work();
    must_measure_propagation();
    versions_stop(3);
    network_run(&network, SELKIE_S(600)); /* it was off for a while */
    versions_start(3, PREVIOUS);
    must_work();
    for (unsigned i = 0; i < MEMBERS; i++) {
        versions_stop(i);
        versions_start(i, i % 2 == 0 ? PREVIOUS : CURRENT);
        must_work();
    }
    change_key();
    for (unsigned i = 0; i < MEMBERS; i += 2) {
        versions_stop(i);
        versions_start(i, CURRENT);
    }
    must_work();
    replay();
    network_free(&network);
    return 0;
}
