#include "node/messages/receive_window.h"

#include "node/core/state.h"
#include "node/transport/envelope.h"

#define ROUND_US SELKIE_MS(100)
#define RTT_STEP_US SELKIE_MS(20)

enum {
    SHARE_MIN = 2,           /* a single segment would wait for the delayed ack */
    SEGMENTS_TO_FINISH = 192 /* the largest message in the smallest datagrams */
};

void receive_window_count_sender(selkie_node *node, uint64_t *round) {
    struct messages *messages = &node->messages;
    uint64_t current = node->now / ROUND_US;
    if (current != messages->round) {
        messages->senders_before = current == messages->round + 1 ? messages->senders : 0;
        messages->senders = 0;
        messages->round = current;
    }
    messages->senders += *round != current;
    *round = current;
}

uint16_t receive_window_size(const selkie_node *node, enum channel_kind kind, bool is_in_message) {
    size_t max = node->messages.incoming_max, bytes = node->messages.intakes[kind].bytes;
    size_t window = bytes < max ? (max - bytes) / PAYLOAD_MAX + 1 : 0;
    if (is_in_message && window < SEGMENTS_TO_FINISH) {
        return SEGMENTS_TO_FINISH;
    }
    return (uint16_t)(window < SEGMENTS_MAX ? window : SEGMENTS_MAX);
}

static uint32_t divide_among_senders(const struct messages *messages, uint32_t segments) {
    uint32_t senders = messages->senders > messages->senders_before ? messages->senders : messages->senders_before;
    uint32_t share = senders > 0 ? segments / senders : segments;
    return share > SHARE_MIN ? share : SHARE_MIN;
}

uint8_t receive_window_share(const selkie_node *node) {
    return (uint8_t)divide_among_senders(&node->messages, SHARE_MAX);
}

/* A distant sender gets more, because most of its segments are still in the network. */
uint16_t receive_window_without_share(const selkie_node *node, uint32_t slot, uint16_t window) {
    uint32_t steps = 1 + (uint32_t)(rtt_of(node, slot) / RTT_STEP_US);
    uint32_t limit = divide_among_senders(&node->messages, SHARE_MAX * steps);
    limit = limit < SEGMENTS_MAX_0_2 ? limit : SEGMENTS_MAX_0_2;
    return window < limit ? window : (uint16_t)limit;
}
