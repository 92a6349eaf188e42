/* The invariants of the store's shared entries. history.h defines *rivals*; ../README.md explains the preconditions.
 *
 *   kv-intact    What a process shows was written like this, in this cluster. selkie_node_kv_next is sorted.
 *   kv-order     A write takes effect at its process at once, whatever the clocks say. Only a rival replaces a value.
 *                So with right clocks, the write that is later in simulated time wins.
 *   kv-survives  A value ends only by a rival or by its own timer, whatever happens to other members. The exception is
 *                a loaded value of a process that is not synced, if its wall clock says that the file is older than
 *                tombstones last, and a tombstone that is later than the whole file may have been collected.
 *   kv-no-gap    If none of its rivals is deleted or has expired, one of them follows a value directly.
 *   kv-ttl       A process keeps a copy for the time that it has announced, and no longer. A new copy has all of its
 *                TTL left, unless a wrong wall clock has aged it or its source. A TTL also runs while a machine is off.
 *   kv-final     A process never goes back to a write that has ended or lost, until its tombstone is collected. What a
 *                process knows passes to its successor with the file. Only a value that a wall clock has aged can
 *                return after it has expired.
 *   kv-changes   The calls of host.kv_changed add up to the entries. They may wait while allocations fail. */
#ifndef NODE_SWARM_KV_CHECK_ENTRIES_H
#define NODE_SWARM_KV_CHECK_ENTRIES_H

#include "history.h"
#include "node_swarm/trace.h"

/* What a process or a file knows about a key. */
struct kv_key_view {
    uint64_t known; /* the set of writes that it has had. It has one of them, or a write that wins against them */
    uint64_t ended; /* the set of values that it must not show again */
    uint8_t shown;

    /* Only for a process. */
    uint64_t ever_ended;      /* the set of values that it has seen deleted or replaced, however long ago */
    uint64_t kept;            /* the set of values for which it has refused a tombstone as a possible replay */
    uint8_t reported;         /* according to host.kv_changed */
    uint8_t own, awaited;     /* its latest write, and the latest one before its open wait */
    bool is_loaded;           /* `shown` came from its file */
    uint64_t since_us;        /* it shows `shown` since then */
    uint64_t expiry_local_us; /* of `shown`, on its monotonic clock */
};

/* How the wall clock of a process misjudges the age of a file. */
struct kv_file_age {
    uint64_t excess_us, deficit_us; /* at most */
    bool may_seem_old;              /* older than tombstones last */
};

/* Returns a zeroed view of all keys, which the caller frees. */
struct kv_key_view *kv_key_views_new(const struct world *world);
void kv_key_views_copy(const struct world *world, struct kv_key_view *to, const struct kv_key_view *from);

static inline struct subjects kv_about(unsigned key) {
    return (struct subjects){key + 1, 0};
}

/* Sets or deletes a key, and returns the node's error. */
int kv_entries_write(struct process *process, unsigned key, struct kv_write request);

/* Reads one key, or all keys, and checks what has changed. */
void kv_entries_observe(struct process *process, unsigned key);
void kv_entries_observe_all(struct process *process);

/* Returns true if a process shows this write of a key, or a state that can follow it. */
bool kv_entries_has(struct process *process, unsigned key, unsigned number);

/* Starts the view of a process from what its file is known to hold, and checks what it has loaded. */
void kv_entries_on_load(struct process *process, const struct kv_key_view *of_file, const struct kv_file_age *age);

void kv_entries_on_change(struct process *process, const struct selkie_kv_entry *entry);

/* Returns true if host.kv_changed has reported all that the process was last seen to show. */
bool kv_entries_are_reported(const struct process *process);

#endif
