#include "node/messages/messages.h"

#include <string.h>

#include "base/panic.h"
#include "base/versioned.h"
#include "node/core/state.h"
#include "node/messages/inbox.h"
#include "node/messages/outbox.h"
#include "node/messages/owners.h"
#include "node/messages/peers.h"
#include "node/messages/routes.h"

#define TIMEOUT_DEFAULT SELKIE_S(60)

enum { BYTES_DEFAULT = 16 << 20, BYTES_MIN = 128 << 10, DELIVERIES_DEFAULT = 3 };

static size_t byte_limit_of(uint64_t given) {
    uint64_t limit = given != 0 ? given : BYTES_DEFAULT;
    return (size_t)clamp_u64(limit, BYTES_MIN, SIZE_MAX);
}

/* Returns how long a channel may make no progress. The default is longer than it takes to declare a member failed. So
 * the messages to a dead owner go to the next owner, instead of being lost with TIMEOUT. */
static uint64_t timeout_of(const struct selkie_node_options *options) {
    if (options->message_timeout_us != 0) {
        return options->message_timeout_us;
    }
    return max_u64(2 * options->failed_after_us, TIMEOUT_DEFAULT);
}

void messages_init(selkie_node *node, const struct selkie_node_options *options) {
    struct messages *messages = &node->messages;
    messages->outgoing_max = byte_limit_of(options->max_outgoing_bytes);
    messages->incoming_max = byte_limit_of(options->max_incoming_bytes);
    messages->scratch_size = node->host.message_scratch_size;
    messages->host_confirms_messages = node->host.confirms_messages;
    messages->timeout_us = timeout_of(options);
    messages->deliveries_max = (uint8_t)(options->max_deliveries != 0 ? options->max_deliveries : DELIVERIES_DEFAULT);
}

/* ---- Creating messages ---- */

/* Copies a validated message of the program into a frame. Returns NULL if out of memory. */
static struct message *make_message(const selkie_node *node, const struct selkie_node_message *given,
                                    const struct receivers *receivers) {
    size_t name_size = strlen(given->name) + 1;
    const struct frame_header head = {.size = (uint32_t)(name_size + given->payload_size),
                                      .is_for_all = receivers->is_for_all,
                                      .number = given->number};
    struct selkie_writer body;
    struct message *message = message_new(node, receivers, &head, &body);
    if (message != NULL) {
        selkie_put(&body, given->name, name_size);
        selkie_put(&body, given->payload, given->payload_size);
    }
    return message;
}

/* The program's struct may be of another version, so it is copied to one of our size first. */
int messages_validate(const selkie_node *node, const struct selkie_node_message *given, size_t capacity,
                      struct selkie_node_message *copy) {
    if (given == NULL || !versioned_take(copy, sizeof *copy, given, VERSIONED_ANY)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (copy->name == NULL) {
        copy->name = "";
    }
    if (!tags_is_text(copy->name) || (copy->payload == NULL && copy->payload_size > 0)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (copy->payload_size > capacity || strlen(copy->name) > capacity - copy->payload_size) {
        return SELKIE_NODE_E_MESSAGE_TOO_LARGE;
    }
    if (trust_is_revoked(node)) {
        return SELKIE_NODE_E_REVOKED;
    }
    return node_is_leaving(node) ? SELKIE_NODE_E_LEAVING : 0;
}

/* Validates and copies the program's message. Returns 0 and a message with one reference, or an error. */
static int copy_message(const selkie_node *node, const struct selkie_node_message *given,
                        const struct receivers *receivers, struct message **message) {
    struct selkie_node_message copy;
    if (receivers->key_size > SELKIE_NODE_MESSAGE_MAX) {
        return SELKIE_NODE_E_MESSAGE_TOO_LARGE;
    }
    int error = messages_validate(node, given, SELKIE_NODE_MESSAGE_MAX, &copy);
    if (error != 0) {
        return error;
    }
    *message = make_message(node, &copy, receivers);
    return *message != NULL ? 0 : SELKIE_NODE_E_NO_MEMORY;
}

/* ---- Messages to all ---- */

/* Creates an outbox and a delivery for each receiver of a message to all. The receivers are the active members that
 * take messages and match the filter, except those whose signed data is overdue. A member can be hidden from the host's
 * member list while its signed data is missing. Its delivery is marked, so that the host gets no report of a loss to a
 * member that it does not know. Returns false if out of memory. */
static bool prepare_deliveries(selkie_node *node, struct message *message, struct delivery_queue *deliveries) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        if (member.state == SELKIE_DOWN || !peers_take_messages(node, member.identity) ||
            signed_data_is_overdue(node, &member)) { /* P41.5 */
            continue;
        }
        if (!candidate_is_among(node, &member, message_among(message))) {
            continue;
        }
        const struct outbox *outbox = outbox_for(node, &member, CHANNEL_MESSAGES);
        struct delivery *delivery = outbox != NULL ? delivery_new(node, message, &outbox->to) : NULL;
        if (delivery == NULL) {
            return false;
        }
        delivery->is_to_hidden = changes_is_hidden(node, &member);
        delivery_queue_push(deliveries, delivery);
    }
    return true;
}

