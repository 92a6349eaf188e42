/* Writes the changes of `selkie keys` to the key file, without blocking the loop. */
#ifndef SELKIE_AGENT_KEY_WRITER_H
#define SELKIE_AGENT_KEY_WRITER_H

#include "selkie/node.h"

/* Implements host.store_keys. Once the file is written, it updates the agent's copy of the keys. */
const char *key_writer_store(void *ctx, const struct selkie_node_key_change *change);

#endif
