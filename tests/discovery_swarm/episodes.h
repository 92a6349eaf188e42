/* In a quarter of the runs, two episodes replace the breakage. Each begins in a settled cluster, and is one of these:
 *
 *   a cut       Two or more members are cut off, or lose power, at once. Agents restart meanwhile.
 *   an absence  Machines are off for up to two days. Others withdraw instances, leave and fail meanwhile.
 *
 * Some of these runs end with a failover behind a cut, or with a shutdown of all machines, of which only some return.
 * In others, the last cut outlasts dns-keep-failed.
 * With workers, there is one episode, often a cut that leaves one machine alone. Some other runs have only a reboot.
 *
 * The operator writes down what happens, and check_absence.h states what has to hold. */
#ifndef DISCOVERY_SWARM_EPISODES_H
#define DISCOVERY_SWARM_EPISODES_H

#include "node_swarm/plan.h"
#include "slots.h"

#define MINUTES(count) SELKIE_S(60 * (count))
#define HOURS(count) MINUTES(60 * (count))
#define KEEP_FAILED_DEFAULT_US MINUTES(15)

/* What happened to a machine in the episode. A time is NEVER if there was no such event. */
struct history {
    uint64_t first_stopped_us;
    uint64_t left_us;                      /* when it began to leave, unless it has started again */
    uint64_t failed_first;                 /* the set of machines to which that exception applies on this machine */
    uint64_t saw_failure_us[MACHINES_MAX]; /* when its node first listed each unreachable machine as failed */
    uint64_t changed_before_cut_us;        /* the latest change of its instances */
    uint64_t passing_us[SERVICE_COUNT];    /* since when each service had passed on it, at the time of the cut */
};

struct episode {
    uint64_t disturbed_us; /* the latest start or fault */
    uint64_t cut_us;       /* NEVER: there is no cut */
    uint64_t sides[2];     /* of the cut: sets of machines */
    bool skips_time;
    struct history histories[MACHINES_MAX];
};

bool episodes_are_planned(const struct plan *plan);
void episodes_adapt_plan(struct plan *plan, struct draw *draw);

/* Steps that transitions also use. A set has a bit for each machine. */
bool episodes_are_possible(struct world *world);
void episodes_begin(struct world *world);
void episodes_stop_somehow(struct world *world, uint64_t set);
void episodes_start_machines(struct world *world, uint64_t set);

/* Returns false if this run has no episode. */
bool episodes_run(struct world *world);

#endif
