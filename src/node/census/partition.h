/* The threshold of the census's state "cut off" (P45.2). */
#ifndef SELKIE_NODE_CENSUS_PARTITION_H
#define SELKIE_NODE_CENSUS_PARTITION_H

#include "selkie/private/census.h"

/* One missing machine is no sign of a network partition, so the survivor of a pair goes on. */
static inline bool census_suggests_partition(const struct selkie_census *count) {
    return count->missing >= 2;
}

#endif
