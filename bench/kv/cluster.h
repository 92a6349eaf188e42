/* A simulated cluster of nodes with the key-value store, and what the cases measure in it.
 *
 * Datagrams are encrypted and take 1 to 3 ms, and each member sends at most 100 Mbit/s. Bytes include IP and UDP
 * headers. An entry has a key of 20 bytes and a value of 80. */
#ifndef BENCH_KV_CLUSTER_H
#define BENCH_KV_CLUSTER_H

#include "bench/common.h"
#include "selkie/sim_node.h"

enum { ENTRY_SIZE = 100, WRITES_MAX = 1 << 18 };

struct buffer {
    unsigned char *bytes;
    size_t size;
};

struct member {
    struct cluster *cluster;
    selkie_node *node; /* NULL: it does not run */
    struct buffer file, temporary;
};

struct write {
    uint64_t at_us, everywhere_at_us; /* the second is 0 until all members that ran then have it */
    uint32_t missing;
};

struct cluster_plan {
    uint32_t members; /* that start at once */
    uint32_t newcomers;
    bool has_no_store, has_files;
};

struct cluster {
    struct cluster_plan plan;
    struct selkie_sim_nodes nodes;
    selkie_sim *sim;
    struct member *members;
    uint32_t running;
    struct write *writes;
    uint32_t write_count;
    uint64_t random;
    uint64_t bytes_sent;
    uint64_t memory; /* of all nodes, with the overhead of glibc's malloc */
};

/* Returns a cluster that has formed and is at rest. */
struct cluster *cluster_new(struct cluster_plan plan);
void cluster_free(struct cluster *cluster);

uint32_t cluster_random_member(struct cluster *cluster); /* one that runs */
struct selkie_kv_status cluster_status(const struct cluster *cluster, uint32_t member);

/* Keys are numbers. */
void cluster_set(struct cluster *cluster, uint32_t member, uint32_t key);
void cluster_delete(struct cluster *cluster, uint32_t member, uint32_t key);

/* Returns the index of the write that a member shows for a key, or UINT32_MAX. */
uint32_t cluster_get(const struct cluster *cluster, uint32_t member, uint32_t key);

/* Lets random members write the keys below `count`, and runs until the cluster is at rest. */
void cluster_fill(struct cluster *cluster, uint32_t count);

/* Runs until all running members have the same entries. Returns the seconds, or infinity after two minutes. */
double cluster_until_converged(struct cluster *cluster);

/* Runs for a time, and returns the bytes that all members have sent per second. */
double cluster_traffic(struct cluster *cluster, uint64_t duration_us);

/* Returns a quantile of the milliseconds until all had a write, for those from index `first` on. */
double cluster_latency(const struct cluster *cluster, uint32_t first, double fraction);

#endif
