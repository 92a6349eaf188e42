/* The agent's side of the key-value store. The node holds the entries; the agent adds their readers. */
#ifndef SELKIE_AGENT_KV_STORE_H
#define SELKIE_AGENT_KV_STORE_H

#include "base/list.h"
#include "cli/json.h"
#include "selkie/kv.h"
#include "selkie/node.h"

struct agent;

/* All zeros at the start. */
struct kv_readers {
    struct list feeds;    /* feed.h */
    struct list waits;    /* waits.h */
    struct list handlers; /* handlers/kv_handlers.h */
    json_t *owner_names;  /* lines.c: what readers were told, by the address of the member */
    unsigned watch_count, listing_count;
    unsigned last_aside_number; /* of the files that were aside at the start; 0: none */
    struct kv_log_limit {
        bool is_synced; /* host.kv_synced was called */
        uint64_t period_ends_ms, count;
    } log_limit;
};

bool kv_is_on(const struct agent *agent);
struct selkie_kv_status kv_status_of(const struct agent *agent);

/* Logs who has changed a shared entry, without its value. */
void kv_log_change(struct agent *agent, const struct selkie_kv_entry *entry);

/* Returns true if the key has ephemeral entries, but no shared entry. */
bool kv_has_only_ephemeral(const selkie_node *node, const char *key);

/* Returns the names of the other live members that have orphans. */
json_t *kv_list_orphan_holders(const selkie_node *node);

/* Only a start sets a file aside. So this searches once, and an agent without such a file never looks again. */
void kv_find_files_aside(struct agent *agent);

/* Returns the paths of those files that still exist. */
json_t *kv_list_files_aside(const struct agent *agent);

#endif
