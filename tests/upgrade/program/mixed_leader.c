/* The leader through a rolling upgrade and a rollback (versions.h).
 *
 * The seed chooses the number of candidates, the delay and the order of the restarts. A restart of the
 * leader must lead to a short handover, and a restart of another member must not disturb the leader. At each mix of
 * versions the leader also crashes, or the network is partitioned; then all must agree on a leader again. */
#include "versions.h"

#include <stdio.h>

#include "common/node_calls.h"

enum { MEMBERS = 6, NOBODY = MEMBERS };

#define STEP_US SELKIE_MS(5)
#define HANDOVER_MAX_US SELKIE_S(3)
#define RESTART_PAUSE_US SELKIE_S(4) /* an operator's pause between two machines */
#define RECOVERY_US SELKIE_S(60)

static unsigned candidates;

/* What observe() has seen since the last reset. */
static struct observation {
    unsigned leader;
    uint64_t term;
    unsigned changes;
    uint64_t leaderless_us;
} seen;

static struct selkie_node_election view_of(unsigned member) {
    const selkie_node *node = network.members[member].node;
    return node != NULL ? election_of(node, ELECTION) : (struct selkie_node_election){.term = 0};
}

/* Runs the cluster, and checks that at most one member leads, in a term that never falls. */
static void observe(uint64_t duration_us) {
    for (uint64_t end = network.now + duration_us; network.now < end; network_run(&network, STEP_US)) {
        unsigned leaders = 0;
        for (unsigned i = 0; i < MEMBERS; i++) {
            const struct selkie_node_election leader = view_of(i);
            if (!leader.is_self) {
                continue;
            }
            must(++leaders == 1, "two members lead");
            must(leader.term > seen.term || (leader.term == seen.term && i == seen.leader), "the term did not rise");
            seen.changes += leader.term != seen.term;
            seen.term = leader.term;
            seen.leader = i;
        }
        seen.leaderless_us += leaders == 0 ? STEP_US : 0;
    }
}

static void must_agree_on_leader(void) {
    observe(STEP_US);
    for (unsigned i = 0; i < MEMBERS; i++) {
        must(network.members[i].node == NULL || (seen.term != 0 && view_of(i).term == seen.term),
             "a member does not know the leader");
    }
}

static void start(unsigned member, enum version version) {
    versions_start(member, version);
    must(member >= candidates || vote_in(network.members[member].node, ELECTION, candidates / 2 + 1) == 0,
         "cannot vote");
}

static void restart(unsigned member, enum version version) {
    bool was_leader = member == seen.leader;
    seen.changes = 0;
    seen.leaderless_us = 0;
    must(selkie_node_leave(network.members[member].node, SELKIE_S(5)) == 0, "a member cannot leave");
    while (!network.members[member].left) {
        observe(STEP_US);
    }
    network_crash(&network, member);
    observe(SELKIE_MS(versions_draw(3000)));
    start(member, version);
    observe(RESTART_PAUSE_US);
    must_agree_on_leader();
    if (!was_leader) {
        must(seen.changes == 0 && seen.leaderless_us == 0, "the restart of another member disturbed the leader");
        return;
    }
    printf("handover %u ms\n", (unsigned)(seen.leaderless_us / 1000));
    must(seen.changes == 1 && seen.leaderless_us <= HANDOVER_MAX_US, "the handover was slow, or had several terms");
}

static void crash_leader(void) {
    unsigned crashed = seen.leader;
    network_crash(&network, crashed);
    observe(RECOVERY_US);
    must_agree_on_leader();
    start(crashed, versions_of(crashed));
}

static void partition(void) {
    network.partition = 1 + versions_draw(candidates - 1);
    observe(RECOVERY_US);
    seen.leaderless_us = 0;
    observe(SELKIE_S(1));
    must(seen.leaderless_us == 0, "the majority has no leader");
    network.partition = 0;
}

static void change_all_to(enum version version) {
    for (unsigned changed = 0; changed < MEMBERS; changed++) {
        unsigned member = versions_draw(3) == 0 ? seen.leader : versions_draw(MEMBERS);
        while (versions_of(member) == version) {
            member = versions_draw(MEMBERS);
        }
        restart(member, version);
        if (versions_draw(2) == 0) {
            (versions_draw(2) == 0 ? crash_leader : partition)();
            observe(RECOVERY_US);
            must_agree_on_leader();
        }
    }
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.delay_us = versions_draw(2) == 0 ? 500 : SELKIE_MS(10);
    candidates = versions_draw(3) == 0 ? 5 : 3;
    seen.leader = NOBODY;
    for (unsigned i = 0; i < MEMBERS; i++) {
        start(i, PREVIOUS);
    }
    observe(RECOVERY_US);
    must_agree_on_leader();
    change_all_to(CURRENT);
    change_all_to(PREVIOUS);
    network_free(&network);
    return 0;
}
