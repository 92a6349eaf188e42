/* The state of the key-value store. Each file declares its own part in its header; kv.h has an overview. */
#ifndef SELKIE_NODE_KV_STORE_H
#define SELKIE_NODE_KV_STORE_H

#include "node/core/state.h"
#include "node/kv/backlog.h"
#include "node/kv/clock.h"
#include "node/kv/entries.h"
#include "node/kv/file_writer.h"
#include "node/kv/link.h"
#include "node/kv/own_writers.h"
#include "node/kv/repair.h"
#include "node/kv/reports.h"
#include "node/kv/topology.h"
#include "node/kv/waits.h"
#include "node/kv/writers.h"

#define KV_RETRY_US SELKIE_MS(100) /* after an allocation has failed */

enum kv_sync_state { KV_CATCHING_UP, KV_SYNCED_UNREPORTED, KV_SYNCED_REPORTED };

struct kv {
    uint64_t limit;
    uint64_t revision;   /* counts the changes that belong in the file */
    uint64_t changed_at; /* when an entry last came or went */
    uint64_t expired_at; /* when a value last expired; 0: never */
    enum kv_sync_state sync_state;
    bool has_reached_seed;
    uint64_t seed_reached_at; /* when a seed first was a member */
    bool is_due;              /* DEADLINE_KV has fired */
    struct kv_clock clock;
    struct kv_entries entries;
    struct kv_writers writers;
    struct kv_reports reports;
    struct kv_own own;
    struct kv_backlog *backlogs; /* a list: those of all links, and that of the file */
    struct kv_links links;
    struct kv_topology topology;
    struct kv_repair repair;
    struct kv_file file;
    struct kv_waits waits;
};

static inline uint64_t kv_min(uint64_t one, uint64_t other) {
    return one < other ? one : other;
}

static inline uint64_t kv_max(uint64_t one, uint64_t other) {
    return one > other ? one : other;
}

/* Schedules the timers of all files of the store. Each of them then asks for its next time again. */
static inline void kv_wake_at(selkie_node *node, uint64_t time) {
    node_lower_deadline(node, DEADLINE_KV, time);
}

/* Runs them after the current call, so that writes in a row share a message. */
static inline void kv_wake(selkie_node *node) {
    kv_wake_at(node, node->now);
}

/* Returns true if this time has come, and otherwise schedules the timers for it. */
static inline bool kv_has_come(selkie_node *node, uint64_t time) {
    if (time > node->now) {
        kv_wake_at(node, time);
    }
    return time <= node->now;
}

#endif
