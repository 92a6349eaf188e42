/* The key-value store of a node on a background thread. The node's lock protects all of this. */
#ifndef SELKIE_THREAD_KV_H
#define SELKIE_THREAD_KV_H

#include "selkie/thread.h"

#include "base/list.h"

struct thread_kv {
    bool is_enabled;
    struct list watches;
    struct list waiters; /* the threads that are blocked in selkie_thread_kv_wait */
};

/* Like thread_call_begin, but returns FORKED or NO_KV instead of locking a node that has no store. */
int kv_call_begin(selkie_thread *thread, selkie_node **node);

/* Returns a copy for selkie_kv_entry_free, or NULL if out of memory. */
struct selkie_kv_entry *kv_entry_copy(const struct selkie_kv_entry *entry);

/* The callbacks of the host. */
void kv_on_changed(void *ctx, const struct selkie_kv_entry *entry);
void kv_on_synced(void *ctx);
void kv_on_waited(void *ctx, const struct selkie_kv_wait_result *result);

/* Frees the watches that the program has not ended. */
void kv_free_watches(struct thread_kv *kv);

#endif
