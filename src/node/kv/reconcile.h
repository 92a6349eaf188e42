/* Finds what a neighbour lacked at the start of a session (P39.15). Both ends do the same; this is one direction:
 *
 *     A                                                   B
 *     |---- Sums of its buckets ------------------------->|  notes the buckets that differ
 *     |<--- Lists of its hashes in those, ListsEnd -------|
 *     |---- Updates that are not listed, Checked -------->|
 *
 * A List only asks for entries. If the openings show that the stores are equal, only Checked is sent.
 *
 * A *bucket* has the entries whose hashes have the same top bits, and its *sum* is the sum of those hashes. An
 * *opening* is the first record of each end, with the count and the sum of its whole store. A session is *salted* if
 * both ends have a certificate: hashes are then mixed with a random number, so that no writer can make them collide. */
#ifndef SELKIE_NODE_KV_RECONCILE_H
#define SELKIE_NODE_KV_RECONCILE_H

#include "node/kv/link.h"

/* Call this when the neighbour's opening has arrived. */
void kv_reconcile_start(struct kv_link *link);

/* Writes our Sums, and then our Lists and ListsEnd once the neighbour's Sums have arrived. Returns false if the frame
 * has to end before all that can be sent now is written. */
bool kv_reconcile_write(const selkie_node *node, struct kv_link *link, struct selkie_writer *out);

/* Returns false if there are more sums than buckets. */
bool kv_reconcile_receive_sums(const selkie_node *node, struct kv_link *link, struct selkie_reader sums);

/* Returns false if the List is out of order. */
bool kv_reconcile_receive_list(selkie_node *node, struct kv_link *link, struct kv_range range,
                               struct selkie_reader hashes);
void kv_reconcile_receive_lists_end(const selkie_node *node, struct kv_link *link);

#endif
