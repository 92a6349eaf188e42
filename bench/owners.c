/* The CPU time of an owner lookup, beside a ketama ring.
 *
 *     bench_owners [MEMBERS...]
 *
 * It uses only the API of version 0.2, so it can be built against that version for comparison. Equal checksums mean
 * equal owners. */
#include "selkie/deprecated_node.h"
#include "selkie/sim_node.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { MEMBERS_MAX = 4000, RING_POINTS = 160, REPETITIONS = 50 };

static void demand(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "bench_owners: %s\n", what);
        exit(1);
    }
}

static void start_node(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    selkie_node **node = (selkie_node **)ctx + member;
    const struct selkie_node_options options = {.struct_size = sizeof options};
    (void)sim;
    demand(selkie_sim_start_node(machine, node, &options) == 0 && selkie_node_set_tag(*node, "role", "cache") == 0 &&
               selkie_node_set_service(*node, "web", 80, true) == 0,
           "a node did not start");
}

struct cluster {
    const selkie_node *node;
    const char *among;
    uint64_t *ring;
    size_t points;
};

static uint64_t look_up_owner(const struct cluster *cluster, uint64_t key) {
    struct selkie_inet owner;
    demand(selkie_node_owners(cluster->node, &key, sizeof key, cluster->among, &owner, 1) == 1, "a key has no owner");
    return (uint64_t)owner.ip[14] << 8 | owner.ip[15];
}

/* The finaliser of SplitMix64. Real ketama clients use MD5, which is much slower. */
static uint64_t mix(uint64_t x) {
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static int compare_points(const void *one, const void *other) {
    uint64_t first = *(const uint64_t *)one, second = *(const uint64_t *)other;
    return (first > second) - (first < second);
}

static void build_ring(struct cluster *cluster, unsigned members) {
    cluster->points = (size_t)members * RING_POINTS;
    cluster->ring = malloc(cluster->points * sizeof *cluster->ring);
    demand(cluster->ring != NULL, "out of memory");
    for (uint64_t i = 0; i < cluster->points; i++) {
        cluster->ring[i] = mix(~i) << 16 | i / RING_POINTS;
    }
    qsort(cluster->ring, cluster->points, sizeof *cluster->ring, compare_points);
}

static uint64_t look_up_in_ring(const struct cluster *cluster, uint64_t key) {
    uint64_t hash = mix(key);
    size_t low = 0, high = cluster->points;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (cluster->ring[middle] < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return cluster->ring[low < cluster->points ? low : 0] & 0xffff;
}

static double cpu_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* Prints the fastest of several runs, since other load only makes a run slower. */
static void measure(const struct cluster *cluster, const char *name, unsigned members,
                    uint64_t (*look_up)(const struct cluster *cluster, uint64_t key)) {
    const unsigned keys = 10 + 50000 / members;
    uint64_t checksum = 0, key = 0;
    double fastest = 0;
    for (unsigned run = 0; run < REPETITIONS; run++) {
        double start = cpu_us();
        for (unsigned i = 0; i < keys; i++) {
            checksum = mix(checksum + look_up(cluster, key++));
        }
        double each = (cpu_us() - start) / keys;
        fastest = run == 0 || each < fastest ? each : fastest;
    }
    printf("%7u  %-12s %10.2f  %016" PRIx64 "\n", members, name, fastest, checksum);
}

static bool knows_all_tags(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(node, &cursor, &member)) {
        if (selkie_node_tag(&member, "role") == NULL) {
            return false;
        }
    }
    return true;
}

static void measure_cluster(unsigned members) {
    static const char *const filters[] = {NULL, "role=cache", "service=web"};
    static selkie_node *nodes[MEMBERS_MAX];
    const struct selkie_sim_nodes program = {.struct_size = sizeof program, .ctx = nodes, .start = start_node};
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = members, .seed = 1), &program);
    demand(sim != NULL && selkie_sim_form(sim) != SELKIE_SIM_NEVER, "the cluster did not form");
    for (unsigned seconds = 0; !knows_all_tags(nodes[0]); seconds++) {
        demand(seconds < 120, "the tags did not arrive");
        selkie_sim_run(sim, SELKIE_S(1));
    }
    struct cluster cluster = {.node = nodes[0]};
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        cluster.among = filters[i];
        measure(&cluster, filters[i] != NULL ? filters[i] : "all", members, look_up_owner);
    }
    build_ring(&cluster, members);
    measure(&cluster, "ketama", members, look_up_in_ring);
    free(cluster.ring);
    selkie_sim_free(sim);
}

int main(int argc, char **argv) {
    printf("members  among        us/lookup  checksum\n");
    for (int i = 1; i < argc; i++) {
        unsigned long members = strtoul(argv[i], NULL, 10);
        demand(members >= 1 && members <= MEMBERS_MAX, "a number of members must be 1 to 4000");
        measure_cluster((unsigned)members);
    }
    if (argc == 1) {
        measure_cluster(100);
        measure_cluster(1000);
    }
    return 0;
}
