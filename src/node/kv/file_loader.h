/* Brings the entries of a file into the store: at the start, or later on purpose (P39.21, P39.23).
 *
 * Our file has *matched* if it is of our cluster and has had the whole store. A file of another cluster is *held*: we
 * do not overwrite it until the host has moved it away. The file is then *aside*, and we do not declare ourselves
 * synced, since the store may be in that file. A *partial* file was written while its member lacked entries. A *stale*
 * file is older than tombstones last. A *legacy* file is one of version 0.3. */
#ifndef SELKIE_NODE_KV_FILE_LOADER_H
#define SELKIE_NODE_KV_FILE_LOADER_H

#include "selkie/node.h"

/* See selkie_node_kv_load, selkie_node_kv_merge and selkie_node_kv_set_aside. */
int kv_file_load(selkie_node *node, const void *bytes, size_t size, enum selkie_kv_file *state);
int kv_file_merge(selkie_node *node, const void *bytes, size_t size, bool any_cluster, enum selkie_kv_file *state);
void kv_file_set_aside(selkie_node *node, bool is_aside);

/* See selkie_node_kv_merge_step. */
int kv_file_merge_step(selkie_node *node, const void *bytes, size_t size, bool any_cluster, enum selkie_kv_file *state);
void kv_file_merge_free(selkie_node *node);

#endif
