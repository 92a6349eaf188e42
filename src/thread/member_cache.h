/* Immutable, reference-counted copies of the member list. The node's thread makes a new copy after changes, so the
 * program can read the members without taking the node's lock. */
#ifndef SELKIE_THREAD_MEMBER_CACHE_H
#define SELKIE_THREAD_MEMBER_CACHE_H

#include <pthread.h>
#include <stdbool.h>

#include "selkie/thread.h"

struct lists {
    bool is_old;      /* members have changed since the newest copy. The node's lock protects this and the times */
    uint64_t made_us; /* when the newest copy was made */
    uint64_t next_us; /* earliest time of the next copy: a large copy takes milliseconds */

    pthread_mutex_t lock;
    const struct selkie_members *newest;
};

/* Starts with an empty list. */
void lists_open(struct lists *lists);
void lists_close(struct lists *lists);

/* Marks the newest copy as stale. */
void lists_expire(struct lists *lists);

/* Makes a new copy if one is due. Returns 0 if the newest copy has all changes, and otherwise the microseconds until
 * the next attempt. */
uint64_t lists_update(struct lists *lists, const selkie_node *node);

/* Returns a reference to the newest copy, which selkie_members_free releases. */
const struct selkie_members *lists_take(struct lists *lists);

/* Returns the empty list. */
const struct selkie_members *lists_nobody(void);

#endif
