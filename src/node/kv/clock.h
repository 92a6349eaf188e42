/* The store's two clocks, in microseconds. The hybrid logical clock gives writes their times. The wall clock, whose
 * values are called dates here, only tells how long a file has been lying on disk. Both run with the host's clock. */
#ifndef SELKIE_NODE_KV_CLOCK_H
#define SELKIE_NODE_KV_CLOCK_H

#include "selkie/node.h"

struct kv_clock {
    uint64_t latest;      /* the highest time that was issued or seen */
    uint64_t time_offset; /* from the host's clock, modulo 2^64 */
    uint64_t date_offset;
    uint64_t date_lag; /* the most that a neighbour's wall clock was ahead of ours */
};

void kv_clock_init(selkie_node *node, uint64_t date);

/* Returns a time that is higher than all before, or 0 if a faulty member has used up all times. */
uint64_t kv_clock_tick(selkie_node *node);

/* A time was received or loaded. */
void kv_clock_observe(selkie_node *node, uint64_t time);

uint64_t kv_clock_date(const selkie_node *node);

#endif
