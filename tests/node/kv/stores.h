/* Nodes with the key-value store on the in-memory network, each with a file and an allocator of its own. */
#ifndef STORES_H
#define STORES_H

#include "common/memory.h"
#include "common/network.h"
#include "node/kv/store.h"

enum { STORES_MAX = 48, STORES_MIRROR = 32 };

struct stores_file {
    unsigned char *bytes;
    size_t size;
};

struct stores_host {
    struct memory memory;
    struct stores_file file, temporary;
    size_t synced_size; /* of the file */
    unsigned writes, rewrites;
    const char *disk_error; /* writes fail after half of their bytes */
    bool is_disk_slow;      /* the test calls selkie_node_kv_written */
    enum selkie_kv_file loaded;

    /* What kv_changed has told: "key=value", or "key@member=value" if ephemeral. Only the first entries fit. */
    char mirror[STORES_MIRROR][64];
    unsigned changes, removals, synced_calls, waits;
    void (*on_changed)(unsigned member, const struct selkie_kv_entry *entry);

    struct selkie_kv_wait_result waited; /* the last */
    struct selkie_inet missing;          /* its first missing member */
};

extern struct stores {
    struct network network;
    struct stores_host hosts[STORES_MAX];
    const struct selkie_allocator *allocator; /* for the next start, instead of the host's */
} stores;

void stores_init(unsigned count, uint64_t limit);
int stores_free(void **state); /* a teardown of cmocka. It fails if memory has leaked */

/* Starts a member from its file, with member 0 as its seed, and with a wall clock that is off by so much. */
void stores_start(unsigned member, int64_t clock_error_s);

/* Initialises, starts all members in order, and waits until they are synced. */
void stores_form(unsigned count, uint64_t limit);

void stores_crash(unsigned member);
void stores_run(uint64_t duration_us);
selkie_node *stores_node(unsigned member);
struct selkie_kv_status stores_status(unsigned member);
struct selkie_node_stats stores_stats(unsigned member);

int stores_try(unsigned member, const char *key, const char *value, uint64_t ttl_us, bool is_ephemeral);
void stores_set(unsigned member, const char *key, const char *value);
void stores_delete(unsigned member, const char *key);

/* Sets the keys k00000 and so on, to values of this size. */
void stores_fill(unsigned member, unsigned first, unsigned count, size_t value_size);
const char *stores_key(unsigned number);

/* Returns the shared value, or "-". */
const char *stores_get(unsigned member, const char *key);

/* Returns the entries as in the mirror, separated by spaces. Fails if the mirror differs. */
const char *stores_list(unsigned member);
void stores_expect_everywhere(const char *list);

/* Runs until all running members with the store are synced and have the same digest. Returns how long that took. */
uint64_t stores_until_equal(uint64_t within_us);

/* Returns the link of a member to another, or NULL; and the number of its parent, or -1. */
struct kv_link *stores_link(unsigned member, unsigned other);
int stores_parent(unsigned member);

/* Passes records to a member as if they had come over its link from `sender`. */
void stores_inject(unsigned member, unsigned sender, const void *records, size_t size);

/* The same with a delta of one entry at the time `to`. `key` NULL: without an entry. */
void stores_inject_delta(unsigned member, unsigned sender, struct kv_range range, const char *key, const char *value);

/* Drops all datagrams between two members. Equal numbers end that. */
void stores_cut(unsigned one, unsigned other);

/* Performs a write for the member `ctx`, like its host. */
void stores_write(void *ctx, const struct selkie_kv_write *write);

#endif
