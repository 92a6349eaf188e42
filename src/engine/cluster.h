/* The prefix at the start of each packet of a named cluster. It keeps two clusters on one network apart (P26). */
#ifndef SELKIE_ENGINE_CLUSTER_H
#define SELKIE_ENGINE_CLUSTER_H

#include "selkie/codec.h"

#include "engine/plain.h"

struct cluster {
    unsigned char prefix[SELKIE_CLUSTER_PREFIX];
    uint8_t prefix_size; /* the size of the prefix; 0 if the cluster has no name */
};

/* Returns the cluster with this name. NULL and "" mean that it has no name. */
struct cluster cluster_named(const char *name);

/* The slow paths of cluster_put and cluster_get, for a cluster that has a name. */
bool cluster_put_prefix(const struct cluster *cluster, struct selkie_writer *writer);
bool cluster_get_prefix(const struct cluster *cluster, struct selkie_reader *reader);

/* Writes the prefix, if there is one. Returns false if it does not fit. */
static inline bool cluster_put(const struct cluster *cluster, struct selkie_writer *writer) {
    return !EXTENDED(cluster->prefix_size > 0) || cluster_put_prefix(cluster, writer);
}

/* Reads the prefix, if there is one. Returns false if the packet belongs to another cluster. */
static inline bool cluster_get(const struct cluster *cluster, struct selkie_reader *reader) {
    return !EXTENDED(cluster->prefix_size > 0) || cluster_get_prefix(cluster, reader);
}

#endif
