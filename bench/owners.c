/* The CPU time of an owner lookup, beside a ketama ring.
 *
 *     bench_owners [MEMBERS...] */
#include "bench/common.h"
#include "selkie/sim_node.h"

#include <stdio.h>

enum { MEMBERS_MAX = 4000, RING_POINTS = 160, REPETITIONS = 50 };

static selkie_node *nodes[MEMBERS_MAX];
static double ring[MEMBERS_MAX * RING_POINTS];
static size_t ring_size;
static volatile size_t found_point; /* keeps the compiler from omitting the lookup */

static void start_node(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    const struct selkie_node_options options = {.struct_size = sizeof options};
    (void)ctx;
    (void)sim;
    require(selkie_sim_start_node(machine, &nodes[member], &options) == 0, "a node does not start");
    require(selkie_node_set_tag(nodes[member], "role", "cache") == 0, "a tag is refused");
}

static void find_owner(uint64_t key) {
    struct selkie_inet owner;
    require(selkie_node_owners(nodes[0], &key, sizeof key, NULL, &owner, 1) == 1, "a key has no owner");
}

/* The finaliser of SplitMix64. Real ketama clients use MD5, which is much slower. */
static uint64_t mix(uint64_t x) {
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static void build_ring(unsigned members) {
    ring_size = (size_t)members * RING_POINTS;
    for (size_t i = 0; i < ring_size; i++) {
        ring[i] = (double)(mix(~i) >> 11);
    }
    qsort(ring, ring_size, sizeof *ring, compare_doubles);
}

static void find_in_ring(uint64_t key) {
    double hash = (double)(mix(key) >> 11);
    size_t low = 0, high = ring_size;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (ring[middle] < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    found_point = low;
}

/* Returns the fastest of several runs, since other load only makes a run slower. */
static double lookup_us(void (*find)(uint64_t key), unsigned keys) {
    double us[REPETITIONS];
    for (unsigned run = 0; run < REPETITIONS; run++) {
        double start = cpu_ns();
        for (unsigned i = 0; i < keys; i++) {
            find(run * keys + i);
        }
        us[run] = (cpu_ns() - start) / 1e3 / keys;
    }
    return quantile(us, REPETITIONS, 0);
}

static void measure(unsigned members) {
    const struct selkie_sim_nodes program = {.struct_size = sizeof program, .start = start_node};
    const unsigned keys = 10 + 50000 / members;
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = members, .seed = 1), &program);
    require(selkie_sim_form(sim) != SELKIE_SIM_NEVER, "the cluster does not form");
    require(selkie_sim_until_all_have_data(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER, "the tags do not arrive");
    build_ring(members);
    printf("%7u %10.2f %10.2f\n", members, lookup_us(find_owner, keys), lookup_us(find_in_ring, keys));
    selkie_sim_free(sim);
}

int main(int argc, char **argv) {
    printf("members  us/lookup     ketama\n");
    for (int i = 1; i < argc; i++) {
        unsigned long members = strtoul(argv[i], NULL, 10);
        require(members >= 1 && members <= MEMBERS_MAX, "usage: bench_owners [MEMBERS...], with 1 to 4000 members");
        measure((unsigned)members);
    }
    if (argc == 1) {
        measure(100);
        measure(1000);
    }
    return 0;
}
