#include "node/requests/responder.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/messages/inbox.h"
#include "node/messages/outbox.h"
#include "node/requests/frames.h"
#include "node/requests/tenure.h"

/* ---- Responses ---- */

/* Sends responses, each only to the process that asked. While that process is not a live member here, as just after its
 * restart or a false positive of the failure detector, the response waits until the request's deadline. */

enum presence { REQUESTER_LIVE, REQUESTER_ABSENT, REQUESTER_GONE };

/* Looks up the process that sent a request. ABSENT means that it may still become a live member: its address is
 * unknown, our member list still has an earlier process there, or it is down without having left. GONE means that it
 * has left, or that a later process has its address. */
static enum presence find_requester(const selkie_node *node, const struct selkie_inet *identity,
                                    struct selkie_member *member) {
    if (!selkie_find(node->engine, identity, member)) {
        return REQUESTER_ABSENT;
    }
    uint64_t listed_generation = selkie_inet_generation(member->identity),
             requester_generation = selkie_inet_generation(identity);
    if (listed_generation != requester_generation) { /* P38.7 */
        return listed_generation < requester_generation ? REQUESTER_ABSENT : REQUESTER_GONE;
    }
    if (member->state != SELKIE_DOWN) {
        return REQUESTER_LIVE;
    }
    return member_has_left(node, member) ? REQUESTER_GONE : REQUESTER_ABSENT;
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
static bool has_capacity(const selkie_node *node, size_t backlog, bool is_bare_error) {
    size_t max = node->messages.outgoing_max;
    return backlog < max || (is_bare_error && backlog - max < max / 4); /* P38.9 */
}

static void drop_response(selkie_node *node, struct delivery *delivery) {
    node->messages.lost_count++;
    delivery_free(node, delivery);
}

static void keep_for_later(selkie_node *node, struct delivery *delivery) {
    if (has_capacity(node, node->requests.unsent.bytes, true)) {
        delivery_queue_push(&node->requests.unsent, delivery);
        requests_retry_later(&node->requests, node->now);
    } else {
        drop_response(node, delivery);
    }
}

/* Takes ownership of a response, and sends it if its requester is live and the queue has room. Otherwise keeps it for
 * later, unless the requester is gone for good or has stopped waiting. */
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
    bool can_send = presence == REQUESTER_LIVE && has_capacity(node, backlog_of(node, &delivery->to), true);
    struct outbox *outbox = can_send ? outbox_for(node, &member, CHANNEL_ANSWERS) : NULL;
    if (outbox != NULL) {
        outbox_push(node, outbox, delivery);
    } else {
        keep_for_later(node, delivery);
    }
}

/* Creates a response that expires when the requester stops waiting, and queues it. Returns 0, BUSY if too many
 * responses are queued, or NO_MEMORY. */
