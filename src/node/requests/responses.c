#include "node/requests/responses.h"

#include "node/core/state.h"
#include "node/messages/outbox.h"
#include "node/requests/frames.h"

enum presence { REQUESTER_LIVE, REQUESTER_ABSENT, REQUESTER_GONE };

static enum presence find_requester(const selkie_node *node, const struct selkie_inet *identity,
                                    struct selkie_member *member) {
    if (!selkie_find(node->engine, identity, member)) {
        return REQUESTER_ABSENT;
    }
    uint64_t known = selkie_inet_generation(member->identity), asked = selkie_inet_generation(identity);
    if (known != asked) { /* P38.7 */
        return known < asked ? REQUESTER_ABSENT : REQUESTER_GONE;
    }
    if (member->state != SELKIE_DOWN) {
        return REQUESTER_LIVE;
    }
    return (member->flags & SELKIE_LEFT) != 0 ? REQUESTER_GONE : REQUESTER_ABSENT;
}

/* Returns the bytes in the queue that the next response to this process would join. */
static size_t backlog_of(const selkie_node *node, const struct selkie_inet *identity) {
    struct selkie_member member;
    if (find_requester(node, identity, &member) != REQUESTER_LIVE) {
        return node->requests.unsent.bytes;
    }
    const struct peer *peer = peers_find(node, member.slot);
    return peer != NULL && peer->outboxes[CHANNEL_ANSWERS] != NULL ? peer->outboxes[CHANNEL_ANSWERS]->queue.bytes : 0;
}

/* Bare errors may exceed the limit by a quarter, so that requesters learn why their responses are missing. */
static bool has_room(const selkie_node *node, size_t backlog, bool is_bare_error) {
    size_t max = node->messages.outgoing_max;
    return backlog < max || (is_bare_error && backlog - max < max / 4); /* P38.9 */
}

static void drop_response(selkie_node *node, struct delivery *delivery) {
    node->messages.lost_count++;
    delivery_free(node, delivery);
}

static void keep_for_later(selkie_node *node, struct delivery *delivery) {
    if (has_room(node, node->requests.unsent.bytes, true)) {
        delivery_queue_push(&node->requests.unsent, delivery);
        requests_retry_later(&node->requests, node->now);
    } else {
        drop_response(node, delivery);
    }
}

static void forward_response(selkie_node *node, struct delivery *delivery) {
    struct selkie_member member;
    enum presence presence = find_requester(node, &delivery->to, &member);
    if (presence == REQUESTER_GONE) {
        delivery_free(node, delivery);
        return;
    }
    if (delivery->message->expires_at <= node->now) {
        drop_response(node, delivery);
        return;
    }
    bool can_send = presence == REQUESTER_LIVE && has_room(node, backlog_of(node, &delivery->to), true);
    struct outbox *outbox = can_send ? outbox_for(node, &member, CHANNEL_ANSWERS) : NULL;
    if (outbox != NULL) {
        outbox_push(node, outbox, delivery);
    } else {
        keep_for_later(node, delivery);
    }
}

static int queue_response(selkie_node *node, const struct requester *requester, int error, const void *payload,
                          size_t size) {
    if (!requester->is_local && !has_room(node, backlog_of(node, &requester->identity), error != 0 && size == 0)) {
        return SELKIE_NODE_E_BUSY;
    }
    struct message *message = frames_new_response(node, requester->id, error, payload, size);
    if (message == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    message->expires_at = requester->waits_until;
    struct delivery *delivery = delivery_new(node, message, &requester->identity);
    message_release(node, message);
    if (delivery == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (requester->is_local) {
        delivery_queue_push(&node->requests.local, delivery);
    } else {
        forward_response(node, delivery);
    }
    return 0;
}

int responses_send(selkie_node *node, const struct requester *requester, int error, const void *payload, size_t size) {
    int result = queue_response(node, requester, error, payload, size);
    if (result != 0) {
        node->messages.lost_count++;
        (void)queue_response(node, requester, result, NULL, 0);
    }
    return result;
}

/* Not at once, or a channel that is reset each time would keep both members busy. */
void responses_take_back(selkie_node *node, struct delivery *delivery) {
    keep_for_later(node, delivery);
}

void responses_review(selkie_node *node) {
    for (size_t left = node->requests.unsent.count; left > 0; left--) {
        forward_response(node, delivery_queue_pop(&node->requests.unsent));
    }
}
