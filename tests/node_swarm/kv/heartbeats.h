/* The workload during a breakage. Every process writes a rising serial number to an ordinary key and to a reserved key.
 * Nobody else writes these keys, so no clock and no rival can excuse a write that does not arrive.
 *
 *   kv-reserved  A write to a reserved key does not change the size of the store, and succeeds while the reserved keys
 *                fit into the limit, even if the store is full or stalled. They never take more than twice the limit.
 *                kv-available checks that the write arrives. */
#ifndef NODE_SWARM_KV_HEARTBEATS_H
#define NODE_SWARM_KV_HEARTBEATS_H

#include "node_swarm/basics.h"

enum key_space { SPACE_ORDINARY, SPACE_RESERVED, SPACE_COUNT };

enum { HEARTBEATS_MAX = UINT8_MAX };

struct heartbeats {
    bool is_continuous;                /* otherwise each process writes only a few times, and the store becomes quiet */
    uint32_t value_sizes[SPACE_COUNT]; /* at most. 0: the stores have no space for these keys */
    bool are_ephemeral[SPACE_COUNT];
    uint64_t sizes[SPACE_COUNT]; /* the most that all heartbeats and the ballast count so far */
    uint64_t size_before;        /* of the largest store */
    uint64_t ballast_due;        /* bytes that the victim has yet to write */
};

/* The successful writes of a process to one key. */
struct heartbeat_log {
    unsigned count;
    uint64_t written_us[HEARTBEATS_MAX];
};

/* Plans for up to this many machines with a store. */
void heartbeats_start(struct world *world, unsigned store_count);

bool heartbeats_own_key(const char *key);

/* Returns the time of the writer's first heartbeat that the reader lacks, or NEVER. */
uint64_t heartbeats_missing_since(const struct process *reader, const struct process *writer, enum key_space space);

#endif
