/* The oracle of the store: all shared writes of a run, and what can be concluded about them from outside the nodes.
 *
 * The first byte of a value says which write of its key it is. The versions that the nodes report are never read.
 * Instead, the oracle orders writes as docs/kv.md promises: a write replaces what its process had seen, and otherwise
 * the later wall-clock time wins. The swarm knows each wall clock, but it cannot see tombstones. So it has a range for
 * the time of a write, which is wide only if the write may have followed a tombstone from a clock that was ahead. */
#ifndef NODE_SWARM_KV_HISTORY_H
#define NODE_SWARM_KV_HISTORY_H

#include "node_swarm/credentials/operator.h"
#include "refusals.h"

#define KV_SHORT_TTL_MAX_US SELKIE_S(20) /* other TTLs outlast the run */
#define KV_SKEW_US SELKIE_S(1)           /* a member takes a time that is further ahead for a time from the future */
#define KV_TTL_ROUNDING_US SELKIE_MS(50) /* a TTL may be rounded at each hop */

/* The writes of a key count from 1, so that a set of them fits into 64 bits. */
enum { KV_WRITES_PER_KEY = 64, KV_NO_WRITE = 0, KV_KEY_TEXT_SIZE = 16 };

/* Iterates over the numbers in a set of writes. */
#define FOR_EACH_WRITE(set, name)                                                                                      \
    for (uint64_t rest_##name = (set), name;                                                                           \
         rest_##name != 0 && (name = (uint64_t)__builtin_ctzll(rest_##name), true); rest_##name &= rest_##name - 1)

struct kv_write {
    /* What the program asks for. */
    uint64_t ttl_us;
    uint32_t size;
    bool is_delete;

    const struct process *process;
    uint64_t at_us;
    bool is_before_sync;
    bool is_lasting; /* its tombstone must have the long lifetime */

    uint64_t replaces;                   /* the set of writes that its process had seen, and that those replaced */
    uint64_t earliest_time, latest_time; /* the range of its wall-clock time, for comparing concurrent writes */

    uint64_t earliest_expiry_us; /* of any copy. Only a wrong wall clock lowers it */
    uint64_t latest_expiry_us;   /* of the copies that were seen */
    bool was_aged;               /* a wall clock may have aged a copy, when a file was read */

    struct signer signer;
    uint64_t revoked_before; /* of a revocation that is earlier than the write, or 0 */
    uint64_t endorsers;      /* the set of machines that may have signed a copy */
    bool may_be_orphan;      /* which is not replicated until it is endorsed */
    bool may_return;         /* after a later write that became an orphan */

    bool is_reported; /* a process that had the write has left, and has said that its writes may be lost */
    bool is_confirmed;
    uint64_t awaited_since_us; /* the start of a wait that confirmed it */
    unsigned disks;            /* that this wait promised */
};

struct kv_key {
    struct kv_write writes[KV_WRITES_PER_KEY];
    unsigned count;
    uint64_t differs_since_us; /* between stores, after the faults */
    struct kv_refusal refusal; /* the latest */
    uint64_t yielding;         /* the set of revoked writes that a member may have had in its future */
    uint64_t accepted;         /* the set of writes that were not refused */
};

/* Keys are "k/000" and so on. */
const char *kv_key_text(unsigned key, char text[KV_KEY_TEXT_SIZE]);

/* Returns the number of keys if the text is no key of the workload. */
unsigned kv_key_number(const struct world *world, const char *text);

struct kv_write *kv_write_of(const struct world *world, unsigned key, uint64_t number);

/* Adds a write that a process is about to make, and returns its number. `request` has its first three fields. */
unsigned kv_history_add(struct process *process, unsigned key, struct kv_write request);

/* Returns the *rivals* of a write: the set of other writes that may win against it. */
uint64_t kv_rivals(const struct world *world, unsigned key, uint64_t number);

/* Returns true if a write certainly has a later time than the other. */
bool kv_is_above(const struct world *world, unsigned key, uint64_t number, uint64_t other);

/* Returns the writes of a set that may be tombstones somewhere: the deletes, and the values that may have expired. */
uint64_t kv_tombstones(const struct world *world, unsigned key, uint64_t writes);

/* Returns the earliest time at which any member may collect the tombstone of a write, or NEVER. */
uint64_t kv_collection_time(const struct world *world, const struct kv_write *write);

/* Returns true if a store that once had a write may now show `shown`, which may be KV_NO_WRITE. */
bool kv_can_follow(const struct world *world, unsigned key, unsigned number, unsigned shown);

/* Returns true if the tombstone of a write, or of one of its rivals, may have been collected. */
bool kv_may_be_forgotten(const struct world *world, unsigned key, unsigned number);

/* Notes that a file, which may hold these writes, is read with a wall clock that overstates its age by `excess_us`. */
void kv_history_age(const struct world *world, unsigned key, uint64_t writes, uint64_t excess_us);

/* Credentials are about to end (operator_retires): by a revocation with this `before`, or with NEVER otherwise. */
void kv_history_on_retirement(struct world *world, uint64_t before);

/* The wall clock of a process is new, or has stepped. Revoked writes that are in its future lose their order. */
void kv_history_on_clock(const struct process *process);

/* Returns true if a write may be an orphan that still waits for its endorsement. */
bool kv_may_be_orphan(const struct world *world, unsigned key, unsigned number);

/* Returns by how much a time that the nodes measure, with their drifting clocks, may be off. */
uint64_t kv_time_tolerance_us(const struct world *world);

#endif
