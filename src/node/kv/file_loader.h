/* Loads the file of an earlier run. */
#ifndef SELKIE_NODE_KV_FILE_LOADER_H
#define SELKIE_NODE_KV_FILE_LOADER_H

#include "selkie/node.h"

/* See selkie_node_kv_load. */
int kv_file_load(selkie_node *node, const void *bytes, size_t size, enum selkie_kv_file *state);

#endif
