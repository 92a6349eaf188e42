/* The invariant of ephemeral entries. Their values are serial numbers that count up across the cluster, and their keys
 * are also those of shared entries.
 *
 *   kv-ephemeral  A process shows an ephemeral entry only as one of the member that wrote it, and only while it lists
 *                 that member as live. Meanwhile the value never goes back, and only its member removes it. After the
 *                 faults, every process shows exactly the entries of the running processes. */
#ifndef NODE_SWARM_KV_CHECK_EPHEMERAL_H
#define NODE_SWARM_KV_CHECK_EPHEMERAL_H

#include "node_swarm/basics.h"

enum { KV_EPHEMERAL_KEYS = 3, KV_EPHEMERAL_SIZE = 10 };

/* What a process knows about one key of the member at one address. Serial numbers count from 1. */
struct kv_ephemeral_slot {
    uint32_t shown, reported;
    uint32_t lowest;     /* that it may still show */
    uint32_t written_ms; /* of the value that it showed last */
    const struct process *owner;
    uint64_t generation, reported_generation;
};

struct kv_ephemeral_view {
    struct kv_ephemeral_slot slots[KV_EPHEMERAL_KEYS][ADDRESSES_MAX];
    uint32_t own[KV_EPHEMERAL_KEYS];       /* its own values; 0: none */
    uint32_t latest[KV_EPHEMERAL_KEYS];    /* the serial number of its latest set or delete */
    uint64_t latest_us[KV_EPHEMERAL_KEYS]; /* the time of that */
    uint32_t forgotten[KV_EPHEMERAL_KEYS]; /* the serial number of the latest write that may outrank its later ones */
};

/* Returns the node's error. */
int kv_ephemeral_write(struct process *process, unsigned key, bool is_delete);

void kv_ephemeral_observe_all(struct process *process);
void kv_ephemeral_on_change(struct process *process, const struct selkie_kv_entry *entry);

/* A member that was not live starts anew, because its entries may have been dropped with their versions. */
void kv_ephemeral_on_member_change(struct process *process, enum selkie_node_change change,
                                   const struct selkie_node_member *member);

/* The process was restored from a VM snapshot, and had this view before. */
void kv_ephemeral_on_restore(struct process *process, const struct kv_ephemeral_view *before);

/* Returns true if host.kv_changed has reported all that the process was last seen to show. */
bool kv_ephemeral_are_reported(const struct process *process);

void kv_ephemeral_check_settled(struct process *process);

#endif
