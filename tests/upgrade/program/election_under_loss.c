/* On a bad network, an election takes at most 1 s longer than with the previous version (versions.h). */
#include "versions.h"

#include <stdio.h>

#include "common/node_calls.h"

enum { MEMBERS = 16, VOTERS = 3, QUORUM = 2, NOBODY = VOTERS };

/* With 40 % loss, one election has a standard deviation of 2 s. With this many, the limit of 1 s is over four standard
 * deviations of the difference of the two means. */
enum { ELECTIONS = 150 };

#define STEP_US SELKIE_MS(50)

static void start(unsigned member, enum version version) {
    versions_start(member, version);
    must(member >= VOTERS || vote_in(network.members[member].node, ELECTION, QUORUM) == 0, "cannot vote");
}

static unsigned find_leader(void) {
    for (unsigned i = 0; i < VOTERS; i++) {
        if (network.members[i].node != NULL && election_of(network.members[i].node, ELECTION).is_self) {
            return i;
        }
    }
    return NOBODY;
}

static double seconds_until_elected(void) {
    const uint64_t began_at = network.now;
    while (find_leader() == NOBODY) {
        must(network.now - began_at < SELKIE_S(600), "no leader is elected");
        network_run(&network, STEP_US);
    }
    return (double)(network.now - began_at) / 1e6;
}

/* The leader crashes while the loss lasts. A blackout ends its lease anyway, and the election follows the healing. */
static double time_election(unsigned loss_percent) {
    network.loss_percent = loss_percent;
    network_run(&network, SELKIE_S(60));
    if (loss_percent == 100) {
        network.loss_percent = 0;
        return seconds_until_elected();
    }
    (void)seconds_until_elected();
    network_crash(&network, find_leader());
    return seconds_until_elected();
}

static double mean_seconds(enum version version, unsigned loss_percent) {
    double sum = 0;
    for (unsigned election = 0; election < ELECTIONS; election++) {
        network_init(&network, MEMBERS, seed + election);
        for (unsigned i = 0; i < MEMBERS; i++) {
            start(i, version);
        }
        network_run(&network, SELKIE_S(15));
        sum += time_election(loss_percent);
        network_free(&network);
    }
    return sum / ELECTIONS;
}

int main(int argc, char **argv) {
    static const unsigned losses[] = {20, 40, 100};
    bool is_good = true;
    versions_init(argc, argv);
    for (size_t i = 0; i < sizeof losses / sizeof *losses; i++) {
        const double previous = mean_seconds(PREVIOUS, losses[i]), current = mean_seconds(CURRENT, losses[i]);
        printf("%u %% loss: an election takes %.1f s, previously %.1f\n", losses[i], current, previous);
        is_good = is_good && current <= previous + 1;
    }
    return is_good ? 0 : 1;
}
