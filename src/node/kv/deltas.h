/* Deltas: the entries of one writer between two times. They spread writes, fill newcomers and heal partitions. */
#ifndef SELKIE_NODE_KV_DELTAS_H
#define SELKIE_NODE_KV_DELTAS_H

#include "node/kv/backlog.h"

/* Writes the deltas that are due. Returns false if the buffer is full first. */
bool kv_deltas_write(selkie_node *node, struct kv_backlog *backlog, struct selkie_writer *out);

/* Applies a delta from the neighbour with this backlog. Returns 0, KV_FULL or NO_MEMORY. After an error, the version
 * vector covers only the entries that were applied. */
int kv_delta_receive(selkie_node *node, struct kv_backlog *backlog, struct kv_record *delta);

/* Handles a record with the neighbour's time for a writer. */
void kv_vector_receive(selkie_node *node, struct kv_backlog *backlog, const struct kv_record *record);

#endif
