/* A steady load on the store, which does not wait for results: *sessions* begin at a fixed rate, and end soon after by
 * a delete or by their TTL. Each has a new key, so it leaves a tombstone and displaces an older one.
 *
 *   kv-final  Once the cluster has settled after a drill, no process shows a session. */
#ifndef NODE_SWARM_AGED_LOAD_H
#define NODE_SWARM_AGED_LOAD_H

#include "node_swarm/basics.h"

struct load {
    struct draw draw;
    uint64_t every_us, until_us;
    unsigned sessions; /* that have begun */
    unsigned open;     /* those that have not ended */
    bool is_calm;      /* there is no fault, so all waits have to succeed */
};

void load_init(struct world *world);

/* Start the load: for a drill, or until the random faults end. */
void load_start_for_drill(struct world *world, uint64_t duration_us, bool is_calm);
void load_start_amid_faults(struct world *world);

/* Begins many sessions at one process of the settled cluster. They also end at once. */
void load_begin_burst(struct world *world);

void load_check_settled(struct world *world);

#endif
