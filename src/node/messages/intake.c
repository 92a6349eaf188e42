#include "node/messages/intake.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/messages/owners.h"

enum { CAPACITY_FIRST = 1024 }; /* bytes of a message */

/* Limits of one public call for messages from this node to itself. A simulated clock stands still during a call, so the
 * time alone is not enough. */
#define OWN_TIME_PER_CALL_US SELKIE_MS(10)
enum { OWN_PER_CALL = 1024 };

enum { LINKS_BUFFER_MIN = 512 << 10 };

/* ---- Messages that wait for the host ---- */

static size_t public_struct_offset(const selkie_node *node) {
    const size_t alignment = _Alignof(struct selkie_node_message);
    return sizeof(struct received) + (node->messages.scratch_size + alignment - 1) / alignment * alignment;
}

struct selkie_node_message *intake_public_struct(const selkie_node *node, struct received *received) {
    SELKIE_ASSERT(received->kind == FRAME_MESSAGE && node->messages.host_confirms_messages);
    return (void *)((char *)received + public_struct_offset(node));
}

static size_t size_of_received(const selkie_node *node, enum frame_kind kind) {
    if (kind == FRAME_MESSAGE && node->messages.host_confirms_messages) {
        return public_struct_offset(node) + sizeof(struct selkie_node_message);
    }
    return sizeof(struct received) + (kind == FRAME_MESSAGE || kind == FRAME_REQUEST ? node->messages.scratch_size : 0);
}

/* Returns where a message stores its certified sender. Messages under a shared key have none, and end before it. */
static size_t sender_offset(const selkie_node *node, enum frame_kind kind) {
    const size_t alignment = _Alignof(struct certified_sender);
    return (size_of_received(node, kind) + alignment - 1) / alignment * alignment;
}

static size_t size_with_sender(const selkie_node *node, enum frame_kind kind, bool is_certified) {
    return is_certified ? sender_offset(node, kind) + sizeof(struct certified_sender) : size_of_received(node, kind);
}

const struct certified_sender *intake_sender(const selkie_node *node, const struct received *received) {
    static const struct certified_sender nobody;
    return received->is_certified ? (const void *)((const char *)received + sender_offset(node, received->kind))
                                  : &nobody;
}

void intake_set_sender(const selkie_node *node, struct received *received, const struct certified_sender *certified) {
    if (received->is_certified) {
        memcpy((char *)received + sender_offset(node, received->kind), certified, sizeof *certified);
    }
}

size_t intake_cost(const selkie_node *node, const struct received *received) {
    size_t contents = received->own != NULL ? message_cost(received->own) : heap_cost(received->size + 1u);
    size_t bookkeeping = received->kind == FRAME_REQUEST ? INTAKE_REQUEST_COST : 0;
    return heap_cost(size_with_sender(node, received->kind, received->is_certified)) + contents + bookkeeping;
}

/* The buffer grows with the bytes that arrive, so that a sender cannot make us allocate much by announcing a large
 * message. Its capacity is twice what is needed, at least CAPACITY_FIRST, and at most that of the whole message. */
bool intake_append(selkie_node *node, struct received *received, const unsigned char *bytes, size_t size) {
    size_t needed = received->filled + size + 1;
    if (received->bytes == NULL || needed > received->capacity) {
        size_t capacity = max_size(2 * needed, CAPACITY_FIRST);
        capacity = min_size(capacity, received->size + 1u);
        char *larger = node_allocate(node, capacity);
        if (larger == NULL) {
            return false;
        }
        if (received->bytes != NULL) {
            memcpy(larger, received->bytes, received->filled);
        }
        node_release(node, received->bytes, received->capacity);
        received->bytes = larger;
        received->capacity = (uint32_t)capacity;
    }
    SELKIE_ASSERT(received->filled + size <= received->size && needed <= received->capacity);
    memcpy(received->bytes + received->filled, bytes, size);
    received->filled += (uint32_t)size;
    received->bytes[received->filled] = '\0';
    return true;
}

/* Also subtracts the message's cost from the bytes that the intake uses. */
void intake_free_message(selkie_node *node, struct received *received) {
    struct intake *intake = &node->messages.intakes[wire_channel_of(received->kind)];
    SELKIE_ASSERT(intake->bytes >= intake_cost(node, received));
    intake->bytes -= intake_cost(node, received);
    if (received->delivery != NULL) {
        delivery_free(node, received->delivery);
    }
    if (received->own != NULL) {
        message_release(node, received->own);
    } else {
        node_release(node, received->bytes, received->capacity);
    }
    node_release(node, received, size_with_sender(node, received->kind, received->is_certified));
}

