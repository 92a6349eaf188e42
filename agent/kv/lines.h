/* Entries and changes of the store as lines of JSON. Readers take them in chunks, so that a store of any size needs
 * little memory, and holds up the agent's loop only briefly. */
#ifndef SELKIE_AGENT_KV_LINES_H
#define SELKIE_AGENT_KV_LINES_H

#include "agent/base/kv_entry.h"
#include "agent/kv/feed.h"
#include "selkie/node.h"

struct kv_store;

/* A position among the entries with a prefix. It stays valid while the store changes. */
struct kv_walk {
    char prefix[KV_KEY_SIZE];
    enum { KV_WALK_AT_START, KV_WALK_AFTER_ENTRY, KV_WALK_AT_END } position;
    char key[KV_KEY_SIZE]; /* these three name the latest entry */
    bool is_ephemeral;
    struct selkie_inet member;
};

/* Returns false at the end. *entry is valid until the node changes. */
bool kv_walk_next(struct kv_walk *walk, const selkie_node *node, struct selkie_kv_entry *entry);

/* Passes over all keys that begin with the first `length` bytes of the latest key. */
void kv_walk_skip(struct kv_walk *walk, size_t length);

/* `kind` is "set" for a change, and NULL for a plain entry. */
json_t *kv_describe_entry(struct kv_store *store, const char *kind, const struct selkie_kv_entry *entry);

/* Describes the entry as it is now: as "set" or as "delete". */
json_t *kv_describe_change(struct kv_store *store, const struct kv_change *change);

/* All zeros is an empty chunk. The caller frees `text`. */
struct kv_chunk {
    char *text;
    size_t size, capacity;
};

void kv_chunk_append(struct kv_chunk *chunk, const char *text);
void kv_chunk_add_line(struct kv_chunk *chunk, json_t *object); /* frees the object */
bool kv_chunk_is_full(const struct kv_chunk *chunk);

/* Adds the next entries as changes, until the chunk is full or the walk is at its end. */
void kv_chunk_add_walk(struct kv_chunk *chunk, struct kv_walk *walk, struct kv_store *store);

#endif
