/* selkie/leader.h: three candidates and an observer, through a change of the leader, a partition and a crash. */
#include "selkie/leader.h"

#include "cluster.h"

enum { CANDIDATES = 3, OBSERVER = 3, QUORUM = 2 };

static struct selkie_node_leader reported[MEMBERS]; /* by host.leader. Term 0: there is none */

static void on_leader(void *ctx, const struct selkie_node_leader *leader) {
    reported[member_of(ctx)] = leader != NULL ? *leader : (struct selkie_node_leader){.term = 0};
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    (void)member, (void)options;
    host->leader = on_leader;
}

/* Returns the leader that the observer knows, which agrees, and has a higher term than the previous one. */
static uint32_t next_leader(void) {
    static uint64_t previous_term;
    struct selkie_node_leader seen, own;
    settle();
    CHECK(selkie_node_leader(nodes[OBSERVER], &seen) && !seen.is_self && seen.struct_size > 0);
    uint32_t leader = selkie_sim_member_at(sim, &seen.address);
    CHECK(leader < CANDIDATES && selkie_node_leader_(nodes[leader], &own, sizeof own));
    CHECK(own.is_self && own.term == seen.term && seen.term > previous_term && seen.term < UINT64_C(1) << 53);
    CHECK(reported[OBSERVER].term == seen.term && reported[leader].term == seen.term && reported[leader].is_self);
    previous_term = seen.term;
    return leader;
}

static void with_a_quorum(void) {
    for (uint32_t i = 0; i < CANDIDATES; i++)
        CHECK(selkie_node_set_can_lead(nodes[i], true, QUORUM) == 0);
    uint32_t first = next_leader();
    CHECK(selkie_node_leader_candidates(nodes[OBSERVER]) == CANDIDATES);

    CHECK(selkie_node_set_can_lead(nodes[first], false, 0) == 0);
    uint32_t second = next_leader();
    CHECK(second != first && selkie_node_leader_candidates(nodes[OBSERVER]) == CANDIDATES - 1);
    CHECK(selkie_node_set_can_lead(nodes[first], true, QUORUM) == 0);
    settle();
    CHECK(reported[second].is_self); /* a leader stays when other candidates come */

    selkie_sim_isolate(sim, second);
    CHECK(next_leader() != second && !reported[second].is_self);
    selkie_sim_heal(sim);
    settle();
}

static void without_a_quorum(void) {
    for (uint32_t i = 0; i < CANDIDATES; i++)
        CHECK(selkie_node_set_can_lead(nodes[i], false, 0) == 0);
    settle();
    CHECK(reported[OBSERVER].term == 0);
    for (uint32_t i = 0; i < CANDIDATES; i++)
        CHECK(selkie_node_set_can_lead(nodes[i], true, 0) == 0);
    selkie_sim_crash(sim, next_leader());
    selkie_sim_leave(sim, next_leader());
    (void)next_leader(); /* the last candidate leads alone */
}

int main(void) {
    struct selkie_node_leader untouched = {.term = 42};
    form_cluster();
    CHECK(!selkie_node_leader(nodes[0], &untouched) && untouched.term == 42);
    CHECK(selkie_node_leader_candidates(nodes[0]) == 0);
    with_a_quorum();
    without_a_quorum();
    selkie_sim_free(sim);
    return 0;
}
