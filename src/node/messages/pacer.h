/* Limits what all outboxes send together: a fixed number of segments per interval, and the rate of throttle.h. Otherwise
 * messages would fill the buffers of the kernel and the network, which the engine's probes need too. */
#ifndef SELKIE_NODE_MESSAGES_PACER_H
#define SELKIE_NODE_MESSAGES_PACER_H

#include "selkie/node.h"

#include "node/messages/throttle.h"

#define PACING_US SELKIE_MS(1)

struct pacer {
    uint64_t burst_began; /* the current interval, and its remaining segments */
    uint32_t burst_left;
    bool has_queue; /* the throttle has refused an outbox. Until the timer fires, no other one may overtake it */
    struct throttle throttle;
};

/* The timer has fired, and the outboxes are served in turn. */
void pacer_begin_round(selkie_node *node);

/* Returns true if a segment may be sent now. Otherwise sets the timer. */
bool pacer_allows(selkie_node *node);

/* Like pacer_allows, and counts the segment. */
bool pacer_consume(selkie_node *node);

/* Segments were acked, the newest of which was sent at `sent_at`. They have left all buffers, so if that was in this
 * interval, others may take their place. */
void pacer_on_ack(selkie_node *node, uint32_t segments, uint64_t sent_at);

#endif
