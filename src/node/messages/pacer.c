#include "node/messages/pacer.h"

#include "node/core/state.h"

enum { PACING_BURST = 64 }; /* segments per interval */

bool pacer_allows(selkie_node *node) {
    struct messages *messages = &node->messages;
    if (node->now - messages->burst_began >= PACING_US) {
        messages->burst_began = node->now;
        messages->burst_left = PACING_BURST;
    }
    if (messages->burst_left == 0) {
        node_lower_deadline(node, DEADLINE_MESSAGES, messages->burst_began + PACING_US);
    }
    return messages->burst_left > 0;
}

bool pacer_consume(selkie_node *node) {
    bool is_allowed = pacer_allows(node);
    node->messages.burst_left -= is_allowed;
    return is_allowed;
}
