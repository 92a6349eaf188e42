/* A feed collects the changes of the store for one watch or one handler.
 *
 * All feeds share a memory budget that grows with the limit of the store. Beyond it, the feed that is furthest behind
 * loses its changes, so a stuck reader harms neither the agent nor other readers. */
#ifndef SELKIE_AGENT_KV_FEED_H
#define SELKIE_AGENT_KV_FEED_H

#include "base/hash_table.h"
#include "base/list.h"
#include "selkie/inet.h"
#include "selkie/node.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* ---- Sets of changes ----
 *
 * The entries of the store that have changed and that a reader has yet to get, oldest change first.
 *
 * The set holds only keys, each once. The reader looks up the current value when it is ready for it, so a key that
 * changes often costs no more than one that changes once. */

enum { KV_CHANGES_PER_STEP = 4096 }; /* freeing this many takes about a millisecond */

struct kv_change {
    struct list_link link;
    struct hash_link hash_link;
    uint64_t number;         /* of the latest change of this entry; the same in all sets */
    char *author, *endorser; /* of the latest change, if it is a signed delete; otherwise NULL */
    bool is_ephemeral;
    struct selkie_inet member; /* of an ephemeral entry */
    char key[];
};

/* All zeros is an empty set. */
struct kv_change_set {
    struct list queue; /* in the order of arrival */
    struct hash_table table;
    size_t size;     /* the bytes that the changes take */
    uint64_t number; /* of the latest change */
};

/* Returns NULL if the set is empty. */
struct kv_change *kv_change_set_first(const struct kv_change_set *set);

void kv_change_set_remove_first(struct kv_change_set *set);

/* Moves the first change to the end. */
void kv_change_set_rotate(struct kv_change_set *set);

/* ---- Feeds ---- */

struct kv_store;

enum kv_feed_state {
    KV_FEED_WAITING,   /* the reader has yet to begin with all entries, so changes do not matter */
    KV_FEED_RECORDING, /* `changes` has all that the reader lacks */
    KV_FEED_LOST       /* changes were dropped: `changes` is empty, and stays so */
};

struct kv_feed {
    const char *prefix;
    /* There are new changes, changes were lost, or the store has become synced or unavailable. It may close this feed,
     * but no other. */
    void (*notify)(void *context);
    void *context;
    /* The remaining fields are set by the functions below. The reader removes from `changes` what it has read. */
    enum kv_feed_state state;
    struct kv_change_set changes;
    bool needs_notification;
    struct list_link link;
};

/* The feed must not move until it is closed. */
void kv_feed_open(struct kv_store *store, struct kv_feed *feed);
void kv_feed_close(struct kv_store *store, struct kv_feed *feed);

/* The reader begins to read all entries: drops the changes so far, and records from now on. */
void kv_feed_restart(struct kv_store *store, struct kv_feed *feed);

/* For the node's callbacks, and for a reload that makes the store unavailable. */
void kv_feeds_record(struct kv_store *store, const struct selkie_kv_entry *entry);
void kv_feeds_notify_all(struct kv_store *store);

#endif
