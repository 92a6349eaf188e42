/* Binds a file to its cluster (P39.23). The file has a salted fingerprint of the cluster's name with each of our keys,
 * and of the name alone if we accept plaintext. So a file matches if its member could have talked to us. */
#ifndef SELKIE_NODE_KV_FINGERPRINTS_H
#define SELKIE_NODE_KV_FINGERPRINTS_H

#include "selkie/bytes.h"
#include "selkie/node.h"

uint32_t kv_fingerprints_count(const selkie_node *node);
void kv_fingerprints_write(const selkie_node *node, uint64_t salt, struct selkie_writer *out);

/* Returns how many of our fingerprints are among those of a file. */
uint32_t kv_fingerprints_shared(const selkie_node *node, uint64_t salt, struct selkie_reader fingerprints);

#endif
