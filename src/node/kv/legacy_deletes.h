/* Applies the Lists in a file of version 0.3 (P39.28). That version recorded a delete that it had learned of by
 * anti-entropy as a List of the entries that remained. */
#ifndef SELKIE_NODE_KV_LEGACY_DELETES_H
#define SELKIE_NODE_KV_LEGACY_DELETES_H

#include "selkie/node.h"

#include "node/kv/file_reader.h"

/* Call this after all updates of the file are loaded: version 0.3 never accepted a version again that a List had
 * removed, so the order does not matter. Returns 0 or NO_MEMORY. */
int kv_legacy_deletes_load(selkie_node *node, struct kv_file_reader reader);

#endif
