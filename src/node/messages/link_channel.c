#include "node/messages/link_channel.h"

#include "node/core/state.h"
#include "node/messages/outbox.h"

/* On the wire a frame is a message without a name. */
bool link_channel_send(selkie_node *node, const struct selkie_member *member, uint32_t number, const void *bytes,
                       size_t size) {
    const struct frame_header head = {.size = (uint32_t)(1 + size), .number = number};
    struct selkie_writer body;
    struct outbox *outbox = outbox_for(node, member, CHANNEL_LINKS);
    if (outbox == NULL) {
        return false;
    }
    struct message *message = message_new(node, NULL, &head, &body);
    if (message == NULL) {
        return false;
    }
    message->kind = FRAME_LINK; /* only in memory: the header says FRAME_MESSAGE */
    selkie_put_u8(&body, 0);    /* the empty name */
    selkie_put(&body, bytes, size);
    struct delivery *delivery = delivery_new(node, message, &outbox->to);
    message_release(node, message); /* the delivery has its own reference */
    if (delivery == NULL) {
        return false;
    }
    outbox_push(node, outbox, delivery);
    return true;
}

static struct outbox *find_link_outbox(const selkie_node *node, const struct selkie_member *member) {
    const struct peer *peer = peers_find(node, member->slot);
    return peer != NULL ? peer->outboxes[CHANNEL_LINKS] : NULL;
}

struct delivery_queue link_channel_pending(const selkie_node *node, const struct selkie_member *member) {
    const struct outbox *outbox = find_link_outbox(node, member);
    return outbox != NULL ? outbox->queue : (struct delivery_queue){0};
}

void link_channel_reset(selkie_node *node, const struct selkie_member *member) {
    struct outbox *outbox = find_link_outbox(node, member);
    if (outbox != NULL) {
        outbox_close(node, outbox, SELKIE_NODE_E_RESET);
    }
}

bool link_channel_next_dropped(selkie_node *node, struct selkie_inet *to, uint32_t *number) {
    struct delivery *delivery = delivery_queue_pop(&node->messages.dropped_links);
    if (delivery == NULL) {
        return false;
    }
    *to = delivery->to;
    *number = wire_get_frame(delivery->message->frame).number;
    delivery_free(node, delivery);
    return true;
}

struct received *link_channel_next_received(selkie_node *node, struct selkie_reader *body) {
    struct received *received = intake_next_undelivered(node, FRAME_LINK);
    if (received != NULL) {
        *body = (struct selkie_reader){(const unsigned char *)received->bytes + 1, received->size - 1u, false};
    }
    return received;
}
