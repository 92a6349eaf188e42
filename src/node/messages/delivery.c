#include "node/messages/delivery.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/messages/routes.h"

_Static_assert(_Alignof(struct selkie_inet) == 1, "the earlier owners follow bytes of any length");

size_t message_size(const struct message *message) {
    return sizeof *message + message->frame_size + 1 + message->key_size + message->among_size +
           message->owners_max * sizeof(struct selkie_inet);
}

/* In the worst case each message for an owner has a route of its own. */
size_t message_cost(const struct message *message) {
    size_t route = message->owners_max > 0 ? heap_cost(sizeof(struct route)) + 2 * sizeof(struct route *) : 0;
    return heap_cost(message_size(message)) + heap_cost(sizeof(struct delivery)) + route; /* P34.22 */
}

struct message *message_new(const selkie_node *node, const struct receivers *receivers, const struct frame_header *head,
                            struct selkie_writer *body) {
    struct message fields = {
        .references = 1, .frame_size = FRAME_HEAD + head->size, .kind = head->kind, .is_for_all = head->is_for_all};
    if (receivers != NULL) {
        fields.created_at = node->now;
        fields.key_size = (uint32_t)receivers->key_size;
        fields.among_size = receivers->among != NULL ? (uint32_t)strlen(receivers->among) + 1 : 0;
        fields.owners_max = receivers->is_for_owner ? node->messages.deliveries_max : 0;
    }
    struct message *message = node_allocate(node, message_size(&fields));
    if (message == NULL) {
        return NULL;
    }
    *message = fields;
    wire_put_frame(message->frame, head);
    message->frame[message->frame_size] = 0; /* so that the host can read a text payload as a string */
    if (receivers != NULL) {
        struct selkie_writer tail = {message->frame + fields.frame_size + 1,
                                     (size_t)fields.key_size + fields.among_size, false};
        selkie_put(&tail, receivers->key, fields.key_size);
        selkie_put(&tail, receivers->among, fields.among_size);
    }
    *body = (struct selkie_writer){message->frame + FRAME_HEAD, head->size, false};
    return message;
}

void message_release(selkie_node *node, struct message *message) {
    SELKIE_ASSERT(message->references > 0);
    if (--message->references == 0) {
        node_release(node, message, message_size(message));
    }
}

struct delivery *delivery_new(selkie_node *node, struct message *message, const struct selkie_inet *to) {
    struct delivery *delivery = node_allocate(node, sizeof *delivery);
    if (delivery != NULL) {
        *delivery = (struct delivery){.message = message, .to = *to};
        message->references++;
    }
    return delivery;
}

void delivery_free(selkie_node *node, struct delivery *delivery) {
    message_release(node, delivery->message);
    node_release(node, delivery, sizeof *delivery);
}

void delivery_queue_push(struct delivery_queue *queue, struct delivery *delivery) {
    list_append(&queue->list, &delivery->link);
    queue->count++;
    queue->bytes += message_cost(delivery->message);
}

struct delivery *delivery_queue_pop(struct delivery_queue *queue) {
    struct delivery *delivery = LIST_POP(&queue->list, struct delivery, link);
    if (delivery != NULL) {
        queue->count--;
        queue->bytes -= message_cost(delivery->message);
    }
    SELKIE_ASSERT(!list_is_empty(&queue->list) || (queue->count == 0 && queue->bytes == 0));
    return delivery;
}

void delivery_queue_free(selkie_node *node, struct delivery_queue *queue) {
    for (struct delivery *delivery; (delivery = delivery_queue_pop(queue)) != NULL;) {
        delivery_free(node, delivery);
    }
}

/* ---- What becomes of a delivery that enters or leaves an outbox ---- */

/* Also counts the frame in the node's totals. All channels of answers share one memory limit, `answer_bytes`. */
void outcome_enqueue(selkie_node *node, struct delivery_queue *queue, struct delivery *delivery) {
    const struct message *message = delivery->message;
    delivery_queue_push(queue, delivery);
    node->messages.queued[message->kind]++;
    if (message->kind == FRAME_MESSAGE) {
        node->stats.messages_sent++;
    }
    if (wire_channel_of(message->kind) == CHANNEL_ANSWERS) {
        node->messages.answer_bytes += message_cost(message);
    }
}

/* Also takes the frame out of the totals that outcome_enqueue has added it to. The queue must not be empty. */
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

/* The receiver has confirmed the frame, so its delivery is freed. For a frame of a link, the store is told of the
 * progress. A message for a key leaves its route, so that held messages for that key can follow. */
void outcome_handled(selkie_node *node, struct delivery *delivery) {
    delivery->message->is_handled = true;
    if (delivery->message->kind == FRAME_LINK) {
        node->messages.has_link_progress = true;
    } else if (delivery->message->kind == FRAME_MESSAGE) {
        node->stats.messages_handled++;
    }
    if (delivery->message->route != NULL) {
        routes_finish(node, delivery->message);
    }
    delivery_free(node, delivery);
}

void outcome_report_lost(selkie_node *node, struct delivery *delivery, int why) {
    if (delivery->message->route != NULL) {
        routes_finish(node, delivery->message);
    }
    delivery->why = why;
    delivery_queue_push(&node->messages.lost, delivery);
}

/* Returns true if a message to all was not meant for this receiver, so that its loss is not reported. That is so if the
 * receiver takes no messages, or was hidden from the host's member list when the message was sent. */
static bool is_unintended(const struct delivery *delivery, int why) {
    if (!delivery->message->is_for_all) {
        return false;
    }
    if (why == SELKIE_NODE_E_NO_MESSAGES) { /* P34.10 */
        return true;
    }
    /* P41.5: the host did not know the receiver. BUSY is reported all the same: that one report also covers the later
     * messages to all that this receiver has missed. */
    return delivery->is_to_hidden && why != SELKIE_NODE_E_BUSY;
}

/* Queues the delivery for whoever must react to the loss: requests/ for a request, cancellation or response, the store
 * for a frame of a link, and the host for a message. A lost answer is only freed, because its query keeps the answer
 * for retransmission. */
void outcome_lost(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived) {
    const struct message *message = delivery->message;
    if (message->kind == FRAME_MESSAGE) {
        node->stats.messages_lost++;
    }
    if (message->kind == FRAME_REQUEST || message->kind == FRAME_CANCEL || message->kind == FRAME_RESPONSE) {
        delivery->why = why;
        delivery->may_have_arrived = may_have_arrived;
        delivery_queue_push(&node->messages.given_up, delivery);
    } else if (message->kind == FRAME_LINK) {
        delivery_queue_push(&node->messages.dropped_links, delivery);
    } else if (message->kind != FRAME_MESSAGE || is_unintended(delivery, why)) {
        delivery_free(node, delivery);
    } else {
        outcome_report_lost(node, delivery, why);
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