/* Allocates all deliveries before it sends any. So if memory runs out, the call fails and no member gets the
 * message. */
static int send_to_all(selkie_node *node, struct message *message) {
    struct delivery_queue deliveries = {0};
    struct selkie_member member;
    if (!prepare_deliveries(node, message, &deliveries)) { /* P34.11 */
        delivery_queue_free(node, &deliveries);
        return SELKIE_NODE_E_NO_MEMORY;
    }
    for (struct delivery *delivery; (delivery = delivery_queue_pop(&deliveries)) != NULL;) {
        bool is_member = selkie_find(node->engine, &delivery->to, &member);
        SELKIE_ASSERT(is_member);
        outbox_push_or_miss(node, peers_find(node, member.slot)->outboxes[CHANNEL_MESSAGES], delivery);
    }
    return 0;
}

/* ---- Messages that wait until this node has joined ---- */

/* Queues an early message. The queue has the memory limit of one outbox, but always takes one message. The receiver is
 * not known yet, so the delivery has our own address. */
static int hold_until_joined(selkie_node *node, struct message *message) {
    struct delivery_queue *early = &node->messages.early;
    if (early->count > 0 && early->bytes + message_cost(message) > node->messages.outgoing_max) {
        return SELKIE_NODE_E_BUSY;
    }
    struct delivery *delivery = delivery_new(node, message, node_self(node));
    if (delivery == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    delivery_queue_push(early, delivery);
    return 0;
}

/* Sends the messages that were held while this node was joining; with `only_for_all`, only the messages to all. The
 * program's calls have already succeeded, so a message that cannot be sent is reported as lost. */
static void send_early_messages(selkie_node *node, bool only_for_all) {
    struct messages *messages = &node->messages;
    for (size_t remaining = messages->early.count; remaining > 0; remaining--) {
        struct delivery *delivery = delivery_queue_pop(&messages->early);
        struct message *message = delivery->message;
        if (only_for_all && !message->is_for_all) {
            delivery_queue_push(&messages->early, delivery);
            continue;
        }
        delivery->why = message->is_for_all ? send_to_all(node, message) : routes_send_accepted(node, message);
        if (delivery->why != 0) {
            delivery_queue_push(&messages->lost, delivery);
        } else {
            delivery_free(node, delivery);
        }
    }
}

void messages_joined(selkie_node *node) {
    send_early_messages(node, false);
}

/* ---- Sending ---- */

/* Queues a message for this node's own host. It uses no channel, and counts against the limit for received messages. */
static int send_to_self(selkie_node *node, struct message *message) {
    if (!node_accepts_messages(node)) {
        return SELKIE_NODE_E_NO_MESSAGES;
    }
    if (!intake_has_room_for_own(node)) {
        return SELKIE_NODE_E_BUSY;
    }
    struct delivery *delivery = delivery_new(node, message, node_self(node));
    if (delivery == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    delivery_queue_push(&node->messages.own, delivery);
    return 0;
}

/* P41.5: returns true for a suspect member that is hidden from the host's member list, because it has no valid signed
 * data. A hidden member that is alive still gets messages: it may be a newcomer whose data is on its way. */
static bool is_hidden_suspect(const selkie_node *node, const struct selkie_member *member) {
    return member->state == SELKIE_SUSPECT && changes_is_hidden(node, member);
}

/* For a message of the program, a hidden suspect member counts as unknown, because the host's list does not have it. */
int messages_send_frame(selkie_node *node, const struct selkie_inet *to, struct message *message) {
    struct selkie_member member;
    if (selkie_inet_same_address(to, node_self(node))) {
        return send_to_self(node, message);
    }
    if (!node_find_active(node, to, &member) || (message->kind == FRAME_MESSAGE && is_hidden_suspect(node, &member))) {
        return SELKIE_NODE_E_UNKNOWN_MEMBER;
    }
    if (!peers_take_messages(node, to)) {
        return SELKIE_NODE_E_NO_MESSAGES;
    }
    /* P37.4: a message or request must not overtake the early messages to all members. A notice or cancellation may:
     * it is no reason to send them before all members are known. */
    if (message->kind != FRAME_CANCEL) {
        const bool only_for_all = true;
        send_early_messages(node, only_for_all);
    }
    struct outbox *outbox = outbox_for(node, &member, CHANNEL_MESSAGES);
    return outbox != NULL ? outbox_add(node, outbox, message) : SELKIE_NODE_E_NO_MEMORY;
}

int messages_send(selkie_node *node, const struct selkie_inet *to, const struct selkie_node_message *given) {
    struct message *message;
    if (to == NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    int error = copy_message(node, given, &(struct receivers){0}, &message);
    if (error == 0) {
        error = messages_send_frame(node, to, message);
        message_release(node, message);
    }
    return error;
}

int messages_send_to_owner(selkie_node *node, const void *key, size_t key_size, const char *among,
                           const struct selkie_node_message *given) {
    const struct receivers receivers = {.key = key, .key_size = key_size, .among = among, .is_for_owner = true};
    struct message *message;
    int error = copy_message(node, given, &receivers, &message);
    if (error == 0) {
        error = node_is_joining(node) ? hold_until_joined(node, message) : routes_send(node, message); /* P37.4 */
        message_release(node, message);
    }
    return error;
}

int messages_send_to_all(selkie_node *node, const char *among, const struct selkie_node_message *given) {
    struct message *message;
    int error = copy_message(node, given, &(struct receivers){.among = among, .is_for_all = true}, &message);
    if (error == 0) {
        error = node_is_joining(node) ? hold_until_joined(node, message) : send_to_all(node, message);
        message_release(node, message);
    }
    if (error == 0) {
        node->joining.has_sent_to_all = true;
    }
    return error;
}

/* ---- Notifications and timers ---- */

/* Closes all outboxes to a member that is gone or has a new identity. After a graceful leave they wait briefly, because
 * the member's last acks may still be on their way. */
static void close_outboxes(selkie_node *node, const struct peer *peer, const struct selkie_notification *notification) {
    bool has_left = notification->kind == SELKIE_NOTIFY_MEMBER_DOWN && (notification->member.flags & SELKIE_LEFT) != 0;
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        struct outbox *outbox = peer->outboxes[kind];
        if (outbox != NULL && has_left) { /* P34.10 */
            outbox_close_soon(node, outbox);
        } else if (outbox != NULL) {
            outbox_close(node, outbox, SELKIE_NODE_E_MEMBER_DOWN);
        }
    }
}

/* Ends the channels to a member that is down, removed or has a new identity (RENAME). Its inboxes stay until it is
 * removed, because a member that is down may return. */
void messages_notify(selkie_node *node, const struct selkie_notification *notification) {
    uint32_t slot = notification->member.slot;
    struct peer *peer = peers_find(node, slot);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA) { /* the member may have become unavailable */
        node->messages.is_takeover_due = true;
    }
    if (peer == NULL) {
        return;
    }
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_DOWN:
    case SELKIE_NOTIFY_RENAME:
    case SELKIE_NOTIFY_MEMBER_REMOVED:
        close_outboxes(node, peer, notification);
        peer->is_leaving = false;
        break;
    case SELKIE_NOTIFY_MEMBER_DATA:
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now); /* outboxes may be waiting for the data */
        break;
    default:
        break;
    }
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN && peer->inboxes[CHANNEL_MESSAGES] != NULL) {
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now + RECLAIM_EVERY); /* to free unfinished messages */
    }
    if (notification->kind == SELKIE_NOTIFY_MEMBER_REMOVED) {
        inbox_forget(node, slot);
    }
}

