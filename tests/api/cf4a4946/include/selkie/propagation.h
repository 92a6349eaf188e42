/* How long events take to reach the members. selkie/node.h includes this file.
 *
 * One of the nodes with selkie_node_options.propagation_every_us sends a marker: a tiny event that no program gets.
 * About five members confirm it. A delay is the time from sending the marker until a confirmation is back, on the clock
 * of the sender. The next marker tells these delays to all nodes, so each has those of the whole cluster. */
#ifndef SELKIE_PROPAGATION_H
#define SELKIE_PROPAGATION_H

#include "selkie/basics.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

#define SELKIE_PROPAGATION_EVERY_MIN SELKIE_S(1)
#define SELKIE_PROPAGATION_EVERY_MAX SELKIE_S(3600)
#define SELKIE_PROPAGATION_BUCKETS 11u

/* A histogram of the delays that a node learned since it was created. They are rounded up to milliseconds. */
struct selkie_node_propagation {
    size_t struct_size;
    uint64_t up_to_us[SELKIE_PROPAGATION_BUCKETS]; /* the limit of each bucket, ascending. The last is UINT64_MAX */
    uint64_t counts[SELKIE_PROPAGATION_BUCKETS];   /* delays up to that limit, and above the one before */
    uint64_t sum_us;                               /* of all delays */

    uint64_t latest_count;      /* how many delays the node learned last; 0: none yet */
    uint64_t latest_slowest_us; /* the longest of them */
    uint64_t latest_at_us;      /* when it learned them, in the time of host.now */
};

/* Copies the histogram. selkie_node_metrics has it as selkie_propagation_seconds. */
#define selkie_node_get_propagation(node, propagation)                                                                 \
    selkie_node_get_propagation_((node), (propagation), sizeof *(propagation))
SELKIE_API void selkie_node_get_propagation_(const selkie_node *node, struct selkie_node_propagation *propagation,
                                             size_t struct_size);

#ifdef __cplusplus
}
#endif
#endif
