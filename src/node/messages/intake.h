/* The queue of messages that wait for the host, from all senders and from this node itself, and their accounting
 * against max_incoming_bytes. Answers and responses have a separate queue.
 *
 * A message is *undelivered* until the host has seen it, and *retained* while the host still uses its memory. An *own*
 * message is one that this node sent to itself: it shares the bytes of the outgoing message, and waits in
 * `messages.own` until the intake has capacity. The *scratch area* is memory in each received message for the host's
 * own use. A sender's *share* is the number of segments that it may send in a burst. */
#ifndef SELKIE_NODE_MESSAGES_INTAKE_H
#define SELKIE_NODE_MESSAGES_INTAKE_H

#include <stddef.h>

#include "node/members/certified_sender.h"
#include "node/messages/peers.h"
#include "node/messages/wire.h"

#define INTAKE_RETRY_US SELKIE_MS(100) /* after an allocation failed */

enum { INTAKE_REQUEST_COST = 112 }; /* what requests/responder.c needs for an open request */

/* A received message, which may still be incomplete. */
struct received {
    struct list_link link;       /* in the intake, in order of arrival */
    struct list_link inbox_link; /* with the messages from the same sender */
    struct inbox *inbox;         /* NULL: it is our own, or its channel is closed */
    struct message *own;         /* this node sent it, and `bytes` point into this message; or NULL */
    struct delivery *delivery;   /* of `own`; NULL: it was handed over to the next owner */
    uint64_t id;
    struct selkie_inet sender;
    enum frame_kind kind;
    uint32_t number;
    bool is_for_all, is_handled, is_rejected;
    bool is_retained;  /* the host still uses it, so it stays allocated after it leaves the queue */
    bool is_certified; /* a struct certified_sender follows the scratch area */
    uint8_t redeliveries;
    uint32_t size; /* of name, zero and payload, excluding the final zero */
    uint32_t filled, capacity;
    char *bytes;
    max_align_t scratch[]; /* host.message_scratch_size bytes, in a message or a request */
};

/* Creates an empty message, which is charged with its full size at once. Returns NULL if out of memory. */
struct received *intake_make_message(selkie_node *node, const struct selkie_inet *sender,
                                     const struct frame_header *head, const struct certified_sender *certified);

/* Returns who sent a message. It has no name if the message came under a shared key. */
const struct certified_sender *intake_sender(const selkie_node *node, const struct received *received);

/* The rest of a message has arrived from this sender, whose certificate may have been reissued meanwhile. */
void intake_set_sender(const selkie_node *node, struct received *received, const struct certified_sender *certified);

/* Appends bytes and a terminating zero to an incomplete message. Returns false if out of memory. */
bool intake_append(selkie_node *node, struct received *received, const unsigned char *bytes, size_t size);

/* Frees a message that is not in the queue. */
void intake_free_message(selkie_node *node, struct received *received);

/* Returns the space for the struct that host.message gets. Only a host with confirms_messages has this space, because
 * it may use the struct until it confirms the message. */
struct selkie_node_message *intake_public_struct(const selkie_node *node, struct received *received);

size_t intake_cost(const selkie_node *node, const struct received *received);

/* Appends a complete message to the queue. */
void intake_add(selkie_node *node, struct received *received);

/* Removes a message from the queue, and frees it unless it is retained. */
void intake_remove(selkie_node *node, struct received *received);

/* Removes a message that the host has not seen, and that is in no inbox. */
void intake_drop_undelivered(selkie_node *node, struct received *received);

/* Frees the message or request if it has already left the queue. */
void intake_stop_retaining(selkie_node *node, struct received *received);

/* Returns true if another message to this node itself is within the limit. */
bool intake_has_room_for_own(const selkie_node *node);

/* Takes the unhandled messages that this node has sent to itself as the owner of their keys. Returns those whose keys
 * it no longer owns to their routes, which pass them to the next owners. */
void intake_return_own(selkie_node *node);

/* Returns the next frame of a queue that the host has not seen, and marks it as delivered. NULL: there is none, or it
 * is of another kind. */
struct received *intake_next_undelivered(selkie_node *node, enum frame_kind kind);

/* A segment has arrived: counts its sender as active. *round is state that the channel keeps for this function. */
void receive_window_count_sender(selkie_node *node, uint64_t *round);

/* Returns how many more segments the sender of a channel may send. `is_in_message`: the sender has begun a message, and
 * must be able to finish it even if the intake is full. */
uint16_t receive_window_size(const selkie_node *node, enum channel_kind kind, bool is_in_message);

/* Returns how much memory the buffered segments of all channels of this kind may take. */
size_t receive_window_buffer_limit(const selkie_node *node, enum channel_kind kind);

/* Returns the share of each active sender. */
uint8_t receive_window_share(const selkie_node *node);

#endif
