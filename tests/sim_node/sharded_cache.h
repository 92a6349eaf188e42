/* The logic of examples/cache.c in the simulator, under random schedules of overlapping faults.
 *
 * An *episode* writes all keys, has up to three faults while members read and write, lets the cluster agree, and then
 * reads all keys. A read is *old* if it returns a confirmed write, although a later write was confirmed before it. */
#ifndef SHARDED_CACHE_H
#define SHARDED_CACHE_H

#include <stdbool.h>
#include <stdint.h>

enum { EPISODES_PER_SEED = 10 };

enum cache_design {
    CACHE_WITH_TENURES,
    CACHE_WITHOUT_TENURES /* it has no option owns_among, but still hands its entries over with their versions */
};

/* Of the reads at the ends of episodes. */
struct cache_result {
    unsigned episodes, episodes_with_old_values;
    unsigned hit_percent;
};

/* Also prints the result. */
struct cache_result sharded_cache_run(enum cache_design design, uint64_t first_seed, unsigned seeds);

#endif
