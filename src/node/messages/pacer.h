/* Limits what all outboxes send together: a fixed number of segments per interval, and the rate of the throttle.
 * Otherwise messages would fill the buffers of the kernel and the network, which the engine's probes need too.
 *
 * The *throttle* limits the total rate when many channels lose segments at once. It measures acks and losses in
 * *periods* of at least 100 ms. Each reduction of the rate is a *trial*, and is kept only if the loss falls. */
#ifndef SELKIE_NODE_MESSAGES_PACER_H
#define SELKIE_NODE_MESSAGES_PACER_H

#include "selkie/node.h"

enum throttle_state { THROTTLE_OFF, THROTTLE_TRIAL, THROTTLE_ON };

/* All zero is a throttle that is off. */
struct throttle {
    enum throttle_state state;
    uint64_t rate;         /* bytes per second */
    uint64_t ready_at;     /* the next segment may be sent at this time */
    uint64_t ignore_until; /* segments that were sent before this time say nothing about the current rate */
    uint32_t loss_max;     /* per mille: a period with more has too much loss */
    uint32_t increases;    /* of the rate, since the trial */
    struct throttle_period {
        uint64_t began;
        uint64_t acked_bytes;
        uint32_t acked, lost;     /* segments */
        uint64_t losing_channels; /* a bit for each channel that lost a segment, by its slot modulo 64 */
    } period;
};

/* A segment with this many bytes of contents is being sent. */
void throttle_on_send(struct throttle *throttle, size_t size, uint64_t now);

/* Segments with `bytes` of contents were acked, the newest of which was sent at `sent_at`. */
void throttle_on_ack(struct throttle *throttle, uint32_t segments, size_t bytes, uint64_t sent_at, uint64_t now);

/* The channel to this slot has lost segments, the newest of which was sent at `sent_at`. */
void throttle_on_loss(struct throttle *throttle, uint32_t slot, uint32_t segments, uint64_t sent_at, uint64_t now);

#define PACING_US SELKIE_MS(1)

struct pacer {
    uint64_t interval_began; /* when the current interval of PACING_US began */
    uint32_t segments_left;
    bool has_waiting_outboxes; /* the throttle has refused an outbox, and the timer has not fired since */
    struct throttle throttle;
};

/* The timer has fired, and the outboxes are served in turn. */
void pacer_begin_round(selkie_node *node);

/* Returns true if a segment may be sent now. Otherwise sets the timer. */
bool pacer_allows(selkie_node *node);

/* Like pacer_allows, and counts the segment. */
bool pacer_consume(selkie_node *node);

/* Segments were acked, the newest of which was sent at `sent_at`. Acked segments have left all buffers. So if they were
 * sent in the current interval, as many more segments may be sent in it. */
void pacer_on_ack(selkie_node *node, uint32_t segments, uint64_t sent_at);

#endif
