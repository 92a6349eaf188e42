/* Expires entries and tombstones.
 *
 * In memory and on links a TTL needs no wall clock. Only the time for which a file lay on disk does, and a member that
 * expires an entry deletes it everywhere. So a loaded entry stays undecided until a neighbour has told its wall-clock
 * time. Meanwhile our own wall clock may hide the entry, but does not remove it. */
#ifndef SELKIE_NODE_KV_EXPIRY_H
#define SELKIE_NODE_KV_EXPIRY_H

#include "selkie/node.h"

/* Timer. */
void kv_expiry_run(selkie_node *node);

/* A link opens, and this is the neighbour's wall-clock time. */
void kv_expiry_decide(selkie_node *node, uint64_t neighbour_date);

#endif
