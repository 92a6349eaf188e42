#include "node/requests/notices.h"

#include "node/core/state.h"
#include "node/messages/messages.h"
#include "node/requests/frames.h"

static void send_notices_later(selkie_node *node) {
    node->requests.notices.is_sending_due = true;
    requests_retry_later(&node->requests, node->now);
}

void notices_add_all(selkie_node *node) {
    node->requests.notices.are_due_to_all = true;
    send_notices_later(node);
}

/* A needless notice costs only state, so all members get one if there is no memory to remember this member. */
static void add_notice(selkie_node *node, uint32_t slot) {
    struct peer *peer = peers_find(node, slot);
    if (peer == NULL) {
        notices_add_all(node);
        return;
    }
    peer->is_notice_due = true;
}

/* Returns true if a notice was due. */
static bool drop_notice(selkie_node *node, uint32_t slot) {
    struct peer *peer = peers_find(node, slot);
    if (peer == NULL || !peer->is_notice_due) {
        return false;
    }
    peer->is_notice_due = false;
    return true;
}

static bool is_notice_due(const selkie_node *node, uint32_t slot) {
    const struct peer *peer = peers_find(node, slot);
    return peer != NULL && peer->is_notice_due;
}

void notices_enable(selkie_node *node) {
    if (node->requests.notices.are_enabled) {
        return;
    }
    node->requests.notices.are_enabled = true;
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        if (member.state == SELKIE_DOWN && !selkie_inet_same_address(member.identity, node_self(node))) {
            add_notice(node, member.slot);
        }
    }
}

void notices_notify(selkie_node *node, const struct selkie_notification *notification) {
    struct notices *notices = &node->requests.notices;
    const struct selkie_member *member = &notification->member;
    if (!notices->are_enabled) {
        return;
    }
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_DOWN:
    case SELKIE_NOTIFY_MEMBER_ADDED_DOWN:
        add_notice(node, member->slot); /* P38.16 */
        return;
    case SELKIE_NOTIFY_MEMBER_REMOVED:
        if (drop_notice(node, member->slot)) {
            notices->forgotten_generation =
                max_u64(notices->forgotten_generation, selkie_inet_generation(member->identity));
        }
        return;
    case SELKIE_NOTIFY_MEMBER_UP:
        if (selkie_inet_generation(member->identity) <= notices->forgotten_generation) {
            add_notice(node, member->slot); /* it is old enough to be a member that we have forgotten */
        }
        break;
    case SELKIE_NOTIFY_MEMBER_DATA:
        break;
    default:
        return;
    }
    if (is_notice_due(node, member->slot)) {
        notices->is_sending_due = true;
    }
}

void notices_take_back(selkie_node *node, struct delivery *delivery) {
    struct selkie_member member;
    const bool is_notice = wire_get_frame(delivery->message->frame).number == CONTROL_NOTICE;
    if (is_notice && selkie_find(node->engine, &delivery->to, &member)) {
        add_notice(node, member.slot);
        send_notices_later(node);
    }
    delivery_free(node, delivery);
}

static void send_notice(selkie_node *node, const struct selkie_member *member) {
    struct message *notice = frames_new_notice(node);
    if (notice == NULL) {
        send_notices_later(node);
        return;
    }
    const int error = messages_send_frame(node, member->identity, notice);
    message_release(node, notice);
    if (error == 0) {
        (void)drop_notice(node, member->slot);
    } else if (error != SELKIE_NODE_E_NO_MESSAGES) { /* only new member data can change that error */
        send_notices_later(node);
    }
}

void notices_send(selkie_node *node) {
    struct notices *notices = &node->requests.notices;
    if (!notices->is_sending_due) {
        return;
    }
    const bool is_for_all = notices->are_due_to_all;
    notices->is_sending_due = false;
    notices->are_due_to_all = false;
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        if (is_for_all) {
            add_notice(node, member.slot);
        }
        if (member.state != SELKIE_DOWN && is_notice_due(node, member.slot)) {
            send_notice(node, &member);
        }
    }
}
