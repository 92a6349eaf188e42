/* The plan for the store, and what the simulated programs do with it. */
#ifndef NODE_SWARM_KV_WORKLOAD_H
#define NODE_SWARM_KV_WORKLOAD_H

#include "node_swarm/basics.h"

struct plan;

struct kv_plan {
    unsigned key_count;                                /* 0: no machine has a store */
    uint64_t lasting_tombstone_us, brief_tombstone_us; /* 0: the real lifetimes, which outlast the run */
    uint64_t call_every_us;
    unsigned delete_percent, ttl_percent, ephemeral_percent, wait_percent;
    uint32_t max_value_size;
};

/* Returns what an entry counts against the limit. */
uint64_t kv_cost_of(uint32_t value_size);

/* Draws plan.kv and the machines' part in it, once their number is known. */
void kv_workload_draw(struct plan *plan);
void kv_workload_print(const struct plan *plan);

/* Makes random calls at random processes until the faults end. */
void kv_workload_start(struct world *world);

/* Perhaps makes a random call, from inside host.kv_changed. */
void kv_workload_call_from_callback(struct process *process);

/* Writes a key at random, and waits for that. */
void kv_workload_write_and_wait(struct process *process);

/* Sets or deletes most keys at once. Returns false if the run has had its share of such load. */
bool kv_workload_burst(struct process *process);

/* Deletes all shared entries of a small store, and fills it with one value under a key of this machine. */
void kv_workload_fill(struct process *process);

/* Return the most that the entries of all processes can take together, and the most that fits into every store. */
uint64_t kv_workload_merged_size(struct world *world);
uint64_t kv_workload_capacity(struct world *world);

/* Does what an operator has to do after the faults: merges or discards the files that are aside, and begins a store
 * that is lost with its seeds. After kv_workload_begin_making_space, which returns true if there is a need, it also
 * deletes what does not fit. */
void kv_workload_operate(struct world *world);
bool kv_workload_begin_making_space(struct world *world);

/* Deletes every key at a process with a store. */
void kv_workload_delete_all(struct world *world);

/* Lets every process write, and wait for that. */
void kv_workload_call_calmly(struct world *world);

#endif
