/* Immutable, reference-counted copies of the member list. The node's thread makes a new copy after changes, so the
 * program can read the members without taking the node's lock. */
#ifndef SELKIE_THREAD_MEMBER_CACHE_H
#define SELKIE_THREAD_MEMBER_CACHE_H

#include <pthread.h>
#include <stdbool.h>

#include "selkie/thread.h"

struct member_cache {
    bool is_stale;    /* members have changed since the newest copy. The node's lock protects this and the times */
    uint64_t made_us; /* when the newest copy was made */
    uint64_t next_us; /* earliest time of the next copy: a large copy takes milliseconds */

    pthread_mutex_t lock;
    const struct selkie_members *newest;
};

typedef bool member_iterator(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_node_member *member,
                             size_t struct_size);

/* Makes a copy outside the cache. Returns NULL if there is no memory. */
const struct selkie_members *member_cache_copy(const selkie_node *node, member_iterator *next);

/* Starts with an empty list. */
void member_cache_init(struct member_cache *cache);
void member_cache_free(struct member_cache *cache);

/* Marks the newest copy as stale. */
void member_cache_invalidate(struct member_cache *cache);

/* Makes a new copy if one is due. Returns 0 if the newest copy has all changes, and otherwise the microseconds until
 * the next attempt. */
uint64_t member_cache_update(struct member_cache *cache, const selkie_node *node);

/* Returns a reference to the newest copy, which selkie_members_free releases. */
const struct selkie_members *member_cache_get(struct member_cache *cache);

/* Returns the empty list. */
const struct selkie_members *member_cache_empty_list(void);

#endif