void messages_run(selkie_node *node) {
    outbox_run_all(node);
    for (unsigned kind = 0; kind < CHANNEL_KINDS; kind++) {
        inbox_reclaim(node, kind);
        inbox_resume(node, kind);
    }
}

/* ---- Leaving ---- */

/* A host without confirms_messages handles its messages before the current call returns. */
void messages_hand_over(selkie_node *node) {
    SELKIE_ASSERT(node_is_leaving(node)); /* so this node owns no keys */
    if (node->host.confirms_messages) {   /* P34.18 */
        intake_return_own(node);
    }
}

/* Also counts each outbox's `missed`: a broadcast that did not fit into the queue, and is not yet reported as lost. */
uint64_t messages_count_pending(const selkie_node *node) {
    const struct messages *messages = &node->messages;
    uint64_t count = messages->early.count + messages->queued[FRAME_MESSAGE] + messages->routes.returned.count +
                     messages->routes.held_count;
    LIST_EACH (outbox, &messages->outboxes, struct outbox, link) {
        if (outbox->missed != NULL) {
            count++;
        }
    }
    return count;
}

bool messages_are_in_flight(const selkie_node *node) {
    return node->messages.routes.table.count > 0 || messages_count_pending(node) > 0;
}

/* ---- Members that have stopped reading ---- */

