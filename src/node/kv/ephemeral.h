/* Ephemeral entries follow their member: they are hidden while it is not active, and dropped after a minute. */
#ifndef SELKIE_NODE_KV_EPHEMERAL_H
#define SELKIE_NODE_KV_EPHEMERAL_H

#include "selkie/node.h"

/* Returns true if another member with exactly this identity is alive or suspect, and then fills in *member. */
bool kv_find_active(const selkie_node *node, const struct selkie_inet *identity, struct selkie_member *member);

/* Hides or shows the entries of the member with this identity, if it has any. */
void kv_ephemeral_show(selkie_node *node, const struct selkie_inet *identity, bool is_active);

/* Timer: drops the writers that have been hidden for too long. No report may be pending. */
void kv_ephemeral_run(selkie_node *node);

#endif