void intake_remove(selkie_node *node, struct received *received) {
    struct intake *intake = &node->messages.intakes[wire_channel_of(received->kind)];
    list_remove(&intake->received, &received->link);
    if (!received->is_retained) {
        intake_free_message(node, received);
    }
}

void intake_drop_undelivered(selkie_node *node, struct received *received) {
    struct intake *intake = &node->messages.intakes[wire_channel_of(received->kind)];
    SELKIE_ASSERT(received->inbox == NULL);
    if (intake->undelivered == received) {
        intake->undelivered = LIST_AFTER(received, struct received, link);
    }
    intake_remove(node, received);
}

void intake_stop_retaining(selkie_node *node, struct received *received) {
    SELKIE_ASSERT(received->is_retained);
    received->is_retained = false;
    if (!list_contains(&node->messages.intakes[wire_channel_of(received->kind)].received, &received->link)) {
        intake_free_message(node, received);
    }
}

void intake_add(selkie_node *node, struct received *received) {
    struct intake *intake = &node->messages.intakes[wire_channel_of(received->kind)];
    received->id = ++node->messages.last_id;
    list_append(&intake->received, &received->link);
    if (intake->undelivered == NULL) {
        intake->undelivered = received;
    }
}

/* Allocates the record of a message, and charges the intake with its full size. `own` is the outgoing message if this
 * node sent it, and otherwise NULL. Returns NULL if out of memory. */
static struct received *new_received(selkie_node *node, const struct selkie_inet *sender,
                                     const struct frame_header *head, struct message *own,
                                     const struct certified_sender *certified) {
    const bool is_certified = certified_sender_name(certified) != NULL;
    struct received *received = node_allocate(node, size_with_sender(node, head->kind, is_certified));
    if (received != NULL) {
        *received = (struct received){.own = own,
                                      .kind = head->kind,
                                      .sender = *sender,
                                      .number = head->number,
                                      .is_for_all = head->is_for_all,
                                      .redeliveries = head->redeliveries,
                                      .is_certified = is_certified,
                                      .size = head->size};
        intake_set_sender(node, received, certified);
        node->messages.intakes[wire_channel_of(head->kind)].bytes += intake_cost(node, received);
    }
    return received;
}

struct received *intake_make_message(selkie_node *node, const struct selkie_inet *sender,
                                     const struct frame_header *head, const struct certified_sender *certified) {
    return new_received(node, sender, head, NULL, certified);
}

/* ---- Messages from this node to itself ---- */

bool intake_has_room_for_own(const selkie_node *node) {
    const struct messages *messages = &node->messages;
    return messages->intakes[CHANNEL_MESSAGES].bytes + messages->own.bytes < messages->incoming_max;
}

/* Returns true if further messages to this node must wait for the next call. Otherwise callbacks that keep sending to
 * this node would starve its timers and its socket. A node that is leaving accepts no new messages, and its leave
 * relies on the delivery of the remaining ones. */
static bool must_yield_to_host(const selkie_node *node) {
    const uint32_t count = node->messages.own_in_call;
    if (count == 0 || node_is_leaving(node)) {
        return false;
    }
    if (count >= OWN_PER_CALL) {
        return true;
    }
    return node->host.now(node->host.ctx) - node->now >= OWN_TIME_PER_CALL_US;
}

/* Moves the oldest message that this node sent to itself into the intake, if the intake has capacity. Its bytes are not
 * copied. If an allocation fails, a timer tries again. */
static void admit_next_own(selkie_node *node) {
    struct messages *messages = &node->messages;
    if (messages->own.count == 0 || messages->intakes[CHANNEL_MESSAGES].bytes >= messages->incoming_max) {
        return;
    }
    if (must_yield_to_host(node)) {
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now + 1); /* in the future, so a simulated clock advances */
        return;
    }
    struct message *message = delivery_queue_first(&messages->own)->message;
    const struct frame_header head = wire_get_frame(message->frame);
    const struct certified_sender self = certified_sender_of(node, trust_own(node), node_self(node));
    struct received *received = new_received(node, node_self(node), &head, message, &self);
    if (received == NULL) {
        node_lower_deadline(node, DEADLINE_MESSAGES, node->now + INTAKE_RETRY_US);
        return;
    }
    messages->own_in_call++;
    message->references++;
    received->delivery = delivery_queue_pop(&messages->own);
    received->bytes = (char *)message->frame + FRAME_HEAD;
    intake_add(node, received);
}

