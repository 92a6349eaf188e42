/* A feed collects the changes of the store for one watch or one handler.
 *
 * All feeds share a memory budget that grows with the limit of the store. Beyond it, the feed that is furthest behind
 * loses its changes, so a stuck reader harms neither the agent nor other readers. */
#ifndef SELKIE_AGENT_KV_FEED_H
#define SELKIE_AGENT_KV_FEED_H

#include "agent/kv/change_set.h"
#include "selkie/node.h"

struct agent;

enum kv_feed_state {
    KV_FEED_WAITING,   /* the reader has yet to begin with all entries, so changes do not matter */
    KV_FEED_RECORDING, /* `changes` has all that the reader lacks */
    KV_FEED_LOST       /* changes were dropped: `changes` is empty, and stays so */
};

struct kv_feed {
    const char *prefix;
    /* There are new changes, changes were lost, or the store has become synced. It may close this feed, but no other. */
    void (*notify)(void *context);
    void *context;
    /* The remaining fields are set by the functions below. The reader removes from `changes` what it has read. */
    enum kv_feed_state state;
    struct kv_change_set changes;
    bool needs_notification;
    struct kv_feed *next;
};

/* The feed must not move until it is closed. */
void kv_feed_open(struct agent *agent, struct kv_feed *feed);
void kv_feed_close(struct agent *agent, struct kv_feed *feed);

/* The reader begins to read all entries: drops the changes so far, and records from now on. */
void kv_feed_restart(struct agent *agent, struct kv_feed *feed);

/* For the node's callbacks. */
void kv_feeds_record(struct agent *agent, const struct selkie_kv_entry *entry);
void kv_feeds_notify_synced(struct agent *agent);

#endif
