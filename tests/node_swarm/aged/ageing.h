/* With --aged, a run begins with a *past*: visitors come and go, and deletes fill the space for tombstones. The drills
 * of drills.h follow, and then the phases of an ordinary run. The *young twin* is the same plan without that past, and
 * ends after the drills. */
#ifndef NODE_SWARM_AGED_AGEING_H
#define NODE_SWARM_AGED_AGEING_H

#include "node_swarm/basics.h"

/* Every honest credential allows these keys, and the oracle of the workload leaves them out, as it does heartbeats. */
#define AGEING_KEYS "k/~~"

/* What each kind of tombstones may always use, instead of a mebibyte. So a few hundred deletes fill the space. */
enum { AGEING_TOMBSTONE_RESERVE = 64 << 10 };

enum { AGEING_MACHINES_MAX = 5 }; /* because every machine pays for the past */

struct plan;

/* All zeros in the young twin. */
struct past_plan {
    unsigned visitors, crash_percent;
    uint64_t forget_after_us; /* of the visitors; 0: never */
    unsigned signers;         /* the certificates that one more visitor leaves in the stores */
    unsigned deletes;         /* of long keys: by those signers, or else by the machines */
};

struct ageing_plan {
    bool is_on;
    struct past_plan past;
    uint32_t max_members;         /* 0: the default */
    uint64_t disposable_machines; /* a set */
    uint64_t forget_after_us;     /* of these */
    bool has_steady_load;         /* during the random faults */
};

/* Draws plan.ageing, and adapts the stores to it. A guest may change both afterwards. */
void ageing_draw(struct plan *plan);
void ageing_print(const struct plan *plan);

/* Lives through the past, once the cluster has formed. Afterwards no visitor runs. */
void ageing_run_past(struct world *world);

/* Deletes a key under AGEING_KEYS at any node with a store. */
void ageing_delete(struct world *world, selkie_node *node, const char *key, bool is_ephemeral);

/* Deletes a key of the maximum length, which has this number. */
void ageing_delete_long_key(struct world *world, selkie_node *node, unsigned number);

/* Returns about what the past leaves in the file of a store. */
uint64_t ageing_store_bytes(const struct plan *plan);

/* About the size of the *edge*: the deletes of one hop, on whose order full stores may disagree (P39.7). */
uint64_t ageing_edge_bytes(const struct plan *plan);

/* Returns the most memory that the past and the steady load may take in a process. */
uint64_t ageing_memory_limit(const struct process *process);

#endif
