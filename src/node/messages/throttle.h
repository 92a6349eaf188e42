/* Congestion control for a bottleneck that many channels share, such as this member's uplink in a flood to all members.
 *
 * The windows of the channels cannot handle that: a hundred minimal windows overflow a small queue, which then drops
 * the engine's packets too. So the throttle limits the rate of all channels together, to a little less than what was
 * delivered. Loss that the channels did not cause must not slow them down, so each reduction is a trial:
 *
 *            many channels lose segments                the loss is low    
 *     OFF --------------------------------> TRIAL --------------------------> ON: the rate rises with each period
 *      ^                                     | ^                              |  |
 *      +------- the loss is still high ------+ +------- loss returns ---------+  |
 *      +------------------- the rate has more than doubled, or the traffic ends -+ */
#ifndef SELKIE_NODE_MESSAGES_THROTTLE_H
#define SELKIE_NODE_MESSAGES_THROTTLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum throttle_state { THROTTLE_OFF, THROTTLE_TRIAL, THROTTLE_ON };

/* All zero is a throttle that is off. */
struct throttle {
    enum throttle_state state;
    uint64_t rate;         /* bytes per second */
    uint64_t ready_at;     /* the next segment may be sent at this time */
    uint64_t ignore_until; /* segments that were sent before this time say nothing about the present rate */
    uint32_t loss_max;     /* per mille: a period with more has too much loss */
    uint32_t increases;    /* of the rate, since the trial */
    struct throttle_period {
        uint64_t began;
        uint64_t acked_bytes;
        uint32_t acked, lost; /* segments */
        uint64_t losers;      /* a bit for each channel that lost a segment, by its slot modulo 64 */
    } period;
};

/* Returns when the next segment may be sent, which may be in the past. */
uint64_t throttle_ready_at(const struct throttle *throttle);

/* A segment with this many bytes of contents is being sent. */
void throttle_on_send(struct throttle *throttle, size_t size, uint64_t now);

/* Segments with `bytes` of contents were acked, the newest of which was sent at `sent_at`. */
void throttle_on_ack(struct throttle *throttle, uint32_t segments, size_t bytes, uint64_t sent_at, uint64_t now);

/* The channel to this slot has lost segments, the newest of which was sent at `sent_at`. */
void throttle_on_loss(struct throttle *throttle, uint32_t slot, uint32_t segments, uint64_t sent_at, uint64_t now);

#endif
