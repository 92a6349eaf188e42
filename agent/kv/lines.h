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
void kv_describe_entry(struct json_writer *writer, struct kv_store *store, const char *kind,
                       const struct selkie_kv_entry *entry);

bool kv_chunk_is_full(const struct json_writer *chunk);

/* Adds the next entries as changes, until the chunk is full or the walk is at its end. */
void kv_chunk_add_walk(struct json_writer *chunk, struct kv_walk *walk, struct kv_store *store);

/* Adds a line with the current state of the entry: "set" or "delete". Readers that keep up share its encoding. */
void kv_chunk_add_change(struct json_writer *chunk, const struct kv_change *change, struct kv_store *store);

#endif
