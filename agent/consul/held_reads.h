/* Reads without an index whose data is unavailable. While the agent starts, they are held until the data arrives. */
#ifndef SELKIE_AGENT_CONSUL_HELD_READS_H
#define SELKIE_AGENT_CONSUL_HELD_READS_H

#include "agent/consul/reads.h"

/* Holds the read for at most `wait_ms`. If it may not wait, it gets status 503 with the text `unavailable`. */
void consul_hold_or_fail_read(const struct consul_call *call, const struct consul_read *read, uint64_t wait_ms,
                              const char *unavailable);

void consul_stop_held_reads(struct consul *consul);

#endif
