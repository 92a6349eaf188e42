/* An entry in memory. It is a single allocation, and its indexes are intrusive, so a write either fails at once or is
 * applied completely. */
#ifndef SELKIE_NODE_KV_ENTRY_H
#define SELKIE_NODE_KV_ENTRY_H

#include "node/kv/writers.h"

/* An entry with a TTL that was loaded from the file stays undecided until the first link opens: see expiry.h. */
enum kv_kind {
    KV_VALUE,
    KV_UNDECIDED, /* a value whose `date` has not come by our wall clock */
    KV_DOUBTFUL,  /* a value whose `date` has come by our wall clock. It is hidden */
    KV_TOMBSTONE,
    KV_KINDS
};

struct kv_entry {
    struct kv_tree by_name, by_time, by_expiry;
    struct kv_entry *next_report;
    struct kv_writer *writer;
    uint64_t time;
    uint64_t expires_at; /* on the host's clock; NEVER: it has no TTL. If undecided, the latest possible time */
    uint64_t date;       /* UNDECIDED, DOUBTFUL: the wall-clock time at which it expires */
    uint16_t value_size;
    uint8_t key_size;
    uint8_t kind;
    bool is_reported; /* the host believes that this key has a value */
    bool is_queued;   /* for a report */
    bool is_removed;  /* from the store; it only waits for its report */
    char bytes[];     /* the key, a zero, the value, a zero */
};

static inline size_t kv_entry_allocation(size_t key_size, size_t value_size) {
    return offsetof(struct kv_entry, bytes) + key_size + 1 + value_size + 1;
}

static inline const char *kv_entry_value(const struct kv_entry *entry) {
    return entry->bytes + entry->key_size + 1;
}

static inline bool kv_entry_is_visible(const struct kv_entry *entry) {
    return entry->kind <= KV_UNDECIDED && !entry->writer->is_hidden && !entry->is_removed;
}

/* Returns what an entry adds to a digest. */
static inline uint64_t kv_entry_hash(const struct kv_entry *entry) {
    return entry->kind != KV_TOMBSTONE ? kv_mix(entry->writer->id ^ kv_mix(entry->time)) : 0;
}

#endif