static int queue_response(selkie_node *node, const struct requester *requester, int error, const void *payload,
                          size_t size) {
    if (!requester->is_local && !has_capacity(node, backlog_of(node, &requester->identity), error != 0 && size == 0)) {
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

/* Queues a response. If that fails with BUSY or NO_MEMORY, tries to send the requester that error instead, and returns
 * it. */
static int send_response_or_error(selkie_node *node, const struct requester *requester, int error, const void *payload,
                                  size_t size) {
    int result = queue_response(node, requester, error, payload, size);
    if (result != 0) {
        node->messages.lost_count++;
        (void)queue_response(node, requester, result, NULL, 0);
    }
    return result;
}

/* The response waits for the next retry. If it were sent at once, a channel that is reset each time would keep both
 * members busy. */
void responses_take_back(selkie_node *node, struct delivery *delivery) {
    keep_for_later(node, delivery);
}

void responses_review(selkie_node *node) {
    for (size_t remaining = node->requests.unsent.count; remaining > 0; remaining--) {
        forward_response(node, delivery_queue_pop(&node->requests.unsent));
    }
}

/* ---- Requests ---- */

struct incoming_request {
    struct request_entry entry; /* due when its requester stops waiting; NEVER once the host knows that */
    struct received *received;
};

_Static_assert(sizeof(struct incoming_request) + 8 + 8 * sizeof(void *) <= INTAKE_REQUEST_COST,
               "with the heap's header, and its share of a table that is a quarter full");

static struct incoming_request *incoming_of(struct request_entry *entry) {
    return CONTAINER_OF(entry, struct incoming_request, entry);
}

/* Returns the ID under which our program knows the request that a frame is about. Two requesters can choose the same
 * ID, so ours is a hash of the requester's identity and the ID that it chose. */
static uint64_t program_id_of(selkie_node *node, const struct received *received) {
    struct requests *requests = &node->requests;
    unsigned char input[sizeof received->sender + 8];
    struct selkie_writer writer = {input, sizeof input, false};
    if (!requests->has_secret) {
        node_random(node, requests->secret, sizeof requests->secret);
        requests->has_secret = true;
    }
    selkie_put(&writer, &received->sender, sizeof received->sender);
    selkie_put_u64(&writer, frames_read_id(received->bytes, received->size));
    const uint64_t id = codec_secret_hash(requests->secret, input, sizeof input);
    return id | UINT64_C(1) << 63; /* never 0, and never the ID of a message */
}

static struct requester requester_of(const struct received *received, uint64_t waits_until) {
    return (struct requester){.identity = received->sender,
                              .is_local = received->own != NULL,
                              .id = frames_read_id(received->bytes, received->size),
                              .waits_until = waits_until};
}

/* ---- The open requests ---- */

/* Opens an incoming request, and keeps its frame in memory until the host responds. Returns false if out of memory. */
static bool add_incoming(selkie_node *node, struct received *received, uint64_t id, uint64_t due) {
    struct incoming_request *request = node_allocate(node, sizeof *request);
    if (request == NULL) {
        return false;
    }
    *request = (struct incoming_request){.received = received};
    if (!request_table_add(node, &node->requests.incoming, &request->entry, id, due)) {
        node_release(node, request, sizeof *request);
        return false;
    }
    received->is_retained = true;
    node->requests.awaited_count++;
    return true;
}

static void remove_incoming(selkie_node *node, struct incoming_request *request) {
    if (request->entry.due != NEVER) {
        node->requests.awaited_count--;
    }
    request_table_remove(node, &node->requests.incoming, &request->entry);
    intake_stop_retaining(node, request->received);
    node_release(node, request, sizeof *request);
}

/* Closes the request. The response is sent only if the requester still waits. Closing frees memory in the intake, so
 * blocked senders may continue. */
int responder_respond(selkie_node *node, uint64_t id, int error, const void *payload, size_t size) {
    struct incoming_request *request = incoming_of(request_table_find(&node->requests.incoming, id));
    bool is_error_allowed = error == 0 || error == SELKIE_NODE_E_REJECTED || error == SELKIE_NODE_E_NO_REQUESTS ||
                            error == SELKIE_NODE_E_LEAVING;
    if (request == NULL) {
        return SELKIE_NODE_E_UNKNOWN_REQUEST;
    }
    if (!is_error_allowed || (payload == NULL && size > 0)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (size > SELKIE_NODE_MESSAGE_MAX) {
        return SELKIE_NODE_E_MESSAGE_TOO_LARGE;
    }
    const struct requester requester = requester_of(request->received, request->entry.due);
    bool is_awaited = requester.waits_until != NEVER && requester.waits_until > node->now;
    int result = is_awaited ? send_response_or_error(node, &requester, error, payload, size) : 0; /* P38.8 */
    remove_incoming(node, request); /* last, because the response's payload may point into the request */
    inbox_resume(node, CHANNEL_MESSAGES);
    return result;
}

/* ---- Delivery to the host ---- */

/* Opens the request and returns 0, or returns the error with which the node responds instead of the host. */
static int admit_request(selkie_node *node, struct received *received, uint64_t id, uint64_t due) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING; /* P38.10 */
    }
    if (node->host.request == NULL) {
        return SELKIE_NODE_E_NO_REQUESTS;
    }
    return add_incoming(node, received, id, due) ? 0 : SELKIE_NODE_E_NO_MEMORY;
}

static void send_back(selkie_node *node, const struct requester *requester, uint64_t timeout_us) {
    const struct request_refusal refusal = {timeout_us, tenure_filter(node)};
    unsigned char payload[REFUSAL_SIZE_MAX];
    const size_t size = frames_write_refusal(&refusal, payload);
    (void)send_response_or_error(node, requester, SELKIE_NODE_E_LEAVING, payload, size);
}

/* Passes a request to the host, or responds with an error if we cannot take it. The frame is confirmed at once, so that
 * a slow handler does not hold up the channel. An invalid frame, or one with the ID of an open request, is dropped: no
 * correct requester sends them. */
static void deliver_request(selkie_node *node, struct received *received) {
    struct selkie_node_message request = {.struct_size = sizeof request,
                                          .number = received->number,
                                          .sender = received->sender,
                                          .id = program_id_of(node, received),
                                          .scratch = node->messages.scratch_size > 0 ? received->scratch : NULL,
                                          .redeliveries = received->redeliveries,
                                          .certified_name = certified_sender_name(intake_sender(node, received))};
    if (!frames_read_request(received->bytes, received->size, &request) ||
        request_table_find(&node->requests.incoming, request.id) != NULL) {
        inbox_finish(node, received);
        return;
    }
    const struct requester requester = requester_of(received, node->now + request.timeout_us);
    if (request.key != NULL && !node_is_leaving(node) && !tenure_admit(node, request.key, (size_t)request.key_size)) {
        inbox_finish(node, received);
        send_back(node, &requester, request.timeout_us); /* P38.12 */
        return;
    }
    int error = admit_request(node, received, request.id, requester.waits_until);
    inbox_finish(node, received);
    if (error != 0) {
        (void)send_response_or_error(node, &requester, error, NULL, 0);
        return;
    }
    node->stats.requests_received++;
    node->host.request(node->host.ctx, &request);
}

static void receive_cancel(selkie_node *node, struct received *received) {
    if (received->number == CONTROL_NOTICE && frames_read_id(received->bytes, received->size) == 0) { /* P38.17 */
        tenure_receive_notice(node);
    }
    struct request_entry *entry = request_table_find(&node->requests.incoming, program_id_of(node, received));
    if (entry != NULL && entry->due != NEVER) {
        request_table_set_due(&node->requests.incoming, entry, 0);
    }
    inbox_finish(node, received);
}

/* Tells the host of one request that has timed out or was cancelled. The request stays open until the host responds.
 * Returns false if there is none. */
static bool deliver_expiry(selkie_node *node) {
    struct request_entry *entry = request_table_first(&node->requests.incoming);
    if (entry == NULL || entry->due > node->now) {
        return false;
    }
    request_table_set_due(&node->requests.incoming, entry, NEVER);
    node->requests.awaited_count--;
    if (node->host.cancelled != NULL) {
        node->host.cancelled(node->host.ctx, entry->by_id.hash); /* the hash is the ID */
    }
    return true;
}

bool responder_deliver(selkie_node *node) {
    struct received *received = intake_next_undelivered(node, FRAME_REQUEST);
    if (received != NULL) {
        deliver_request(node, received);
        return true;
    }
    received = intake_next_undelivered(node, FRAME_CANCEL);
    if (received != NULL) {
        receive_cancel(node, received);
        return true;
    }
    return deliver_expiry(node);
}

void responder_free(selkie_node *node) {
    for (struct request_entry *entry; (entry = request_table_first(&node->requests.incoming)) != NULL;) {
        remove_incoming(node, incoming_of(entry));
    }
    request_table_free(node, &node->requests.incoming);
}
