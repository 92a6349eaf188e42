/* The logic of the cache examples in the simulator, under random schedules of overlapping faults.
 *
 * An *episode* writes all keys, has up to three faults while members read and write, lets the cluster agree, and then
 * reads all keys. A read is *old* if it returns a confirmed write, although a later write was confirmed before it.
 *
 * Two things reach the limits of tenures in docs/protocol/messages.md: a restart late in a partition, which ends a
 * process that has handled writes; and the read-through cache, in which no handover repairs a missed write. Only there,
 * an old read that these limits explain is *excused*. */
#ifndef SHARDED_CACHE_H
#define SHARDED_CACHE_H

#include <stdbool.h>
#include <stdint.h>

enum { EPISODES_PER_SEED = 10 };

enum cache_design {
    CACHE_WITH_TENURES,    /* examples/cache.c */
    CACHE_WITHOUT_TENURES, /* it has no option owns_among, but still hands its entries over with their versions */
    CACHE_READ_THROUGH     /* examples/python/read_through.py, with tenures and without an expiry */
};

/* Of the reads at the ends of episodes. */
struct cache_result {
    unsigned episodes, episodes_with_old_values;
    unsigned excused_reads;
    unsigned hit_percent;
};

/* Also prints the result. */
struct cache_result sharded_cache_run(enum cache_design design, uint64_t first_seed, unsigned seeds);

/* Runs episodes without faults, on a LAN. In each, some members stop and others join, all within 0 to 2 s. Returns the
 * number of entries that were missing or old afterwards. */
unsigned sharded_cache_stop_together(uint64_t first_seed, unsigned seeds);

#endif
