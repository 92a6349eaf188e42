/* The invariants of the store's shared entries. The first byte of a value says which write of its key it is.
 *
 * A write *replaces* every write of its key that its process had seen, and all that those replaced. Any other write is
 * a *rival* of a value, unless its version is lower, or it came earlier by more than the errors of the clocks. A write
 * is *fragile* if its process was restored from a VM snapshot and has not noticed that yet. When it notices,
 * it may lack its own writes for a moment, also the fragile ones. The writes that a restore makes it forget are fragile,
 * too, unless every machine has them: a member without them cannot tell the process that it has forgotten them.
 *
 *   kv-intact    What a process shows was written like this. selkie_node_kv_next is sorted and agrees with get.
 *   kv-final     No process shows a value again that it has seen deleted or replaced, nor one that was replaced by a
 *                write that it has seen. What a process has seen passes to its successor with the file, except for
 *                values with a TTL and the writes that a restored process may have taken back.
 *   kv-order     A write takes effect at its process at once, whatever the clocks say. Only a rival replaces a value.
 *   kv-survives  A process stops showing a value only if that is fragile, has expired, or has a rival. Together with
 *                kv-converge: a write survives while one process or one file has it.
 *   kv-no-gap    If all its rivals are lasting values, one of them follows directly: the key is not missing in between.
 *                As docs/kv.md says, this does not hold once a member has been at twice its limit,
 *                nor after an interrupted catch-up, which any fault or torn file of the last 10 s may have caused.
 *   kv-ttl       No process shows a value for longer than its TTL. It does not expire early, except on machines with
 *                wrong clocks, if there are several of those, or if one of them loads a file that it wrote alone.
 *   kv-changes   The calls of host.kv_changed add up to the entries. They may wait while allocations fail.
 *   kv-converge  After the faults, all processes with a store show the same entries, and have the same digest. */
#ifndef NODE_SWARM_KV_CHECK_ENTRIES_H
#define NODE_SWARM_KV_CHECK_ENTRIES_H

#include "node_swarm/basics.h"

#define KV_SHORT_TTL_MAX_US SELKIE_S(20) /* other TTLs outlast the run */

enum { KV_WRITES_PER_KEY = 64, KV_NO_WRITE = 0, KV_KEY_TEXT_SIZE = 16 };

/* The writes of a key count from 1, so that a set of them fits into 64 bits. */
struct kv_write {
    const struct process *process;
    uint64_t at_us, ttl_us;
    uint64_t time;     /* of its version, or an upper bound while it has not been seen */
    uint64_t replaces; /* a set of writes */
    uint32_t size;
    bool is_delete, is_fragile, is_refused;
};

struct kv_key {
    struct kv_write writes[KV_WRITES_PER_KEY];
    unsigned count;
};

/* What a process or a file knows about a key. */
struct kv_key_view {
    uint64_t dead;     /* the set of writes that it must never show */
    uint64_t since_us; /* it shows `shown` since then */
    uint8_t shown;
    uint8_t reported;     /* according to host.kv_changed */
    uint8_t own, awaited; /* its latest write, and the latest one before its open wait */
};

/* Keys are "k/000" and so on. */
const char *kv_key_text(unsigned key, char text[KV_KEY_TEXT_SIZE]);

/* Sets or deletes a key, and returns the node's error. `plan` needs only size, ttl_us and is_delete. */
int kv_entries_write(struct process *process, unsigned key, struct kv_write plan);

/* Reads one key, or all keys, and checks what has changed. */
void kv_entries_observe(struct process *process, unsigned key);
void kv_entries_observe_all(struct process *process);

/* Returns true if a process shows this write of a key, or a state that can follow it. */
bool kv_entries_has(struct process *process, unsigned key, unsigned number);

/* Adds a write to a view that is known to have it. */
void kv_entries_assume(const struct world *world, struct kv_key_view *view, unsigned key, unsigned number);

/* Starts the view of a process from what its file is known to hold, and checks what it has loaded. */
void kv_entries_inherit(struct process *process, const struct kv_key_view *of_file);

/* A process is about to be restored to this time. */
void kv_entries_on_restore(struct process *process, uint64_t snapshot_us);

void kv_entries_on_change(struct process *process, const struct selkie_kv_entry *entry);

/* Returns true if host.kv_changed has reported all that the process was last seen to show. */
bool kv_entries_are_reported(const struct process *process);

void kv_entries_check_settled(struct process *process, const struct process *first);

#endif
