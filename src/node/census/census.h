/* Counts machines and seeds (P45.1 to P45.3). Whoever asks whether this node is alone or cut off reads this count.
 * selkie/private/census.h defines the terms, and has the calls.
 *
 * Some rules ask instead whether any *member* is active, because they need somebody to send to: the life cycle, events,
 * queries and the store's tree. A program on the same machine serves them as well as another machine. */
#ifndef SELKIE_NODE_CENSUS_CENSUS_H
#define SELKIE_NODE_CENSUS_CENSUS_H

#include "selkie/private/census.h"

/* The latest count. It also depends on the seeds and on time, so it lasts only until the next call that may
 * change the node. Readers such as DNS ask far more often than that. */
struct census_cache {
    bool is_valid;
    struct selkie_census_filter filter;
    struct selkie_census count;
};

/* Returns true if the snapshot lists a member on another machine that may have the store, even if it has left. */
bool census_remembers_store_elsewhere(const struct selkie_node *node);

#endif
