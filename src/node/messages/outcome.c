#include "node/messages/outcome.h"

#include "base/panic.h"
#include "node/core/state.h"

void outcome_enqueue(selkie_node *node, struct delivery_queue *queue, struct delivery *delivery) {
    const struct message *message = delivery->message;
    delivery_queue_push(queue, delivery);
    node->messages.queued[message->kind]++;
    node->stats.messages_sent += message->kind == FRAME_MESSAGE;
    if (wire_channel_of(message->kind) == CHANNEL_ANSWERS) {
        node->messages.answer_bytes += message_cost(message);
    }
}

struct delivery *outcome_dequeue(selkie_node *node, struct delivery_queue *queue) {
    struct delivery *delivery = delivery_queue_pop(queue);
    const struct message *message = delivery->message;
    SELKIE_ASSERT(node->messages.queued[message->kind] > 0);
    node->messages.queued[message->kind]--;
    if (wire_channel_of(message->kind) == CHANNEL_ANSWERS) {
        SELKIE_ASSERT(node->messages.answer_bytes >= message_cost(message));
        node->messages.answer_bytes -= message_cost(message);
    }
    return delivery;
}

void outcome_handled(selkie_node *node, struct delivery *delivery) {
    delivery->message->is_handled = true;
    node->messages.has_link_progress |= delivery->message->kind == FRAME_LINK;
    node->stats.messages_handled += delivery->message->kind == FRAME_MESSAGE;
    if (delivery->message->route != NULL) {
        routes_finish(node, delivery->message);
    }
    delivery_free(node, delivery);
}

void outcome_report(selkie_node *node, struct delivery *delivery, int why) {
    if (delivery->message->route != NULL) {
        routes_finish(node, delivery->message);
    }
    delivery->why = why;
    delivery_queue_push(&node->messages.lost, delivery);
}

/* An answer is not reported, because its query keeps it for retransmission. Nor is a message to all, if the member
 * accepts no messages (P34.10). */
void outcome_lost(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived) {
    const struct message *message = delivery->message;
    node->stats.messages_lost += message->kind == FRAME_MESSAGE;
    if (message->kind == FRAME_REQUEST || message->kind == FRAME_RESPONSE) {
        delivery->why = why;
        delivery->may_have_arrived = may_have_arrived;
        delivery_queue_push(&node->messages.dropped, delivery);
    } else if (message->kind == FRAME_LINK) {
        delivery_queue_push(&node->messages.dropped_links, delivery);
    } else if (message->kind != FRAME_MESSAGE || (message->is_for_all && why == SELKIE_NODE_E_NO_MESSAGES)) {
        delivery_free(node, delivery);
    } else {
        outcome_report(node, delivery, why);
    }
}

void outcome_returned(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived) {
    if (delivery->message->route == NULL) {
        outcome_lost(node, delivery, why, may_have_arrived);
        return;
    }
    node->stats.messages_lost++;
    delivery->why = why;
    routes_return(node, delivery, may_have_arrived); /* P34.16 */
}
