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

struct message *message_new(const selkie_node *node, struct message fields, const struct frame_header *head,
                            struct selkie_writer *body) {
    fields.references = 1;
    fields.frame_size = FRAME_HEAD + head->size;
    fields.kind = (uint8_t)head->kind;
    fields.is_for_all = head->is_for_all;
    struct message *message = node_allocate(node, message_size(&fields));
    if (message != NULL) {
        *message = fields;
        wire_put_frame(message->frame, head);
        message->frame[message->frame_size] = 0;
        *body = (struct selkie_writer){message->frame + FRAME_HEAD, head->size, false};
    }
    return message;
}

void message_set_key(struct message *message, const void *key, const char *among) {
    struct selkie_writer writer = {message->frame + message->frame_size + 1,
                                   (size_t)message->key_size + message->among_size, false};
    selkie_put(&writer, key, message->key_size);
    selkie_put(&writer, among, message->among_size);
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
