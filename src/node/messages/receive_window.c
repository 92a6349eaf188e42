#include "node/messages/receive_window.h"

#include "node/core/state.h"
#include "node/transport/envelope.h"

#define ROUND_US SELKIE_MS(100)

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
    return (uint16_t)min_size(window, SEGMENTS_MAX);
}

uint8_t receive_window_share(const selkie_node *node) {
    const uint32_t senders = max_u32(node->messages.senders, node->messages.senders_before);
    return (uint8_t)(senders > 0 ? max_u32(SHARE_MAX / senders, SHARE_MIN) : SHARE_MAX);
}