int messages_set_available(selkie_node *node, bool is_available) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    node->messages.is_takeover_due = true;
    return availability_publish(node, is_available ? AVAILABLE : AVAILABILITY_STALLED);
}

int messages_set_accepting(selkie_node *node, bool accepts) {
    if (!node_accepts_messages(node)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    const int error = tags_set_accepts_messages(node, accepts);
    if (error == 0) {
        node->messages.is_takeover_due = true;
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}

bool messages_are_stuck_at(const selkie_node *node, const struct selkie_inet *address) {
    return availability_of(node, address) == AVAILABILITY_STALLED || !peers_take_messages(node, address);
}

static bool has_moved_key(const selkie_node *node, const struct outbox *outbox) {
    LIST_EACH (at, &outbox->queue.list, struct delivery, link) {
        if (at->message->route != NULL && owners_has_moved(node, at->message, &outbox->to)) {
            return true;
        }
    }
    return false;
}

/* Reroutes the unconfirmed messages at a stalled member if one of their keys has another owner now. Otherwise all later
 * messages for that key would wait for the stalled member. A single message cannot be removed from a channel, so the
 * whole channel is closed. If this node has itself stalled or is leaving, it also passes on the messages that it has
 * sent to itself as the owner of their keys. */
static void take_over_from_stalled(selkie_node *node) {
    LIST_EACH_SAFE (outbox, &node->messages.outboxes, struct outbox, link) {
        if (messages_are_stuck_at(node, &outbox->to) && has_moved_key(node, outbox)) { /* P37.7 */
            outbox_close(node, outbox, SELKIE_NODE_E_RESET);
        }
    }
    const bool gives_up_keys = availability_is_suspended(node) || !peers_take_messages(node, node_self(node));
    if (gives_up_keys && node->host.confirms_messages) {
        intake_return_own(node);
    }
}

void messages_reroute(selkie_node *node) {
    if (node->messages.is_takeover_due) {
        node->messages.is_takeover_due = false;
        take_over_from_stalled(node);
    }
    routes_run(node);
}

/* ---- Delivery to the host ---- */

static struct selkie_node_message parse_frame(const unsigned char *bytes, size_t size) {
    size_t name_size = strlen((const char *)bytes) + 1;
    return (struct selkie_node_message){.struct_size = sizeof(struct selkie_node_message),
                                        .name = (const char *)bytes,
                                        .payload = bytes + name_size,
                                        .payload_size = size - name_size};
}

/* Reports a lost message to host.lost, and frees its delivery. */
static void deliver_lost(selkie_node *node, struct delivery *delivery) {
    struct message *message = delivery->message;
    const struct frame_header head = wire_get_frame(message->frame);
    struct selkie_node_message delivered = parse_frame(message->frame + FRAME_HEAD, head.size);
    SELKIE_ASSERT(delivery->why < 0 && message->route == NULL);
    delivered.number = head.number;
    delivered.is_for_all = head.is_for_all;
    delivered.redeliveries = head.redeliveries;
    delivered.sender = *node_self(node);
    node->messages.lost_count++;
    if (node->host.lost != NULL) {
        node->host.lost(node->host.ctx, &delivery->to, delivery->why, &delivered);
    }
    delivery_free(node, delivery);
}

/* Passes a message to a host that confirms messages itself. Such a host may use the struct until it confirms, so it
 * gets a copy that lives as long as the message. Confirming inside the callback would free both, so the message is
 * retained until the callback returns. If it is freed then, senders that wait for memory may continue. */
static void deliver_until_confirmed(selkie_node *node, struct received *received,
                                    const struct selkie_node_message *message) {
    struct selkie_node_message *kept = intake_public_struct(node, received);
    *kept = *message;
    received->is_retained = true;
    node->host.message(node->host.ctx, kept);
    intake_stop_retaining(node, received);
    inbox_resume(node, CHANNEL_MESSAGES);
}

/* Passes a message to host.message. It is confirmed when the callback returns, unless the host confirms messages
 * itself. */
static void deliver_received(selkie_node *node, struct received *received) {
    struct selkie_node_message delivered = parse_frame((const unsigned char *)received->bytes, received->size);
    delivered.number = received->number;
    delivered.is_for_all = received->is_for_all;
    delivered.sender = received->sender;
    delivered.certified_name = certified_sender_name(intake_sender(node, received));
    delivered.id = received->id;
    delivered.redeliveries = received->redeliveries;
    delivered.scratch = node->messages.scratch_size > 0 ? received->scratch : NULL;
    if (node->host.message == NULL) {                   /* the program takes only requests */
        const bool is_rejected = !delivered.is_for_all; /* a message to all was not meant for such a program */
        inbox_confirm(node, delivered.id, is_rejected);
        return;
    }
    node->stats.messages_received++;
    if (node->messages.host_confirms_messages) {
        deliver_until_confirmed(node, received, &delivered);
    } else {
        node->host.message(node->host.ctx, &delivered);
        inbox_confirm(node, delivered.id, false);
    }
}

bool messages_deliver(selkie_node *node) {
    struct delivery *lost = delivery_queue_pop(&node->messages.lost);
    if (lost != NULL) {
        deliver_lost(node, lost);
        return true;
    }
    struct received *received = intake_next_undelivered(node, FRAME_MESSAGE);
    if (received != NULL) {
        deliver_received(node, received);
        return true;
    }
    return false;
}

void messages_free(selkie_node *node) {
    outbox_free_all(node);
    inbox_free_all(node);
    routes_free(node);
    delivery_queue_free(node, &node->messages.given_up);
    delivery_queue_free(node, &node->messages.dropped_links);
    delivery_queue_free(node, &node->messages.early);
    delivery_queue_free(node, &node->messages.lost);
}
