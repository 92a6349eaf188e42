#include "node/messages/pacer.h"

#include "node/core/state.h"

enum { PACING_BURST = 64 }; /* segments per interval */

void pacer_begin_round(selkie_node *node) {
    node->messages.pacer.has_queue = false;
}

bool pacer_allows(selkie_node *node) {
    struct pacer *pacer = &node->messages.pacer;
    uint64_t ready_at = throttle_ready_at(&pacer->throttle);
    if (pacer->has_queue || ready_at > node->now) {
        pacer->has_queue = true;
        node_lower_deadline(node, DEADLINE_MESSAGES, max_u64(ready_at, node->now));
        return false;
    }
    if (node->now - pacer->burst_began >= PACING_US) {
        pacer->burst_began = node->now;
        pacer->burst_left = PACING_BURST; /* P34.24 */
    }
    if (pacer->burst_left == 0) {
        node_lower_deadline(node, DEADLINE_MESSAGES, pacer->burst_began + PACING_US);
    }
    return pacer->burst_left > 0;
}

bool pacer_consume(selkie_node *node) {
    bool is_allowed = pacer_allows(node);
    node->messages.pacer.burst_left -= is_allowed;
    return is_allowed;
}

void pacer_on_ack(selkie_node *node, uint32_t segments, uint64_t sent_at) {
    struct pacer *pacer = &node->messages.pacer;
    if (sent_at >= pacer->burst_began) {
        pacer->burst_left = min_u32(pacer->burst_left + segments, PACING_BURST);
    }
}
