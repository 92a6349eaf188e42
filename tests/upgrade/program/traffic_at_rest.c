/* A cluster at rest sends no more packets with the current version than with the previous one (versions.h), and no more
 * bytes apart from the voter records. */
#include "versions.h"

#include <stdio.h>

#include "common/node_calls.h"

enum { MEMBERS = 5, IP_AND_UDP_HEADERS = 28, SECONDS = 3600 };

#define NOISE 1.005 /* the versions draw other random numbers for their timers */

struct traffic {
    double packets, bytes;
};

static struct traffic count_sent(void) {
    struct traffic sent = {};
    for (unsigned i = 0; i < MEMBERS; i++) {
        sent.packets += (double)network.members[i].sent;
        sent.bytes += (double)(network.members[i].sent_bytes + network.members[i].sent * IP_AND_UDP_HEADERS);
    }
    return sent;
}

/* Returns the traffic per second and member of an encrypted cluster with the defaults of agents. */
static struct traffic measure(enum version version, unsigned candidates, uint32_t quorum) {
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
    const struct traffic before = count_sent();
    network_run(&network, SELKIE_S(SECONDS));
    const struct traffic after = count_sent();
    must((election_of(network.members[0].node, ELECTION).term != 0) == (candidates > 0),
         "the candidates have no leader");
    network_free(&network);
    return (struct traffic){(after.packets - before.packets) / SECONDS / MEMBERS,
                            (after.bytes - before.bytes) / SECONDS / MEMBERS};
}

/* Returns the bytes per second and member that P36.49 adds to the Renews of version 0.15 and to their replies. */
static double voter_record_traffic(unsigned voters) {
    enum { RENEWS_PER_SECOND = 2, EXTENSION_SIZE = 4, RECORD_SIZE = 33, SEAT_SIZE = 10 };
    if (voters == 0) {
        return 0;
    }
    const unsigned packets = 2 * RENEWS_PER_SECOND * (voters - 1);
    return (double)packets * (EXTENSION_SIZE + RECORD_SIZE + SEAT_SIZE * voters) / MEMBERS;
}

static bool has_not_grown(unsigned candidates, uint32_t quorum) {
    const struct traffic previous = measure(PREVIOUS, candidates, quorum),
                         current = measure(CURRENT, candidates, quorum);
    printf(
        "%d members, %u candidates, quorum %u: %.3f packets/s and %.1f bytes/s per member, previously %.3f and %.1f\n",
        MEMBERS, candidates, (unsigned)quorum, current.packets, current.bytes, previous.packets, previous.bytes);
    const double allowed_bytes = previous.bytes * NOISE + voter_record_traffic(candidates);
    return current.packets <= previous.packets * NOISE && current.bytes <= allowed_bytes;
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    bool is_good = has_not_grown(0, 0);
    is_good = has_not_grown(3, 2) && is_good;
    return is_good ? 0 : 1;
}
