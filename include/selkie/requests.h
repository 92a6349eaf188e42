/* Request and response. selkie/node.h includes this file.
 *
 * A request is a message (selkie/messages.h) that its receiver answers. It goes to a member, or to the owner of a key:
 *
 *     const struct selkie_node_message request = {.struct_size = sizeof request, .name = "get"};
 *     int error = selkie_node_request_owner(node, "user:42", 7, NULL, &request, SELKIE_S(1), &id);
 *
 * The receiver gets host.request and calls selkie_node_respond, and the requester gets host.response. A node can ask
 * itself, also from a callback. The guarantees:
 * - Each request ends exactly once, with a response or an error, by its deadline.
 * - A response reaches only the process that made the request.
 * - No process gets a request twice. A request for an owner can reach several processes: see `redeliveries`. It
 *   fails with MEMBER_DOWN if its key returns to an earlier owner.
 * - Requests and messages to the same member arrive in the order in which they were sent, except while the requester is
 *   joining, while a key changes its owner, or if the owner sends a request back (selkie/owners.h). A request to a
 *   member that has just joined or restarted also waits for that member's data, so a later message can overtake the
 *   request. If the order matters, wait for the response before you send the message.
 *
 * After the deadline or a cancellation, a request that is already queued is still delivered to the receiving program.
 * Its `timeout_us` is an upper bound, because the time in the sender's queue and in the network is not subtracted.
 *
 * As long as no seed has answered, a request waits for a receiver to appear, and fails only at its deadline. A
 * requester that can own the key itself waits only for join_timeout_us, and then receives its own request. */
#ifndef SELKIE_REQUESTS_H
#define SELKIE_REQUESTS_H

#include "selkie/messages.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SELKIE_NODE_REQUEST_TIMEOUT_MAX SELKIE_S(3600) /* the longest timeout of a request */

/* The outcome of a request. `error` is 0, or:
 *   REJECTED        the handler failed, and the payload is its error message
 *   NO_REQUESTS     the receiver has no handler
 *   DEADLINE        there was no response in time
 *   CANCELLED       by selkie_node_cancel
 *   LEAVING         this node has left, or the member at the address is leaving
 *   BUSY            the request was handled, but the receiver had no room to send the response
 *   UNKNOWN_MEMBER  this node has joined, and there is no member at the address
 *   MEMBER_DOWN, TIMEOUT, RESET, DELIVERY_LIMIT, NO_OWNER, NO_MEMORY: as in host.lost
 * After an error, the request may still have been handled. */
struct selkie_node_response {
    size_t struct_size;
    uint64_t request; /* the request's ID */
    uint32_t number;  /* of the request */
    int error;
    struct selkie_inet responder; /* the member that responded, or else the last that was asked; port 0: none */
    const void *payload;          /* binary data, followed by a zero byte; never NULL */
    size_t payload_size;          /* excludes the zero byte */
};

/* Send a request. It is copied. Its name, key and payload take up to SELKIE_NODE_MESSAGE_MAX bytes together. timeout_us
 * is at most SELKIE_NODE_REQUEST_TIMEOUT_MAX; 0: 5 s. Unless `id` is NULL, *id is set to the request's ID, which is
 * never 0, before any callback runs. On success host.response is called exactly once, possibly during this call.
 *
 * Errors: INVALID, also if the host has no `response`. MESSAGE_TOO_LARGE, LEAVING, REVOKED, NO_MEMORY, NO_REQUESTS.
 * BUSY: the open requests take max_outgoing_bytes, or the send buffer for the receiver is full.
 *
 *   request        to the member at this address, which can be this node. UNKNOWN_MEMBER
 *   request_owner  to the member that owns a key (selkie/owners.h). If that member leaves, fails, restarts or becomes
 *                  unavailable before it responds, the next owner gets the request, up to max_deliveries owners in all.
 *                  NO_OWNER */
SELKIE_API int selkie_node_request(selkie_node *node, const struct selkie_inet *to,
                                   const struct selkie_node_message *request, uint64_t timeout_us,
                                   uint64_t *id) SELKIE_CHECK;
SELKIE_API int selkie_node_request_owner(selkie_node *node, const void *key, size_t key_size, const char *among,
                                         const struct selkie_node_message *request, uint64_t timeout_us,
                                         uint64_t *id) SELKIE_CHECK;

/* Ends a request with CANCELLED, and tells its receiver (host.cancelled). Unknown IDs are ignored. */
SELKIE_API void selkie_node_cancel(selkie_node *node, uint64_t id);

/* Responds to the request with this `id`, in host.request or later, also while the node leaves. Respond to every
 * request, even after its deadline: until then it counts towards max_incoming_bytes, and its name, key, payload and
 * scratch area stay valid. The struct itself is valid only during host.request, so copy it. `error` is
 *   0            success
 *   REJECTED     the handler failed, and the payload is its error message
 *   NO_REQUESTS  the program has no handler for this request
 *   LEAVING      the program is stopping, and has not begun the request. The next owner gets it only when the key has
 *                moved, as it does when this node leaves
 *
 * Returns 0, also if the requester no longer waits. UNKNOWN_REQUEST. INVALID, MESSAGE_TOO_LARGE: the request stays
 * open. BUSY, NO_MEMORY: the request is closed, and its response was dropped. */
SELKIE_API int selkie_node_respond(selkie_node *node, uint64_t request, int error, const void *payload, size_t size);

#ifdef __cplusplus
}
#endif
#endif
