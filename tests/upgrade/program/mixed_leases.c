/* Voters of both versions (versions.h) have long leases, through cuts, pauses, restarts, upgrades and rollbacks.
 * Some datagrams are delayed for longer than any lease. Two members must never lead at once. */
#include "versions.h"

#include <stdio.h>

#include "common/node_calls.h"

enum { VOTERS_MAX = 5, FAULTS = 150, LONGEST_S = 30 };

#define STEP_US SELKIE_MS(50)

static uint64_t leases_us[VOTERS_MAX], cut_until[VOTERS_MAX][VOTERS_MAX], term;
static unsigned leader, late_percent;
static unsigned mixed_steps; /* in which a long lease ran beside a previous voter */

static unsigned member_at(const struct selkie_inet *address) {
    unsigned member = 0;
    while (!selkie_inet_same_address(address, &network.members[member].address)) {
        member++;
    }
    return member;
}

static bool disturb(struct network *net, struct datagram *datagram) {
    if (versions_draw(100) < late_percent) {
        datagram->at += SELKIE_MS(versions_draw(2000 * LONGEST_S));
    }
    return net->now >= cut_until[member_at(&datagram->from)][member_at(&datagram->to)];
}

static void note_lease(void) {
    struct selkie_node_election election;
    if (versions_of(leader) != CURRENT || versions_of((leader + 1) % network.count) != PREVIOUS) {
        return;
    }
    if (selkie_node_election(network.members[leader].node, ELECTION, &election) && election.lease_us > SELKIE_S(3)) {
        mixed_steps++;
    }
}

/* Returns whether a member leads at the end. */
static bool observe(uint64_t duration_us) {
    unsigned leaders = 0;
    for (uint64_t end = network.now + duration_us; network.now < end; network_run(&network, STEP_US)) {
        leaders = 0;
        for (unsigned i = 0; i < network.count; i++) {
            const struct selkie_node_election seen = election_of(network.members[i].node, ELECTION);
            if (seen.is_self) {
                must(++leaders == 1, "two members lead");
                must(seen.term > term || (seen.term == term && i == leader), "the term did not rise");
                term = seen.term;
                leader = i;
                note_lease();
            }
        }
    }
    return leaders == 1;
}

static void start(unsigned member, enum version version) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options,
                                                         .name = ELECTION,
                                                         .quorum = network.count / 2 + 1,
                                                         .lease_us = leases_us[member]};
    versions_start(member, version);
    must(selkie_node_join_election(network.members[member].node, &options) == 0, "cannot vote");
}

static void restart(unsigned member, enum version version) {
    network_crash(&network, member);
    if (versions_draw(3) == 0) {
        network.members[member].snapshot_size = 0;
    }
    start(member, version);
}

static void roll_back_all(void) {
    for (unsigned i = 0; i < network.count; i++) {
        restart(i, PREVIOUS);
        observe(SELKIE_S(4));
    }
}

static void inject_fault(void) {
    const unsigned any = versions_draw(network.count), kind = versions_draw(10);
    const uint64_t until = network.now + SELKIE_MS(versions_draw(1500 * LONGEST_S));
    if (kind < 2) {
        for (unsigned i = 0; i < network.count; i++) {
            cut_until[leader][i] = cut_until[i][leader] = until;
        }
    } else if (kind < 4) {
        cut_until[kind == 2 ? leader : versions_draw(network.count)][any] = until;
    } else if (kind < 5) {
        network.members[leader].paused_until = until;
    } else if (kind < 8) {
        restart(any, versions_of(any));
    } else if (versions_draw(30) == 0) {
        roll_back_all();
    } else {
        restart(any, versions_of(any) == PREVIOUS ? CURRENT : PREVIOUS);
    }
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, seed % 3 == 0 ? VOTERS_MAX : 3, seed);
    network.on_datagram = disturb;
    late_percent = versions_draw(2) * 3;
    for (unsigned i = 0; i < network.count; i++) {
        leases_us[i] = SELKIE_S(versions_draw(3) == 0 ? 10 : LONGEST_S);
        start(i, versions_draw(3) == 0 ? PREVIOUS : CURRENT);
    }
    for (unsigned fault = 0; fault < FAULTS; fault++) {
        observe(SELKIE_MS(versions_draw(versions_draw(3) == 0 ? 50000 : 3000)));
        inject_fault();
    }
    late_percent = 0;
    must(observe(SELKIE_S(6 * LONGEST_S)), "nobody leads after the faults");
    printf("mixed for %u s\n", (unsigned)(mixed_steps * STEP_US / SELKIE_S(1)));
    network_free(&network);
    return 0;
}
