/* The entries of the store, with their indexes and sums. Only this file adds and removes entries. */
#ifndef SELKIE_NODE_KV_ENTRIES_H
#define SELKIE_NODE_KV_ENTRIES_H

#include "node/kv/entry.h"
#include "node/kv/records.h"

#define KV_TOMBSTONE_US SELKIE_S(60)

struct kv_entries {
    struct kv_tree *visible, *invisible; /* by name. Readers never have to skip tombstones or hidden entries */
    struct kv_tree *expiring[KV_KINDS];  /* by expiry, or by date if UNDECIDED */
    uint64_t visible_count, tombstone_count;
    uint64_t size, tombstone_size; /* as counted against the limit */
    uint64_t file_bytes;           /* about what the shared entries take in a file */
    uint64_t added_bytes;          /* the same, for all entries ever added */
    uint64_t digest;               /* the sum of the writers that are not hidden */
};

/* What makes an entry unique. */
struct kv_name {
    const char *key;
    size_t key_size;
    const struct selkie_inet *member; /* NULL: the shared entry */
};

static inline uint64_t kv_cost(size_t key_size, size_t value_size) {
    return SELKIE_KV_ENTRY_COST + key_size + value_size;
}

/* These return NULL if there is no such entry. */
struct kv_entry *kv_entries_find(const selkie_node *node, const struct kv_name *name); /* also an invisible entry */
struct kv_entry *kv_entries_next_visible(const selkie_node *node, const struct kv_name *after);
struct kv_entry *kv_entries_after(const struct kv_writer *writer, uint64_t time);
struct kv_entry *kv_entries_first_expiring(const selkie_node *node, enum kv_kind kind);

struct kv_name kv_entry_name(const struct kv_entry *entry);
struct kv_name kv_item_name(const struct kv_writer *writer, const struct kv_item *item);

/* Returns false if replacing `old`, which may be NULL, would enlarge the store beyond this limit. */
bool kv_entries_fit(const selkie_node *node, const struct kv_entry *old, const struct kv_item *item, uint64_t limit);

/* Adds an entry in place of `old`, the entry with its name or NULL. The item may point into `old`. It is up to the
 * caller to advance the writer's time. Returns false, and changes nothing, if out of memory. */
bool kv_entries_put(selkie_node *node, struct kv_writer *writer, struct kv_entry *old, const struct kv_item *item);

/* Removes an entry without a successor. */
void kv_entries_remove(selkie_node *node, struct kv_entry *entry);

/* Change a value in place. */
void kv_entries_set_expiry(selkie_node *node, struct kv_entry *entry, enum kv_kind kind, uint64_t expires_at);
void kv_entries_set_time(selkie_node *node, struct kv_entry *entry, uint64_t time);

/* Hides or shows all entries of an ephemeral writer. */
void kv_entries_set_hidden(selkie_node *node, struct kv_writer *writer, bool is_hidden);

void kv_entries_free(selkie_node *node);

#endif
