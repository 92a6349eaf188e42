/* Cluster names. Packets carry a four-byte hash of the name (P26.2). The hash protects against misconfiguration, but
 * not against attackers, because anybody who knows the name can compute it. */
#include "engine/cluster.h"

#include "base/cursor.h"
#include "base/hash.h"
#include "base/memory.h"

/* Writes the prefix with which each packet of this cluster starts: a fixed mark, and the low four bytes of the name's
 * hash, least significant first. Returns its size, or 0 if the name is NULL or empty, which means no prefix. */
size_t selkie_cluster_prefix(const char *name, unsigned char prefix[SELKIE_CLUSTER_PREFIX]) {
    /* All members must compute the same hash, so the key is fixed: "selkie cluster 1" in ASCII. */
    static const struct hash_key key = {{UINT64_C(0x632065696b6c6573), UINT64_C(0x312072657473756c), 0, 0}};
    size_t name_length = 0;
    while (name && name[name_length] != 0) {
        name_length++;
    }
    if (name_length == 0) {
        return 0;
    }
    uint64_t hash = hash_bytes(&key, name, name_length);
    prefix[0] = SELKIE_CLUSTER_MARK;
    for (unsigned i = 1; i < SELKIE_CLUSTER_PREFIX; i++, hash >>= 8) {
        prefix[i] = (unsigned char)(hash & 0xff);
    }
    return SELKIE_CLUSTER_PREFIX;
}

struct cluster cluster_named(const char *name) {
    struct cluster cluster;
    memset(&cluster, 0, sizeof cluster);
    cluster.prefix_size = (uint8_t)selkie_cluster_prefix(name, cluster.prefix);
    return cluster;
}

bool cluster_put_prefix(const struct cluster *cluster, struct selkie_writer *writer) {
    unsigned char *prefix = writer_take(writer, cluster->prefix_size);
    if (prefix) {
        memcpy(prefix, cluster->prefix, cluster->prefix_size);
    }
    return prefix != NULL;
}

bool cluster_get_prefix(const struct cluster *cluster, struct selkie_reader *reader) {
    const unsigned char *prefix = reader_take(reader, cluster->prefix_size);
    return prefix && memcmp(prefix, cluster->prefix, cluster->prefix_size) == 0;
}
