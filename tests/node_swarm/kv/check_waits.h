/* The invariants of confirmed writes. ../README.md explains the preconditions.
 *
 *   kv-wait     When a wait succeeds, each member that was listed as live throughout has the writes before it, and so
 *               has the synced part of the process's own file. A wait ends once and in time. It succeeds in a settled
 *               cluster in which all stores have space.
 *   kv-effect   A confirmed write takes effect: no wait succeeds after a write from before the first sync has lost to
 *               an earlier write whose time is more than a second in the process's future. That is reported once.
 *   kv-durable  A wait promises two disks, unless fewer members have a working file, and as many as it was asked for or
 *               reports. While fewer disks than that are lost, the settled cluster has the writes, or their rivals. */
#ifndef NODE_SWARM_KV_CHECK_WAITS_H
#define NODE_SWARM_KV_CHECK_WAITS_H

#include "node_swarm/basics.h"

struct kv_wait {
    uint64_t id; /* 0: none is open */
    uint64_t started_us;
    uint64_t members;                   /* the set of processes that were listed as live at the start */
    uint64_t generations[MACHINES_MAX]; /* of these */
    uint32_t disks;                     /* that it asks for; 0: the default */
    bool must_succeed;
};

void kv_wait(struct process *process, uint32_t disks, bool must_succeed);
void kv_on_waited(struct process *process, const struct selkie_kv_wait_result *result);

/* Is called twice a second. */
void kv_waits_check_deadline(struct process *process);

/* Checks that a process of the settled cluster has the confirmed writes. */
void kv_waits_check_durable(struct process *process);

#endif
