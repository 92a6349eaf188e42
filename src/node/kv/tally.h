/* Sums up what the members have answered about our mark. waits.h has the terms, and confirmations.h the state. */
#ifndef SELKIE_NODE_KV_TALLY_H
#define SELKIE_NODE_KV_TALLY_H

#include "node/kv/confirmations.h"

struct kv_confirmation kv_confirmation_of(const selkie_node *node, const struct selkie_member *member);

/* Returns false for a member whose file would only be a second one on our own machine. */
bool kv_is_further_disk(const selkie_node *node, const struct selkie_inet *member);

/* Sums up the confirmations of all active members that may have a store. A member that has not answered counts with the
 * number 0. */
void kv_tally_renew(selkie_node *node);

/* Returns how many machines of the tally have this number in a file. */
uint32_t kv_tally_count_disks(const selkie_node *node, uint64_t number);

#endif
