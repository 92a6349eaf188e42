/* Outgoing messages and their memory. A message has one delivery per receiver, and its deliveries share it.
 *
 * A delivery is always in exactly one place: an outbox, the queue of messages to this node itself, a route, or one of
 * the queues in `struct messages` for what waits for the join, is lost, or was given up by its outbox. It ends when the
 * receiver has handled it, or when the host is notified that it is lost.
 *
 * A *frame* is a message with its header, as it appears in a channel. Requests, responses, answers to queries and the
 * data of the store's links are frames too. `among` is a filter by tag or service. An *earlier owner* is a member that
 * may already have received a message for a key. A *route* keeps the messages for one key in order (routes.h). */
#ifndef SELKIE_NODE_MESSAGES_DELIVERY_H
#define SELKIE_NODE_MESSAGES_DELIVERY_H

#include "base/list.h"
#include "node/messages/wire.h"

struct message {
    struct route *route; /* the route of its key; NULL: not sent to an owner */
    union {
        uint64_t created_at; /* for an owner */
        uint64_t expires_at; /* of a response */
    };
    uint32_t references;
    uint32_t frame_size;
    uint32_t key_size;
    uint32_t among_size; /* 0: any member can own the key */
    uint8_t owners_max;  /* capacity of message_owners */
    uint8_t owner_count; /* owners that may have received it, excluding the current owner */
    enum frame_kind kind;
    bool self_is_earlier_owner; /* under whatever identity this process had then */
    bool is_for_all;
    bool is_handled;       /* by a receiver */
    unsigned char frame[]; /* in wire format; then a zero, the key, `among` with a zero, and the earlier owners */
};

struct delivery {
    struct list_link link;
    struct message *message;
    struct selkie_inet to;
    bool may_have_arrived; /* in messages.given_up: some of its bytes were sent */
    bool is_to_hidden;     /* of a message to all: the host did not know the receiver when it sent the message */
    int why;               /* why it did not reach `to`: enum selkie_node_error */
};

struct delivery_queue {
    struct list list;
    size_t count;
    size_t bytes; /* the sum of message_cost */
};

/* Returns what a block of this size takes from a typical heap, which adds a header and rounds up. For small messages
 * this overhead is a large share of their memory. */
static inline size_t heap_cost(size_t size) {
    return (size + sizeof(size_t) + 15) / 16 * 16;
}

static inline const unsigned char *message_key(const struct message *message) {
    return message->frame + message->frame_size + 1;
}

static inline const char *message_among(const struct message *message) {
    return message->among_size > 0 ? (const char *)message_key(message) + message->key_size : NULL;
}

static inline struct selkie_inet *message_owners(struct message *message) {
    return (struct selkie_inet *)(message->frame + message->frame_size + 1 + message->key_size + message->among_size);
}

/* Returns the size of a message's allocation. */
size_t message_size(const struct message *message);

/* Returns the bytes that one delivery of a message is charged against the memory limits. */
size_t message_cost(const struct message *message);

/* The receivers of a message. */
struct receivers {
    const void *key; /* with is_for_owner */
    size_t key_size;
    const char *among; /* NULL: any member */
    bool is_for_owner, is_for_all;
};

/* Creates a message with one reference, in a single allocation. A message for an owner also stores its key, and has
 * space to remember its earlier owners. `receivers` is NULL for a response or a frame of a link. Writes the frame's
 * header, and sets *body to a writer with which the caller fills in the rest of the frame. Returns NULL if out of
 * memory. */
[[nodiscard]]
struct message *message_new(const selkie_node *node, const struct receivers *receivers, const struct frame_header *head,
                            struct selkie_writer *body);

void message_release(selkie_node *node, struct message *message);

/* Creates a delivery, which holds a reference to the message. Returns NULL if out of memory. */
[[nodiscard]]
struct delivery *delivery_new(selkie_node *node, struct message *message, const struct selkie_inet *to);
void delivery_free(selkie_node *node, struct delivery *delivery);

static inline struct delivery *delivery_queue_first(const struct delivery_queue *queue) {
    return LIST_FRONT(&queue->list, struct delivery, link);
}

void delivery_queue_push(struct delivery_queue *queue, struct delivery *delivery);

/* Returns NULL if the queue is empty. */
struct delivery *delivery_queue_pop(struct delivery_queue *queue);

void delivery_queue_free(selkie_node *node, struct delivery_queue *queue);

/* Like delivery_queue_push and delivery_queue_pop, for the queue of an outbox. They also update the node's totals. */
void outcome_enqueue(selkie_node *node, struct delivery_queue *queue, struct delivery *delivery);
struct delivery *outcome_dequeue(selkie_node *node, struct delivery_queue *queue);

/* The following take ownership of the delivery. */

void outcome_handled(selkie_node *node, struct delivery *delivery);

/* The receiver has not confirmed it, and the outbox gives up. */
void outcome_lost(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived);

/* Like outcome_lost, but a message for an owner goes back to its route. */
void outcome_returned(selkie_node *node, struct delivery *delivery, int why, bool may_have_arrived);

/* Queues a message for host.lost. A message for a key leaves its route, so that the next messages for the key can
 * go. */
void outcome_report_lost(selkie_node *node, struct delivery *delivery, int why);

#endif