static bool must_hand_over(const selkie_node *node, const struct message *message) {
    return message->route != NULL && (node_is_leaving(node) || owners_has_moved(node, message, node_self(node)));
}

/* The first loop takes the messages that the host has seen. The host keeps them and may still handle them, so this node
 * counts as an earlier owner. The second loop takes the messages that still wait to enter the intake. `why` is the
 * error that is reported if no other owner can get a message. */
void intake_return_own(selkie_node *node) {
    struct messages *messages = &node->messages;
    LIST_EACH (at, &messages->intakes[CHANNEL_MESSAGES].received, struct received, link) {
        if (at->delivery != NULL && must_hand_over(node, at->own)) {
            at->delivery->why = SELKIE_NODE_E_MEMBER_DOWN;
            at->own->self_is_earlier_owner = true;
            routes_return(node, at->delivery, true);
            at->delivery = NULL;
        }
    }
    for (size_t remaining = messages->own.count; remaining > 0; remaining--) {
        struct delivery *delivery = delivery_queue_pop(&messages->own);
        if (must_hand_over(node, delivery->message)) {
            delivery->why = SELKIE_NODE_E_MEMBER_DOWN;
            routes_return(node, delivery, false);
        } else {
            delivery_queue_push(&messages->own, delivery);
        }
    }
}

/* A message from this node to itself enters the intake only here, just before it is delivered. So the host has seen
 * every such message that is in the intake, on which intake_return_own relies. */
struct received *intake_next_undelivered(selkie_node *node, enum frame_kind kind) {
    struct intake *intake = &node->messages.intakes[wire_channel_of(kind)];
    if (wire_channel_of(kind) == CHANNEL_MESSAGES && intake->undelivered == NULL) {
        admit_next_own(node);
    }
    struct received *received = intake->undelivered;
    if (received == NULL || received->kind != kind) {
        return NULL;
    }
    intake->undelivered = LIST_AFTER(received, struct received, link);
    return received;
}

/* ---- Flow control ---- */

/* Flow control: what a receiver allows its senders. Two resources are scarce.
 *
 * - Memory for messages that the program has not handled limits the *window*: the segments after the cumulative ack.
 * - The socket's receive buffer limits the *share*: the segments that may arrive while this process waits for the CPU.
 *   More would crowd out the acks of the engine's probes. The sender knows the RTT, and turns its share into a limit
 *   for its bursts and its rate (congestion.h). */

#define ROUND_US SELKIE_MS(100)

enum {
    SHARE_MIN = 2,           /* a single segment would wait for the delayed ack */
    SEGMENTS_TO_FINISH = 192 /* the largest message in the smallest datagrams */
};

/* Counts the active senders in each *round*, an interval of ROUND_US, because the socket's buffer is divided among
 * them. The count of the previous round is kept, since that of the current round is incomplete. *round is the last
 * round in which this sender was counted. */
void receive_window_count_sender(selkie_node *node, uint64_t *round) {
    struct messages *messages = &node->messages;
    uint64_t current = node->now / ROUND_US;
    if (current != messages->round) {
        messages->senders_before = current == messages->round + 1 ? messages->senders : 0;
        messages->senders = 0;
        messages->round = current;
    }
    if (*round != current) {
        *round = current;
        messages->senders++;
    }
}

uint16_t receive_window_size(const selkie_node *node, enum channel_kind kind, bool is_in_message) {
    const size_t max = node->messages.incoming_max;
    const size_t bytes = node->messages.intakes[kind].bytes;
    size_t window = bytes < max ? (max - bytes) / PAYLOAD_MAX + 1 : 0;
    if (is_in_message && window < SEGMENTS_TO_FINISH) {
        return SEGMENTS_TO_FINISH;
    }
    return (uint16_t)min_size(window, SEGMENTS_MAX);
}

/* P34.22: a link sends up to 256 KiB at once while we catch up. If one of these segments is late, all later ones have
 * to fit, with their overhead. Otherwise we would drop them, and get much of the store twice. */
size_t receive_window_buffer_limit(const selkie_node *node, enum channel_kind kind) {
    const size_t limit = node->messages.incoming_max / 4;
    return kind == CHANNEL_LINKS && limit < LINKS_BUFFER_MIN ? LINKS_BUFFER_MIN : limit;
}

uint8_t receive_window_share(const selkie_node *node) {
    const uint32_t senders = max_u32(node->messages.senders, node->messages.senders_before);
    return (uint8_t)(senders > 0 ? max_u32(SHARE_MAX / senders, SHARE_MIN) : SHARE_MAX);
}
