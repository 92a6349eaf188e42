/* Messages from one node to others. selkie/node.h includes this file.
 *
 * A message goes to one member, to the owner of a key, or to all. It is retransmitted until the receiver has it:
 *
 *     const struct selkie_node_message message = {.struct_size = sizeof message, .name = "hello"};
 *     int error = selkie_node_send(node, &other->address, &message);
 *
 * A node accepts messages if its host has the callback `message` (struct selkie_host). When it returns, the message is
 * handled. The guarantees:
 * - No process gets a message twice. A message for an owner can reach several processes: see `redeliveries`.
 * - A receiver gets the messages of a sender in the order in which they were sent. When the owner of a key changes, the
 *   messages for this key keep their order among themselves, but other messages can overtake them. An owner that was
 *   wrongly considered failed, is leaving or was unavailable may still handle old messages while the next owner handles
 *   newer ones. A lost message leaves a gap, and arrives after the later ones if you send it again. A sender that
 *   restarts or changes its address is a new sender, and different senders have no common order.
 * - While the sender runs, each message is handled or host.lost reports it. A lost message may still have been
 *   handled. The sender gets no callback for a handled message: use a request (selkie/requests.h) if you have to know.
 *   A message is confirmed only after all earlier messages from its sender. A message that is still in the queue of a
 *   threaded program at a crash is not confirmed.
 * - A message to all goes to the members that its sender lists as alive or suspect. The other members learn nothing of
 *   the messages that a sender has sent while it was ALONE before its first join, or while it could not hear them.
 *
 * selkie_node_leave waits for the messages in flight, and selkie_node_undelivered tells whether some remained. */
#ifndef SELKIE_MESSAGES_H
#define SELKIE_MESSAGES_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* The maximum size of name and payload together. */
#define SELKIE_NODE_MESSAGE_MAX 65536u

/* The limits of max_deliveries and message_timeout_us in struct selkie_node_options. */
#define SELKIE_NODE_DELIVERIES_MAX 16u
#define SELKIE_NODE_MESSAGE_TIMEOUT_MIN SELKIE_S(5)

/* A message or a request: one that you send, or one that the node delivers. */
struct selkie_node_message {
    size_t struct_size;
    const char *name;    /* application-defined text; `number` is application-defined too. NULL: "" */
    const void *payload; /* binary data; in a received message it is followed by a zero byte */
    size_t payload_size; /* excludes the zero byte */
    uint32_t number;

    /* Set by the node in received messages, and ignored in messages that you send. */
    bool is_for_all;           /* selkie_node_send_to_all sent it */
    struct selkie_inet sender; /* includes the generation */
    uint64_t id;               /* for selkie_node_confirm, selkie_node_reject or selkie_node_respond */
    void *scratch;             /* host.message_scratch_size bytes for your program, aligned and not initialised */

    const void *key; /* of a request for an owner, followed by a zero byte; otherwise NULL */

    /* How many earlier owners of the key may have received this message, and may have handled it in part or in full.
     * 0: this is its first delivery. */
    uint64_t redeliveries;

    uint64_t key_size;   /* excludes the zero byte */
    uint64_t timeout_us; /* of a request: how much longer its requester waits at most. 0: this is no request */

    /* The sender's name, which its certificate covers. NULL: it used a shared key. */
    const char *certified_name;
};

/* Send a message. It is copied, and queued when the call returns.
 *
 * Errors: INVALID, LEAVING, REVOKED, NO_MEMORY. MESSAGE_TOO_LARGE: name and payload take more than
 * SELKIE_NODE_MESSAGE_MAX.
 *
 *   send           to the member at this address, which can be this node. UNKNOWN_MEMBER: there is none, or it left or
 *                  failed. NO_MESSAGES: it accepts none. BUSY: it is slow, and its send buffer (max_outgoing_bytes)
 *                  is full. The message goes to whichever process runs there now, so a reply that you send like this
 *                  can reach a later process than the one that asked. Responses to requests cannot
 *   send_to_owner  to the member that owns a key, which can be this node: selkie/owners.h says who it is, and what
 *                  `among` means. If that member leaves or fails before it handled the message, the next owner gets it,
 *                  up to max_deliveries owners in all. When a key moves between live members, its messages wait until
 *                  the former owner has handled the earlier ones. NO_OWNER: no member can own the key. BUSY as above
 *   send_to_all    to all other live members that accept messages. host.lost reports receivers that do not confirm
 *                  it. A receiver that is BUSY misses the messages to all until it has handled its backlog, and then
 *                  host.lost reports the first of them. Members that join or return later do not get the message, so
 *                  send them what they need when they join
 *   send_to_all_among  the same, to the members that match `among` (selkie/owners.h) as far as this node knows
 *
 * While this node is joining, messages to owners and to all wait, up to max_outgoing_bytes; then they are BUSY. */
SELKIE_API int selkie_node_send(selkie_node *node, const struct selkie_inet *to,
                                const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API int selkie_node_send_to_owner(selkie_node *node, const void *key, size_t key_size, const char *among,
                                         const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API int selkie_node_send_to_all(selkie_node *node, const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API int selkie_node_send_to_all_among(selkie_node *node, const char *among,
                                             const struct selkie_node_message *message) SELKIE_CHECK;

/* For a host that has `message` or `request` although its program may have no handler, such as a binding. With false,
 * this node announces that it accepts no messages or requests, so it owns keys only if no member accepts any. Senders
 * pass what it has not confirmed on to the next owners. What is already on its way is still delivered. INVALID: the
 * host has neither callback. LEAVING, TOO_LARGE, NO_MEMORY. */
SELKIE_API int selkie_node_set_accepts_messages(selkie_node *node, bool accepts) SELKIE_CHECK;

/* Confirms to the sender that this program has handled a message, for hosts with `confirms_messages`. The message's
 * pointers become invalid. Unknown IDs are ignored. */
SELKIE_API void selkie_node_confirm(selkie_node *node, uint64_t message);

/* Like selkie_node_confirm, but the sender gets host.lost with REJECTED. The message does not go to the next owner. A
 * host without `confirms_messages` can call it in host.message. */
SELKIE_API void selkie_node_reject(selkie_node *node, uint64_t message);

#ifdef __cplusplus
}
#endif
#endif
