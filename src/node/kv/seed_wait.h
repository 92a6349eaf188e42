/* Keeps a member that cannot reach its cluster from beginning a new store (P39.29). The list of seeds says whom to
 * expect, and the census counts them.
 *
 * A member *lacks* its seeds if fewer than half of them answer. It *waits* for its seeds also if too many of those that
 * answer lack their own. Both apply only until it has had a store with entries. The seeds are *silent* if none has
 * ever answered. */
#ifndef SELKIE_NODE_KV_SEED_WAIT_H
#define SELKIE_NODE_KV_SEED_WAIT_H

#include "selkie/node.h"

struct kv_seed_wait {
    bool is_initialized; /* by selkie_node_kv_init, in this run or in that of our file */
    bool has_reached_seed;
    bool lacks_seeds; /* as of the latest run of the timer, for our member data */
    bool is_logged;
    uint64_t seed_reached_at; /* when a seed first answered */
    uint64_t search_at;       /* when we may next ask for seeds that are gone */
};

/* As selkie_kv_status.are_seeds_silent and waits_for_seeds. */
bool kv_are_seeds_silent(const selkie_node *node);
bool kv_waits_for_seeds(const selkie_node *node);

/* See selkie_node_kv_init. */
void kv_seed_wait_end(selkie_node *node);

/* Timer. */
void kv_seed_wait_run(selkie_node *node);

#endif
