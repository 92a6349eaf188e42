/* The plan for the store, and what the simulated programs do with it. */
#ifndef NODE_SWARM_KV_WORKLOAD_H
#define NODE_SWARM_KV_WORKLOAD_H

#include "node_swarm/basics.h"

struct plan;

struct kv_plan {
    uint64_t size; /* the limit; 0: no machine has a store */
    unsigned key_count;
    uint64_t call_every_us;
    unsigned delete_percent, ttl_percent, ephemeral_percent, wait_percent;
    uint32_t max_value_size;
};

/* Draws plan.kv and the machines' part in it, once their number is known. */
void kv_workload_draw(struct plan *plan);
void kv_workload_print(const struct plan *plan);

/* Makes random calls at random processes until the faults end. */
void kv_workload_start(struct world *world);

/* Perhaps makes a random call, from inside host.kv_changed. */
void kv_workload_call_from_callback(struct process *process);

/* Sets or deletes most keys at once. Returns false if the run has had its share of such load. */
bool kv_workload_burst(struct process *process);

/* Deletes all shared entries of a small store, and fills it with one value under a key of this machine. */
void kv_workload_fill(struct process *process);

/* Does what an operator has to do if the stores are too large to merge: deletes entries. */
void kv_workload_make_room(struct world *world);

/* Lets every process write, and wait for that. */
void kv_workload_call_calmly(struct world *world);

#endif
