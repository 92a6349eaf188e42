/* Snapshots of a virtual machine: the memory of a process, its clock, and the store's file.
 *
 * A node keeps all its state in blocks from its allocator, apart from its keys. So a snapshot is a copy of these blocks,
 * which stay at their addresses until the snapshot is dropped. */
#ifndef NODE_SWARM_VM_H
#define NODE_SWARM_VM_H

#include "basics.h"

struct vm {
    struct vm_block *blocks;      /* a doubly linked list */
    struct vm_snapshot *snapshot; /* NULL: there is none */
};

/* Allocate and release a block for the node of a process. */
void *vm_allocate(struct process *process, size_t size);
void vm_release(struct process *process, void *memory);

/* Returns true if any block of the process has these bytes. Only for runs that outlast sessions. */
bool vm_contains(const struct process *process, const void *bytes, size_t size);

/* Both return false if that is not possible now. A snapshot can be restored while the same process runs at the same
 * address. With `clock_continues`, the monotonic clock goes on from the time of the snapshot. */
bool vm_take_snapshot(struct process *process);
bool vm_restore(struct process *process, bool clock_continues);

/* Frees the snapshot, and the blocks that only it needs. */
void vm_drop_snapshot(struct process *process);

#endif
