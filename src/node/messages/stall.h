/* Detects that a channel makes no progress, and logs the likely cause.
 *
 * The failure detector misses this: its probes are small, and other members relay them when the direct path is
 * broken. */
#ifndef SELKIE_NODE_MESSAGES_STALL_H
#define SELKIE_NODE_MESSAGES_STALL_H

#include "selkie/node.h"

struct stall {
    uint64_t duration_us; /* how long messages have waited without an ack that shows progress or a full queue */
    uint64_t measured_at;
    uint64_t acked_at; /* when the last ack of any kind arrived; 0: never */
    bool is_logged;
};

/* Resets the duration: messages were queued in an empty outbox, or the receiver has made progress. */
void stall_restart(struct stall *stall, uint64_t now);

/* Adds the time since the last call to the duration. With `skips_pauses` it adds at most 2 s, because a longer gap
 * means that this process did not run. */
void stall_measure(struct stall *stall, uint64_t now, bool skips_pauses);

/* Returns when stall_measure is due. */
uint64_t stall_due(const selkie_node *node, const struct stall *stall);

/* Returns true if small datagrams should accompany retransmissions, to find out whether the size matters. */
bool stall_wants_probe(const struct stall *stall);

/* Returns true if our member data should accompany retransmissions: a receiver that lacks it drops our segments. */
bool stall_wants_data(const struct stall *stall);

/* Logs a stall once, when it has lasted long enough. `has_data`: the receiver's member data has arrived. */
void stall_log(selkie_node *node, struct stall *stall, const struct selkie_inet *receiver, bool has_data);

#endif
