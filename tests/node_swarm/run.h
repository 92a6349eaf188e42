/* One run: a seed goes in, and violations, coverage and a hash come out. */
#ifndef NODE_SWARM_RUN_H
#define NODE_SWARM_RUN_H

#include "faults.h"
#include "guest.h"
#include "invariants.h"
#include "node_swarm/kv/breakage.h"
#include "node_swarm/kv/check_available.h"
#include "plan.h"

/* How often things were exercised. */
struct coverage {
    uint64_t faults[FAULT_KIND_COUNT];
    uint64_t checks[INVARIANT_COUNT];
    uint64_t situations[SITUATION_COUNT];
    uint64_t breakages[BREAKAGE_KIND_COUNT];
    uint64_t exceptions[EXCEPTION_COUNT]; /* the members that kv-available has judged, by the exception they needed */
    uint64_t of_guest[GUEST_COUNTERS_MAX];
};

struct result {
    struct violation violations[INVARIANT_COUNT];
    struct coverage coverage;
    uint64_t trace_hash;
    uint64_t duration_us;
};

/* Runs a plan, and prints the lines of the trace that pass the filter. */
void run_plan(const struct plan *plan, const struct trace_filter *filter, struct result *result);

/* Runs without faults until the cluster has settled. Returns false if it does not. */
bool run_recovery(struct world *world);

/* The same within the present phase, and without waiting to see whether the cluster stays settled. */
bool run_until_settled(struct world *world);

#endif
