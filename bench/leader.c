/* For how long a simulated cluster has no leader after a fault, and for how long two. All members are voters. A paused
 * member does not count as a leader, because its program does nothing. */
#include "bench/common.h"
#include "selkie/election.h"
#include "selkie/sim_node.h"

#include <inttypes.h>

enum { MEMBERS_MAX = 20, SEEDS = 50 };

static struct cluster {
    selkie_sim *sim;
    uint32_t size, quorum;
    struct member {
        bool leads, is_paused;
    } members[MEMBERS_MAX];
    uint32_t leaders;  /* how many lead now */
    uint64_t since_us; /* when they were counted */
    uint64_t none_us, two_us;
} cluster;

/* ---- Who leads ---- */

static void count_leaders(void) {
    uint64_t now = selkie_sim_now(cluster.sim), elapsed = now - cluster.since_us;
    cluster.none_us += cluster.leaders == 0 ? elapsed : 0;
    cluster.two_us += cluster.leaders > 1 ? elapsed : 0;
    cluster.since_us = now;
    cluster.leaders = 0;
    for (uint32_t i = 0; i < cluster.size; i++) {
        cluster.leaders += cluster.members[i].leads && !cluster.members[i].is_paused;
    }
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    struct member *member = ctx;
    member->leads = election->is_self;
    count_leaders();
}

static void start(void *ctx, selkie_sim *sim, uint32_t index, selkie_sim_machine *machine) {
    const struct selkie_host host = {
        .struct_size = sizeof host, .ctx = &cluster.members[index], .election = on_election};
    const struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    const struct selkie_node_election_options election = {
        .struct_size = sizeof election, .name = "bench", .quorum = cluster.quorum};
    selkie_node *node;
    (void)ctx;
    (void)sim;
    require(selkie_sim_start_node(machine, &node, &options) == 0, "a node does not start");
    require(selkie_node_join_election(node, &election) == 0, "a node cannot join the election");
}

static void stop(void *ctx, uint32_t index) {
    (void)ctx;
    cluster.members[index].leads = false;
    count_leaders();
}

/* ---- Faults ---- */

static void pause_leader(selkie_sim *sim, uint32_t leader) {
    cluster.members[leader].is_paused = true;
    count_leaders();
    selkie_sim_pause(sim, leader);
    selkie_sim_run(sim, SELKIE_S(5));
    selkie_sim_resume(sim, leader);
    cluster.members[leader].is_paused = false;
    count_leaders();
}

static void partition(selkie_sim *sim, uint32_t leader) {
    for (uint32_t i = 0; i < (cluster.size - 1) / 2; i++) {
        selkie_sim_put_on_side(sim, (leader + i) % cluster.size, 1);
    }
}

/* Only the time after the partition counts. */
static void partition_and_heal(selkie_sim *sim, uint32_t leader) {
    partition(sim, leader);
    selkie_sim_run(sim, SELKIE_S(60));
    count_leaders();
    cluster.none_us = cluster.two_us = 0;
    selkie_sim_heal(sim);
}

static const struct fault {
    const char *name;
    void (*inject)(selkie_sim *sim, uint32_t leader);
    bool sends_icmp_errors;
} faults[] = {
    {"the leader's machine crashes", .inject = selkie_sim_crash},
    {"the leader's process is killed", .inject = selkie_sim_crash, .sends_icmp_errors = true},
    {"the leader leaves", .inject = selkie_sim_leave},
    {"the leader is paused for 5 s", .inject = pause_leader},
    {"a partition, the leader on the smaller side", .inject = partition},
    {"that partition heals", .inject = partition_and_heal},
};

/* ---- Measurements ---- */

static void simulate(const struct fault *fault, uint32_t size, uint64_t seed) {
    const struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .start = start, .stop = stop};
    selkie_sim *sim = selkie_sim_new_nodes(
        SELKIE_SIM_OPTIONS(.members = size, .seed = seed, .refuses = fault->sends_icmp_errors), &nodes);
    cluster = (struct cluster){.sim = sim, .size = size, .quorum = size / 2 + 1};
    require(selkie_sim_form(sim) != SELKIE_SIM_NEVER, "the cluster does not form");
    selkie_sim_run(sim, SELKIE_S(25) + seed * SELKIE_MS(37) % SELKIE_S(1));
    count_leaders();
    require(cluster.leaders == 1, "there is no leader before the fault");
    cluster.none_us = cluster.two_us = 0;
    uint32_t leader = 0;
    while (!cluster.members[leader].leads) {
        leader++;
    }
    fault->inject(sim, leader);
    selkie_sim_run(sim, SELKIE_S(30));
    count_leaders();
    require(cluster.leaders == 1, "there is no single leader after the fault");
    selkie_sim_free(sim);
}

static void measure(const struct fault *fault, uint32_t size) {
    double none_s[SEEDS], two_s[SEEDS];
    for (uint64_t i = 0; i < SEEDS; i++) {
        simulate(fault, size, i + 1);
        none_s[i] = (double)cluster.none_us / 1e6;
        two_s[i] = (double)cluster.two_us / 1e6;
    }
    printf("%-44s %7" PRIu32 " %18.2f %7.2f %20.2f %7.2f\n", fault->name, size, quantile(none_s, SEEDS, 0.5),
           quantile(none_s, SEEDS, 1), quantile(two_s, SEEDS, 0.5), quantile(two_s, SEEDS, 1));
}

int main(void) {
    printf("%-44s members  no leader: median longest  two leaders: median longest\n", "seconds after");
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        measure(&faults[i], 3);
        measure(&faults[i], 5);
        measure(&faults[i], MEMBERS_MAX);
    }
    return 0;
}
