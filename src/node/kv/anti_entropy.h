/* Anti-entropy finds the entries that another member knows to be dead, without tombstones:
 *
 *     A                                      B
 *     |<-- digest of all entries ------------|
 *     |--- sums of ranges, if A's differs -->|
 *     |<-- lists, where B's sums differ -----|  A drops the entries of these ranges that are not listed
 *
 * It never adds an entry: deltas do that. */
#ifndef SELKIE_NODE_KV_ANTI_ENTROPY_H
#define SELKIE_NODE_KV_ANTI_ENTROPY_H

#include "node/kv/backlog.h"

/* Write sums from a cursor that starts zeroed, or the queued lists. They return false if there are more than fit the
 * buffer, or than the receiver should handle at once. */
bool kv_sums_write(const selkie_node *node, struct kv_range *cursor, struct selkie_writer *out);
bool kv_lists_write(const selkie_node *node, struct kv_backlog *backlog, struct selkie_writer *out);

/* Queues a list for the neighbour, if our sum differs. */
void kv_sum_receive(selkie_node *node, struct kv_backlog *backlog, const struct kv_record *sum);

/* Drops the entries that are not listed, and tells the other backlogs. Returns their number. */
uint64_t kv_list_receive(selkie_node *node, const struct kv_backlog *source, struct kv_record *list);

#endif
