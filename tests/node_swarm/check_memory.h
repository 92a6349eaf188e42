/* The allocator of a node, which counts and fails on demand, and the invariants of memory.
 *
 *   memory-limit  A node uses no more than its options allow for messages and the store, plus what its members,
 *                 handshakes and events take.
 *   memory-freed  selkie_node_free, and a selkie_node_new that fails, release every byte. */
#ifndef NODE_SWARM_CHECK_MEMORY_H
#define NODE_SWARM_CHECK_MEMORY_H

#include "basics.h"

struct memory_use {
    size_t bytes;
};

struct selkie_allocator memory_allocator(struct process *process);

/* Checks a process that has ended, after the last call of its node has returned. */
void memory_check_freed(struct process *process);

#endif
