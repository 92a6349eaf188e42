/* The program's access to entries: validates its writes, and has the public calls that only read.
 *
 * *Reserved* keys begin with SELKIE_KV_RESERVED_PREFIX, and have a size limit of their own. An entry is *visible* if it
 * has a value and is not hidden. A `text` parameter receives the error message, and may be NULL. */
#ifndef SELKIE_NODE_KV_ACCESS_H
#define SELKIE_NODE_KV_ACCESS_H

#include "selkie/node.h"

/* What a write may do. Each value allows all that the previous value does. */
enum kv_privilege { KV_UNPRIVILEGED, KV_MAY_BE_RESERVED, KV_MAY_EXCEED_LIMIT };

/* See selkie_node_kv_set and selkie_node_kv_delete. */
int kv_set_entry(selkie_node *node, const struct selkie_kv_entry *given, enum kv_privilege privilege);
int kv_delete_entry(selkie_node *node, const char *key, bool is_ephemeral, enum kv_privilege privilege);

#endif
