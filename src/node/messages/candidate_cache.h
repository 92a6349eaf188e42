/* The candidates for the most recently used filters. Reading a member's tags and services costs far more than its
 * score, and the result only changes with the member list. */
#ifndef SELKIE_NODE_MESSAGES_CANDIDATE_CACHE_H
#define SELKIE_NODE_MESSAGES_CANDIDATE_CACHE_H

#include "selkie/node.h"

struct candidate_filter; /* candidates.h */

#define CANDIDATE_LISTS 8u

struct candidate_list {
    uint64_t last_use; /* 0: the list is not in use */
    char *among;       /* a copy of the filter's */
    bool is_job;
    struct candidate *candidates;
    uint32_t count, capacity;
    uint64_t *words; /* of the candidates' inputs */
    uint32_t word_count, word_capacity;
};

struct candidate_cache {
    struct candidate_cache *writable; /* points to this struct, since lookups take a const node */
    struct candidate_list lists[CANDIDATE_LISTS];
    uint64_t uses;
    uint64_t view_digest; /* of the member list that the lists were made from */
    bool is_stale;
};

void candidate_cache_init(selkie_node *node);
void candidate_cache_free(selkie_node *node);

/* Call it when the engine reports anything. The digest of the view covers neither suspicions nor remembered data. */
void candidate_cache_invalidate(selkie_node *node);

/* Returns a list that is valid until the next call. NULL: there is no memory, or the node is leaving. */
const struct candidate_list *candidate_cache_get(const selkie_node *node, const struct candidate_filter *filter);

#endif
