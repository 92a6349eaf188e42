/* The invariant of a breakage (breakage.h).
 *
 *   kv-available  While one machine or one path stays broken, also across a restart of all, every other member is
 *                 synced within 30 s of its start, and has each write of the others within 30 s. No operator helps.
 *
 * ../README.md explains the exceptions. The 30 s begin anew when an exception ends. */
#ifndef NODE_SWARM_KV_CHECK_AVAILABLE_H
#define NODE_SWARM_KV_CHECK_AVAILABLE_H

#include "node_swarm/basics.h"

enum exception {
    NO_EXCEPTION,
    EXCEPT_NO_SYNCED_FILE,
    EXCEPT_NO_NEIGHBOUR,
    EXCEPT_FILE_ASIDE,
    EXCEPT_ORPHANS,
    EXCEPT_SILENT_SEEDS,
    EXCEPT_TOO_FEW_SEEDS,
    EXCEPT_STALLED,
    EXCEPTION_COUNT
};

struct available_view {
    uint64_t applied_us[EXCEPTION_COUNT]; /* when each exception last applied; 0: never */
    enum exception needed;                /* without which it would have missed a deadline */
};

const char *exception_name(enum exception exception);

/* Is called twice a second. Returns true once the outcome is known for all starts and writes before `until_us`. */
bool available_check(struct world *world, uint64_t until_us);

/* Returns true if its only seed is stale or hard to reach, and no healthy member has found it. */
bool available_has_silent_seeds(const struct process *process);

#endif
