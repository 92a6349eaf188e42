/* The speed and memory of a simulated cluster with the preset `lan`, for a minute in which ten members crash.
 *
 *     bench_sim MEMBERS...
 *
 * The memory is the peak of the process, so give the sizes in ascending order. */
#include "selkie/sim.h"
#include "bench/common.h"

#include <inttypes.h>
#include <sys/resource.h>

enum { CRASHES = 10, SECONDS = 60 };

static void measure(uint32_t members) {
    struct rusage usage;
    struct selkie_config config;
    SELKIE_INIT(&config);
    selkie_config_lan(&config, members);
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = members, .seed = 1, .config = &config));
    selkie_sim_acquaint(sim, SELKIE_S(1));
    double start = cpu_ns();
    for (uint32_t i = 0; i < CRASHES; i++) {
        selkie_sim_run(sim, SELKIE_S(1));
        selkie_sim_crash(sim, (2 * i + 1) * members / (2 * CRASHES));
    }
    selkie_sim_run(sim, SELKIE_S(SECONDS - CRASHES));
    double speed = SECONDS * 1e9 / (cpu_ns() - start);
    getrusage(RUSAGE_SELF, &usage);
    double bytes = (double)usage.ru_maxrss * 1024;
    printf("%7" PRIu32 " %16.1f %7.0f %15.1f\n", members, speed, bytes / 1e6, bytes / members / members);
    selkie_sim_free(sim);
}

int main(int argc, char **argv) {
    printf("members  times real time      MB  bytes per pair\n");
    for (int i = 1; i < argc; i++) {
        uint32_t members = (uint32_t)strtoul(argv[i], NULL, 10);
        require(members >= 2 * CRASHES, "usage: bench_sim MEMBERS..., with at least 20 members");
        measure(members);
    }
    return 0;
}
