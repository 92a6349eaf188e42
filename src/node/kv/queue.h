/* The entries that some *receiver*, a link or the file, is still to get (P39.14). The queue is intrusive and has each
 * entry once, so a slow receiver costs no memory, and gets only the last of several writes to a key.
 *
 * entry->due has a bit for each receiver that has yet to get the entry. Each receiver has a *cursor*: the place in the
 * queue from which it continues. */
#ifndef SELKIE_NODE_KV_QUEUE_H
#define SELKIE_NODE_KV_QUEUE_H

#include "node/kv/entry.h"

enum { KV_FILE_RECEIVER = 0, KV_RECEIVERS = 41 };

/* Sets of receivers have a bit for each. */
#define KV_FILE_BIT UINT64_C(1)
#define KV_ALL_LINKS (~KV_FILE_BIT)

/* Not a receiver: marks the certificates that a merge in steps has read. That merge cannot use KV_FILE_BIT, because a
 * rewrite of our file between its steps forgets the certificates with that bit. */
#define KV_MERGE_BIT (UINT64_C(1) << KV_RECEIVERS)

struct kv_queue {
    struct list entries;
    struct kv_entry *cursors[KV_RECEIVERS]; /* no earlier entry is due for this receiver; NULL: none is */
    uint64_t receivers;                     /* that are subscribed */
};

/* Both discard what is due for the receiver. A subscribed receiver gets all later changes. */
void kv_queue_subscribe(selkie_node *node, unsigned receiver);
void kv_queue_unsubscribe(selkie_node *node, unsigned receiver);

/* Makes an entry due for those of these receivers that are subscribed. */
void kv_queue_offer(selkie_node *node, struct kv_entry *entry, uint64_t receivers);
void kv_queue_remove(selkie_node *node, struct kv_entry *entry);

/* Returns false if nothing is due for the receiver. */
bool kv_queue_may_have(const selkie_node *node, unsigned receiver);

/* Writes an entry, after its certificate if the receiver lacks that. */
void kv_queue_write_entry(const selkie_node *node, unsigned receiver, const struct kv_entry *entry,
                          struct selkie_writer *out);

/* Writes the entries that are due for a receiver. Returns false if `out` is full before that is done. */
bool kv_queue_write(selkie_node *node, unsigned receiver, struct selkie_writer *out);

#endif
