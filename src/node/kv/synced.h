/* Decides when this node has caught up. An empty store must not pass for the truth. */
#ifndef SELKIE_NODE_KV_SYNCED_H
#define SELKIE_NODE_KV_SYNCED_H

#include "selkie/node.h"

/* Returns true if this node has seeds other than itself and `lan`, and none of them has ever been a member. */
bool kv_are_seeds_silent(const selkie_node *node);

/* Timer. */
void kv_synced_run(selkie_node *node);

/* Calls host.kv_synced if that is due. Returns false otherwise. */
bool kv_synced_deliver(selkie_node *node);

#endif
