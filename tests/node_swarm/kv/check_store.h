/* The invariants of the store as a whole, and the state that all checks of the store share. ../README.md explains the
 * preconditions.
 *
 *   kv-synced    A process that lists a member which was synced before it started is not synced until it has every
 *                undisputed value that all synced processes have had since then. A process that knows no other member
 *                is not synced for 15 s, and a process with a file aside only after another one. The host is told once.
 *                After the faults, all are synced.
 *   kv-limit     A set that enlarges the store fails exactly if the store would exceed its limit, and a delete never
 *                fails for that. The store never grows beyond twice the limit. A node without a store refuses all.
 *   kv-converge  After the faults, all processes with space for the entries show the same ones, also while other
 *                processes are stalled. Once enough entries are deleted, those have them too. Only a relayed
 *                record that is refused as a possible replay needs the operator, and only while a counter shows that.
 *   kv-quiet     Then the stores exchange no more records, and open no more links. */
#ifndef NODE_SWARM_KV_CHECK_STORE_H
#define NODE_SWARM_KV_CHECK_STORE_H

#include "check_available.h"
#include "check_entries.h"
#include "check_ephemeral.h"
#include "check_waits.h"
#include "heartbeats.h"

#define KV_REPORT_DELAY_MAX_US SELKIE_MS(1400)

struct kv_history {
    struct draw draw;
    struct kv_key *keys;
    uint64_t writes, bytes; /* shared writes, and the size of all writes as the store counts it */
    uint64_t merged_us;     /* when a process last merged a file */
    uint64_t refused_us;    /* when a process last refused a possible replay, after the faults */
    uint32_t ephemeral_writes;
    bool clocks_drift;
    bool is_power_cut_due; /* after the next confirmed wait */
    bool makes_space;      /* the operator deletes entries until they fit into every store */
};

struct kv_view {
    struct kv_key_view *keys; /* NULL: the process has no store */
    struct kv_ephemeral_view ephemeral;
    struct kv_wait wait;
    struct available_view available;
    struct heartbeat_log heartbeats[SPACE_COUNT];
    uint64_t created_us, ended_us, synced_us; /* the last two are NEVER at first */
    uint64_t restored_us;                     /* from a VM snapshot; 0: never */
    uint64_t stalled_us;                      /* when it was last seen stalled; 0: never */
    uint64_t may_drop_from_us;                /* entries of its old file; NEVER: its file is not old */
    uint64_t highest_wall_clock;              /* before its wall clock was last set */
    uint64_t loaded_size;                     /* of its store, which may exceed every limit */
    uint64_t loaded_reserved_size;            /* likewise */
    uint64_t unreported_since_us;             /* 0: host.kv_changed is up to date */
    uint64_t scanned_hash;                    /* of its state when all keys were last read */
    uint64_t activity, datagrams_sent;        /* its counters, when kv-quiet was last checked */
    uint64_t replays_refused;                 /* its counter, when the operator last looked */
    bool has_written_before_sync;
    bool has_file_aside;  /* since its start */
    bool has_synced_file; /* it has loaded the whole file of a synced store */
    bool may_have_synced_file;
};

void kv_history_init(struct world *world);
void kv_history_free(struct world *world);

struct selkie_kv_status kv_status(const struct process *process);
uint64_t kv_generation(const struct process *process);

/* Returns NULL if no process has a store. */
struct process *kv_first_process_with_store(struct world *world);

/* Returns true if `other` runs with a store, and `process` lists its present identity as live. */
bool kv_lists_store(const struct process *process, const struct process *other);

/* Returns true if a member with a file aside has a source from which it may become synced. */
bool kv_is_any_synced_with_entries(struct world *world);

/* Returns the time since which a process could do its work. */
uint64_t kv_undisturbed_since(const struct process *process);

/* Returns the highest time that the wall clock of a process has shown. Call the second one before that clock is set. */
uint64_t kv_highest_wall_clock(const struct process *process);
void kv_before_clock_step(struct process *process);

/* Returns the most memory that the store of a process may take. */
uint64_t kv_memory_limit(const struct process *process);

/* Surround selkie_node_new. The second one loads the file, and returns the node's error. */
void kv_before_start(struct process *process);
int kv_after_start(struct process *process);
void kv_on_failed_start(struct process *process);
void kv_on_end(struct process *process);

/* Make a call and check its outcome. */
void kv_write_shared(struct process *process, unsigned key, struct kv_write request);
void kv_write_ephemeral(struct process *process, unsigned key, bool is_delete);

/* Endorses all records that need it, and returns the node's first error. */
int kv_endorse_all(struct process *process);
bool kv_has_orphans(const struct process *process);

void kv_on_change(struct process *process, const struct selkie_kv_entry *entry);
void kv_on_synced(struct process *process);

/* Reads all entries, and checks what has changed. */
void kv_observe_all(struct process *process);

/* Is called twice a second. */
void kv_check_process(struct process *process);
void kv_check_settled(struct world *world);

#endif
