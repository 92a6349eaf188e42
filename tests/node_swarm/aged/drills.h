/* A *drill* is a fixed episode that both twins go through, and that ends when the cluster has settled again. All
 * invariants apply. The random faults would take another course in each twin, so only drills can compare their work.
 *
 *   kv-idle       While no program writes, a settled cluster writes nothing to the files of its stores.
 *   work-bounded  In each drill, the aged cluster sends at most three times the datagrams and bytes of its young twin,
 *                 and writes at most three times the bytes to its disks, plus a slack. */
#ifndef NODE_SWARM_AGED_DRILLS_H
#define NODE_SWARM_AGED_DRILLS_H

#include "node_swarm/basics.h"

enum { DRILLS_MAX = 16 };

enum work_kind { WORK_DATAGRAMS, WORK_SENT_BYTES, WORK_FILE_BYTES, WORK_SNAPSHOT_BYTES, WORK_KIND_COUNT };

/* What all processes have done. */
struct work {
    uint64_t of[WORK_KIND_COUNT];
    uint64_t duration_us;
};

/* What the young twin needed for each drill. */
struct young_work {
    struct work of_drill[DRILLS_MAX];
    bool is_known; /* false: this is the young twin */
};

struct drill {
    const char *name;
    void (*run)(struct world *world);
    bool is_idle;  /* no program writes, so the stores have no reason to reconcile */
    bool restarts; /* a process, which rewrites its file */
};

struct drills {
    struct draw draw;
    struct work work; /* since the drill began */
    struct young_work *young;
    unsigned count; /* that have run */
};

/* Runs all drills, and then those of the guest. Returns false if the cluster does not settle after one. */
bool drills_run_all(struct world *world);

/* Runs a drill, and compares its work. Both twins have to run the same drills in the same order. */
bool drills_run(struct world *world, const struct drill *drill);

#endif
