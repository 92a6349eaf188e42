/* What credentials cost, against a shared key in the same run: bench_credentials [MEMBERS]
 *
 * The clusters are simulated. It exits with status 2 if a simulated figure exceeds its limit. CPU times are only printed. */
#include "bench/common.h"
#include "common/authority.h"
#include "common/network.h"

#include <stdio.h>
#include <string.h>

enum { GATED_FORM = 4, GATED_RETRY_SIZE = 59, CRASHES = 40, STREAM_ROUNDS = 15, STREAM_BATCHES = 300 };

static const unsigned char key[SELKIE_KEY_SIZE] = {7};
static struct network network;

static void init_cluster(unsigned members, uint64_t seed, bool has_credentials) {
    network_free(&network);
    network_init(&network, members, seed);
    network.options.keys = has_credentials ? NULL : key;
    network.options.key_count = !has_credentials;
}

static void start_members(void) {
    for (unsigned i = 0; i < network.count; i++) {
        char name[16];
        snprintf(name, sizeof name, "web-%u", i);
        network.options.name = name;
        network.options.credential =
            network.options.key_count == 0 ? authority_credential(0, name, "service:web,event:*,owner", 1) : NULL;
        network_start(&network, i, "10.0.0.1");
    }
    require(network_until_agreed(&network, SELKIE_S(120)) != UINT64_MAX, "the cluster does not form");
}

static uint64_t sum_of_sent_bytes(void) {
    uint64_t sum = 0;
    for (unsigned i = 0; i < network.count; i++) {
        sum += network.members[i].sent_bytes;
    }
    return sum;
}

static unsigned sum_of_changes(enum selkie_node_change change) {
    unsigned sum = 0;
    for (unsigned i = 0; i < network.count; i++) {
        sum += network.members[i].node != NULL ? network.members[i].changes[change] : 0;
    }
    return sum;
}

/* ---- A large cluster ---- */

static unsigned answers;

/* Each Hello and each Reply keeps its sender busy for 1 ms. */
static bool charge_handshake(struct network *where, struct datagram *datagram) {
    if (datagram->bytes[0] == GATED_FORM && datagram->size > GATED_RETRY_SIZE) {
        struct member *sender = &where->members[250 * datagram->from.ip[14] + datagram->from.ip[15] - 1];
        sender->paused_until = (sender->paused_until > where->now ? sender->paused_until : where->now) + SELKIE_MS(1);
    }
    return true;
}

static void answer_query(struct member *member, const struct selkie_node_incoming_query *query) {
    require(selkie_node_answer(member->node, query->query, "yes", 3) == 0, "cannot answer");
}

static void count_answer(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER;
}

/* Just after the start is the worst time: nearly every probe needs a handshake. */
static void measure_large_cluster(unsigned members, bool has_credentials) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "q", .timeout_us = SELKIE_S(10)};
    uint64_t id;
    init_cluster(members, 1, has_credentials);
    network.on_datagram = charge_handshake;
    network.on_question = answer_query;
    network.on_reply = count_answer;
    const uint64_t started_at = network.now;
    start_members();
    const double formed_s = (double)(network.now - started_at) / 1e6;
    network_run(&network, SELKIE_S(40));
    const uint64_t before = sum_of_sent_bytes();
    network_run(&network, SELKIE_S(30));
    const double rate = (double)(sum_of_sent_bytes() - before) / 30 / members;
    answers = 0;
    require(selkie_node_send_query(network.members[members - 1].node, &query, &id) == 0, "cannot send a query");
    network_run(&network, query.timeout_us);
    printf("%u members, %s: formed in %.1f s, %.0f B/s at rest, %u answers, %u suspicions\n", members,
           has_credentials ? "credentials" : "shared key", formed_s, rate, answers,
           sum_of_changes(SELKIE_NODE_SUSPECTED));
    require(rate <= 600, "a member sends more than 600 B/s at rest");
    require(answers == members, "answers are missing");
    require(sum_of_changes(SELKIE_NODE_SUSPECTED) == 0, "a member was suspected");
}

/* ---- Crashes ---- */

static double median_detection_s(bool has_credentials, unsigned loss_percent) {
    double seconds[CRASHES];
    for (unsigned i = 0; i < CRASHES; i++) {
        init_cluster(10, i + 1, has_credentials);
        start_members();
        network.loss_percent = loss_percent;
        network_run(&network, SELKIE_S(10) + SELKIE_MS(25) * i);
        network_crash(&network, 9);
        seconds[i] = (double)network_until_agreed(&network, SELKIE_S(120)) / 1e6;
    }
    return quantile(seconds, CRASHES, 0.5);
}

static void measure_detection(unsigned loss_percent) {
    const double shared = median_detection_s(false, loss_percent), pairwise = median_detection_s(true, loss_percent);
    printf("crash detection, %u %% loss: %.2f s with a shared key, %.2f s with credentials\n", loss_percent, shared,
           pairwise);
    require(pairwise <= 1.1 * shared, "crash detection takes more than 1.1 times as long");
}

/* ---- Streams ---- */

static uint64_t received;

static void count_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
    received++;
}

/* Of sender and receiver together, without system calls, which would add the same to both transports. */
static double ns_per_message(bool has_credentials, size_t size) {
    static const char payload[1024];
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = payload, .payload_size = size};
    init_cluster(2, 1, has_credentials);
    network.on_message = count_message;
    start_members();
    network_run(&network, SELKIE_S(1));
    received = 0;
    const double start = cpu_ns();
    for (unsigned batch = 0; batch < STREAM_BATCHES; batch++) {
        for (unsigned i = 0; i < 50; i++) {
            require(selkie_node_send(network.members[0].node, &network.members[1].address, &message) == 0, "busy");
        }
        network_run(&network, SELKIE_MS(20));
    }
    return (cpu_ns() - start) / (double)received;
}

static void measure_stream(size_t size) {
    double ratios[STREAM_ROUNDS];
    for (unsigned i = 0; i < STREAM_ROUNDS; i++) {
        ratios[i] = ns_per_message(true, size) / ns_per_message(false, size);
    }
    printf("CPU per message of %zu bytes: %.2f times that with a shared key\n", size,
           quantile(ratios, STREAM_ROUNDS, 0.5));
}

int main(int argc, char **argv) {
    const unsigned long members = argc > 1 ? strtoul(argv[1], NULL, 10) : NETWORK_MEMBERS;
    require(members >= 2 && members <= NETWORK_MEMBERS, "usage: bench_credentials [MEMBERS], from 2 to 1000");
    setvbuf(stdout, NULL, _IOLBF, 0);
    measure_stream(100);
    measure_stream(1000);
    measure_detection(0);
    measure_detection(10);
    measure_large_cluster((unsigned)members, false);
    measure_large_cluster((unsigned)members, true);
    network_free(&network);
    return 0;
}
