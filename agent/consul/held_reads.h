/* Reads without an index whose data is unavailable. While the agent starts, they are held until the data arrives. */
#ifndef SELKIE_AGENT_CONSUL_HELD_READS_H
#define SELKIE_AGENT_CONSUL_HELD_READS_H

#include "agent/consul/reads.h"

/* Holds the read for at most `wait_ms`. If it may not wait, it gets status 503 with the text `unavailable`. */
void consul_hold_or_fail_read(const struct consul_call *call, const struct consul_read *read, uint64_t wait_ms,
                              const char *unavailable);

/* Returns true if such a read of this key has failed, or its client has given up. Only the latest keys are remembered.
 * Reads with an index do not count, because watchers retry instead of writing a default. A watcher's first read has no
 * index, so it counts like the read of a script. */
bool consul_has_failed_kv_read(const struct consul *consul, const char *key);

void consul_stop_held_reads(struct consul *consul);

#endif
