/* A cluster at rest sends no more with the current version than with the previous one (versions.h). */
#include "versions.h"

#include <stdio.h>

#include "common/node_calls.h"

enum { MEMBERS = 5, IP_AND_UDP_HEADERS = 28, SECONDS = 3600 };

#define NOISE 1.005 /* the versions draw other random numbers for their timers */

static uint64_t bytes_sent(void) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        bytes += network.members[i].sent_bytes + network.members[i].sent * IP_AND_UDP_HEADERS;
    }
    return bytes;
}

/* Returns the bytes per second and member of an encrypted cluster with the defaults of agents. */
static double measure(enum version version, unsigned candidates, uint32_t quorum) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, MEMBERS, seed);
    network.options.keys = key;
    network.options.key_count = 1;
    network.options.propagation_every_us = SELKIE_S(60);
    network.options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    for (unsigned i = 0; i < MEMBERS; i++) {
        versions_start(i, version);
        must(i >= candidates || vote_in(network.members[i].node, ELECTION, quorum) == 0, "cannot vote");
    }
    network_run(&network, SELKIE_S(300));
    uint64_t before = bytes_sent();
    network_run(&network, SELKIE_S(SECONDS));
    double rate = (double)(bytes_sent() - before) / SECONDS / MEMBERS;
    must((election_of(network.members[0].node, ELECTION).term != 0) == (candidates > 0),
         "the candidates have no leader");
    network_free(&network);
    return rate;
}

static bool has_not_grown(unsigned candidates, uint32_t quorum) {
    double previous = measure(PREVIOUS, candidates, quorum), current = measure(CURRENT, candidates, quorum);
    printf("%d members, %u candidates, quorum %u: %.1f bytes/s per member, previously %.1f\n", MEMBERS, candidates,
           (unsigned)quorum, current, previous);
    return current <= previous * NOISE;
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    bool is_good = has_not_grown(0, 0);
    is_good = has_not_grown(3, 2) && is_good;
    return is_good ? 0 : 1;
}
