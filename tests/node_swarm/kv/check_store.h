/* The invariants of the store as a whole, and the state that all checks of the store share.
 *
 *   kv-synced  A process that lists a member which was synced before it started is not synced until it has every
 *              undisputed value that all synced processes have had since then. If it is the older one, its paths to
 *              all must have been reliable, and the member must not have moved. A process that knows no other member
 *              is not synced for 15 s. The host is told once. After the faults, all are synced.
 *   kv-wait    When a wait succeeds, each member that was listed as live throughout has the writes before it, and so
 *              has the synced part of the file. A wait ends once and in time, and succeeds in a settled cluster,
 *              unless a machine was restored: its idle links notice that only at the next write. Once a wait has
 *              failed with RESET, later waits do not cover the writes from before the restore was noticed.
 *   kv-file    A file loads as intact unless it was cut or damaged. It holds what its process showed half a second
 *              earlier while the disk worked, or when it was drained or the status said that it was flushed.
 *   kv-limit   A set that enlarges the store fails exactly if the store would exceed its limit, and a delete never
 *              fails for that. The store never grows beyond twice the limit. A node without a store refuses all. */
#ifndef NODE_SWARM_KV_CHECK_STORE_H
#define NODE_SWARM_KV_CHECK_STORE_H

#include "check_entries.h"
#include "check_ephemeral.h"

struct kv_history {
    struct draw draw;
    struct kv_key *keys;
    uint64_t writes, bytes; /* shared writes, and the size of all writes as the store counts it */
    uint32_t ephemeral_writes;
    uint64_t wrong_clocks;   /* the set of machines whose wall clock was wrong at some time */
    uint64_t clock_error_us; /* the largest such error */
    uint64_t interrupted_us; /* the latest fault, or start with a torn file; 0: none */
    bool clocks_drift, has_stalled, has_restored, has_loaded_wrong_dates;
};

struct kv_wait {
    uint64_t id; /* 0: none is open */
    uint64_t started_us;
    uint64_t members;                   /* the set of processes that were listed as live at the start */
    uint64_t generations[MACHINES_MAX]; /* of these */
    bool must_succeed;
};

struct kv_view {
    struct kv_key_view *keys; /* NULL: the process has no store */
    struct kv_ephemeral_view ephemeral;
    struct kv_write *latest_delete; /* unless a value has followed */
    struct kv_wait wait;
    uint64_t created_us, ended_us, synced_us; /* the last two are NEVER at first */
    uint64_t unreported_since_us;             /* 0: host.kv_changed is up to date */
    uint64_t scanned_hash;                    /* of its state when all keys were last read */
    uint64_t restored_us;                     /* from a VM snapshot; 0: never */
    uint64_t restores_noticed;                /* the node's counter when it was last restored */
};

/* Returns a zeroed view of all keys, which the caller frees. */
struct kv_key_view *kv_key_views_new(const struct world *world);
void kv_key_views_copy(const struct world *world, struct kv_key_view *to, const struct kv_key_view *from);

void kv_history_init(struct world *world);
void kv_history_free(struct world *world);

/* Notes that the wall clock of a machine is off by this much. */
void kv_on_wrong_clock(struct world *world, const struct machine *machine, uint64_t error_us);

/* Returns how far two monotonic clocks can have drifted apart. */
uint64_t kv_clock_drift_us(const struct world *world);

/* Returns true if the precondition of kv-no-gap does not hold. */
bool kv_may_have_gaps(struct world *world);

bool kv_is_restored_unawares(const struct process *process);

/* Returns the most memory that the store of a process may take. */
uint64_t kv_memory_limit(const struct process *process);

/* Surround selkie_node_new. The second one loads the file, and returns the node's error. */
void kv_before_start(struct process *process);
int kv_after_start(struct process *process);
void kv_on_failed_start(struct process *process);
void kv_on_end(struct process *process);

/* Make a call and check its outcome. */
void kv_write_shared(struct process *process, unsigned key, struct kv_write write);
void kv_write_ephemeral(struct process *process, unsigned key, bool is_delete);
void kv_wait(struct process *process);

void kv_on_change(struct process *process, const struct selkie_kv_entry *entry);
void kv_on_synced(struct process *process);
void kv_on_waited(struct process *process, const struct selkie_kv_wait_result *result);

/* Is called twice a second. */
void kv_check_process(struct process *process);
void kv_check_settled(struct world *world);

#endif
