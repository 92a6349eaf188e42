/* Propagation latency: how long events take to reach the members. selkie/node.h includes this file.
 *
 * One of the nodes with selkie_node_options.propagation_every_us sends a marker: a tiny event that is not delivered to
 * programs. About five members acknowledge it. Each latency sample is the time from sending the marker until an ack
 * arrives, on the sender's clock. The next marker carries these samples to all nodes, so every node has the figures of
 * the whole cluster. */
#ifndef SELKIE_PROPAGATION_H
#define SELKIE_PROPAGATION_H

#include "selkie/basics.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* The limits of selkie_node_options.propagation_every_us. */
#define SELKIE_PROPAGATION_EVERY_MIN SELKIE_S(1)
#define SELKIE_PROPAGATION_EVERY_MAX SELKIE_S(3600)
#define SELKIE_PROPAGATION_BUCKETS 11u /* of the histogram */

/* A histogram of the samples that a node has received since its creation. They are rounded up to milliseconds. */
struct selkie_node_propagation {
    size_t struct_size;
    uint64_t up_to_us[SELKIE_PROPAGATION_BUCKETS]; /* upper bound of each bucket, ascending. The last is UINT64_MAX */
    uint64_t counts[SELKIE_PROPAGATION_BUCKETS];   /* samples per bucket; not cumulative */
    uint64_t sum_us;                               /* of all samples */

    uint64_t latest_count;      /* samples in the latest measurement; 0: none yet */
    uint64_t latest_slowest_us; /* the largest of these samples */
    uint64_t latest_at_us;      /* when they arrived, on the clock of host.now */
};

/* Copies the histogram. selkie_node_metrics exports it as selkie_propagation_seconds. */
#define selkie_node_get_propagation(node, propagation)                                                                 \
    selkie_node_get_propagation_((node), (propagation), sizeof *(propagation))
SELKIE_API void selkie_node_get_propagation_(const selkie_node *node, struct selkie_node_propagation *propagation,
                                             size_t struct_size);

#ifdef __cplusplus
}
#endif
#endif
