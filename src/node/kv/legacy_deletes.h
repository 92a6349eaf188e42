/* Keeps the deletes that a file of version 0.3 has no tombstones for (P39.28). That version has two more ways to record
 * a delete. A *List* names the entries of a writer that remain. And its *version vector* has a time for each writer, up
 * to which every write is either in the file or deleted.
 *
 * A *writer* is a process of version 0.3, and its number is the tag of its entries. A *delta* is a run of its
 * writes. */
#ifndef SELKIE_NODE_KV_LEGACY_DELETES_H
#define SELKIE_NODE_KV_LEGACY_DELETES_H

#include "selkie/node.h"

#include "node/kv/file_format.h"

/* Sorted by writer and time. */
struct kv_legacy_versions {
    struct kv_legacy_version *all;
    size_t count;
};

/* Applies the Lists, and keeps the vector for this run. Call it after all updates of the file are loaded: version 0.3
 * never accepted a version again that a List had removed, so the order does not matter. Returns 0 or NO_MEMORY. */
int kv_legacy_deletes_load(selkie_node *node, const struct kv_file_reader *reader);

/* For an update whose key we lack. If the vector says that it was deleted, makes it a tombstone and returns true. */
bool kv_legacy_deletes_apply(const selkie_node *node, struct kv_update *update);

void kv_legacy_deletes_free(selkie_node *node);

#endif
