#include "node/requests/requester.h"

#include <stdio.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "node/messages/inbox.h"
#include "node/messages/messages.h"
#include "node/messages/owners.h"
#include "node/messages/peers.h"
#include "node/messages/routes.h"

#define REQUEST_TIMEOUT_DEFAULT SELKIE_S(5)
#define ASK_AGAIN_US SELKIE_MS(100)
#define FILTER_WARNING_EVERY_US SELKIE_S(60)

enum { MUST_WAIT = 1 }; /* a result besides 0 and the errors */

enum request_state { REQUEST_WAITING, REQUEST_SENT, REQUEST_FAILED };

struct outgoing_request {
    struct request_entry entry; /* due at the deadline, or at once if it has failed */
    struct list_link link;
    struct message *message;
    enum request_state state;
    int error;                    /* FAILED: why. WAITING: why the last receiver did not respond, or 0 */
    struct selkie_inet to;        /* the latest receiver. Before that the given address, or zeros */
    uint64_t ask_again_at;        /* WAITING: `to` has sent the request back, and does not get it before then */
    uint64_t sent_timeout_us;     /* SENT: in the frame */
    uint64_t own_generation;      /* SENT: of this node */
    bool is_local;                /* SENT: to this node */
    uint64_t to_name_hash;        /* certified_name_hash of the latest receiver */
    uint64_t owner_name_hashes[]; /* and of each of message_owners */
};

static size_t request_size(const struct message *message) {
    return sizeof(struct outgoing_request) + message->owners_max * sizeof(uint64_t);
}

static struct outgoing_request *request_of(struct request_entry *entry) {
    return CONTAINER_OF(entry, struct outgoing_request, entry);
}

static bool is_for_owner(const struct outgoing_request *request) {
    return request->message->owners_max > 0;
}

/* ---- The open requests ---- */

/* Returns the memory of an open request. The 8 pointers are its entries in the hash table and the heap, each of which
 * may be only a quarter full. */
static size_t request_cost(const struct message *message) {
    return heap_cost(message_size(message)) + heap_cost(request_size(message)) + 8 * sizeof(void *);
}

/* The first ID is random, so that a process does not repeat those of its predecessor. */
static uint64_t next_request_id(selkie_node *node) {
    struct requests *requests = &node->requests;
    if (requests->last_id == 0) {
        node_random(node, &requests->last_id, sizeof requests->last_id);
        requests->last_id /= 4;
    }
    return ++requests->last_id;
}

/* Opens a request with the deadline `due`, and takes a reference to the message. Returns NULL if out of memory. */
static struct outgoing_request *add_request(selkie_node *node, struct message *message, uint64_t id, uint64_t due) {
    struct requests *requests = &node->requests;
    struct outgoing_request *request = node_allocate(node, request_size(message));
    if (request == NULL) {
        return NULL;
    }
    *request = (struct outgoing_request){.message = message};
    if (!request_table_add(node, &requests->outgoing, &request->entry, id, due)) {
        node_release(node, request, request_size(message));
        return NULL;
    }
    message->references++;
    list_append(&requests->outgoing_by_age, &request->link);
    requests->outgoing_bytes += request_cost(message);
    return request;
}

static void remove_request(selkie_node *node, struct outgoing_request *request) {
    struct requests *requests = &node->requests;
    SELKIE_ASSERT(requests->outgoing_bytes >= request_cost(request->message));
    requests->outgoing_bytes -= request_cost(request->message);
    list_remove(&requests->outgoing_by_age, &request->link);
    request_table_remove(node, &requests->outgoing, &request->entry);
    const size_t size = request_size(request->message);
    message_release(node, request->message);
    node_release(node, request, size);
}

static void fail_request(selkie_node *node, struct outgoing_request *request, int error) {
    request->state = REQUEST_FAILED;
    request->error = error;
    request_table_set_due(&node->requests.outgoing, &request->entry, 0);
}

/* ---- Sending ---- */

/* Chooses the owner to which a request for a key goes next. Returns 0 and the owner, MUST_WAIT or an error. The request
 * waits while our member list may be incomplete. If the current owner may already have received the request, it does
 * not get it again, and the result is the error of the last attempt. */
static int choose_owner(const selkie_node *node, const struct outgoing_request *request, struct selkie_inet *owner) {
    struct message *message = request->message;
    if (message->owner_count == message->owners_max) { /* P34.16 */
        return SELKIE_NODE_E_DELIVERY_LIMIT;
    }
    if (node_is_joining(node)) {
        return MUST_WAIT;
    }
    if (!owners_find(node, message_key(message), message->key_size, message_among(message), owner)) {
        return node_awaits_members(node) ? MUST_WAIT : SELKIE_NODE_E_NO_OWNER; /* P38.4 */
    }
    if (node->now < request->ask_again_at && node_same_identity(owner, &request->to)) {
        return MUST_WAIT; /* meanwhile, gossip may give the key another owner */
    }
    if (routes_is_earlier_owner(node, message, owner)) { /* P38.5 */
        return request->error != 0 ? request->error : SELKIE_NODE_E_MEMBER_DOWN;
    }
    return 0;
}

/* Returns 0 and the member, MUST_WAIT or an error. The request waits for the member's data, which says whether the
 * member takes requests (P38.4). One flag in that data covers both messages and requests. */
static int find_receiver(const selkie_node *node, const struct selkie_inet *to, struct selkie_member *member) {
    size_t size;
    if (!node_find_active(node, to, member)) {
        return node_awaits_members(node) ? MUST_WAIT : SELKIE_NODE_E_UNKNOWN_MEMBER;
    }
    const void *data = selkie_member_data(node->engine, to, &size);
    if (data == NULL || signed_data_is_missing(node, member)) {
        return MUST_WAIT;
    }
    return tags_accept_messages(data, size) ? 0 : SELKIE_NODE_E_NO_REQUESTS;
}

/* Each attempt writes its own timeout into the frame. So this copies the frame if the delivery of an earlier attempt
 * still uses it. Returns false if out of memory. */
static bool make_frame_writable(selkie_node *node, struct outgoing_request *request) {
    struct message *original = request->message;
    if (original->references == 1) {
        return true;
    }
    struct message *copy = node_allocate(node, message_size(original));
    if (copy == NULL) {
        return false;
    }
    memcpy(copy, original, message_size(original));
    copy->references = 1;
    request->message = copy;
    message_release(node, original);
    return true;
}

/* Sends a waiting request, whose timeout is the time that is left until its deadline. Records the receiver and its
 * certified name, so that we can check who responds. Also records our own generation, because the response will be sent
 * only to the identity that we have now. Returns 0, MUST_WAIT or an error. */
static int dispatch_request(selkie_node *node, struct outgoing_request *request) {
    struct selkie_inet to = request->to;
    struct selkie_member member;
    SELKIE_ASSERT(request->state == REQUEST_WAITING && request->entry.due > node->now);
    int error = is_for_owner(request) ? choose_owner(node, request, &to) : 0;
    if (error != 0) {
        return error;
    }
    bool is_local = selkie_inet_same_address(&to, node_self(node));
    if (is_local && node->host.request == NULL) {
        return SELKIE_NODE_E_NO_REQUESTS;
    }
    error = is_local ? 0 : find_receiver(node, &to, &member);
    if (error != 0) {
        return error;
    }
    if (!make_frame_writable(node, request)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    request->sent_timeout_us = request->entry.due - node->now;
    frames_set_timeout(request->message, request->sent_timeout_us);
    routes_mark_frame(node, request->message, is_local ? NULL : &member); /* P38.5 */
    error = messages_send_frame(node, &to, request->message);
    if (error == 0) {
        request->state = REQUEST_SENT;
        request->ask_again_at = 0;
        request->to = is_local ? *node_self(node) : node_identity_of(&member);
        request->to_name_hash = is_local ? 0 : certified_name_hash(signed_data_certified_name(node, &member));
        request->own_generation = selkie_inet_generation(node_self(node));
        request->is_local = is_local;
    }
    return error;
}

/* Opens a request, and tries to send it. Returns 0 also if it must wait for its receiver. After an error nothing
 * remains of it. The open requests share one memory limit, but a single request always fits. */
static int start_request(selkie_node *node, const struct request_target *target,
                         const struct selkie_node_message *given, uint64_t timeout_us, uint64_t id) {
    const struct requests *requests = &node->requests;
    struct message *message = frames_new_request(node, id, target, given);
    if (message == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    bool fits = list_is_empty(&requests->outgoing_by_age) ||
                requests->outgoing_bytes + request_cost(message) <= node->messages.outgoing_max;
    if (!fits) {
        message_release(node, message);
        return SELKIE_NODE_E_BUSY;
    }
    struct outgoing_request *request = add_request(node, message, id, node->now + timeout_us);
    message_release(node, message);
    if (request == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (target->address != NULL) {
        request->to = *target->address;
    }
    int error = dispatch_request(node, request);
    if (error == MUST_WAIT) {
        requests_retry_later(&node->requests, node->now);
        return 0;
    }
    if (error != 0) {
        remove_request(node, request);
    }
    return error;
}

int requester_send(selkie_node *node, const struct request_target *target, const struct selkie_node_message *given,
                   uint64_t timeout_us, uint64_t *id) {
    struct selkie_node_message copy;
    const bool lacks_key = target->key == NULL && target->key_size > 0;
    if (node->host.response == NULL || timeout_us > SELKIE_NODE_REQUEST_TIMEOUT_MAX || lacks_key) {
        return SELKIE_NODE_E_INVALID;
    }
    if (target->key_size > SELKIE_NODE_MESSAGE_MAX) {
        return SELKIE_NODE_E_MESSAGE_TOO_LARGE;
    }
    int error = messages_validate(node, given, SELKIE_NODE_MESSAGE_MAX - target->key_size, &copy);
    if (error != 0) {
        return error;
    }
    uint64_t new_id = next_request_id(node);
    error = start_request(node, target, &copy, timeout_us != 0 ? timeout_us : REQUEST_TIMEOUT_DEFAULT, new_id);
    if (error != 0) {
        return error;
    }
    if (id != NULL) {
        *id = new_id;
    }
    node->stats.requests_sent++;
    return 0;
}

/* Returns true if the process that the request was sent to can still get a frame. */
static bool can_reach_receiver(const selkie_node *node, const struct outgoing_request *request) {
    struct selkie_member member;
    if (request->is_local) {
        return true;
    }
    return find_receiver(node, &request->to, &member) == 0 && node_same_identity(member.identity, &request->to);
}

/* Ends the request with CANCELLED, and tells its receiver. If the cancellation cannot be sent, the receiver finds out
 * at the deadline. */
void requester_cancel(selkie_node *node, uint64_t id) {
    struct outgoing_request *request = request_of(request_table_find(&node->requests.outgoing, id));
    if (request == NULL || request->state == REQUEST_FAILED) {
        return;
    }
    const bool is_reachable = request->state == REQUEST_SENT && can_reach_receiver(node, request);
    struct message *cancellation = is_reachable ? frames_new_cancel(node, id) : NULL;
    if (cancellation != NULL) {
        (void)messages_send_frame(node, request->is_local ? node_self(node) : &request->to, cancellation);
        message_release(node, cancellation);
    }
    fail_request(node, request, SELKIE_NODE_E_CANCELLED);
}

/* ---- Failover ---- */

static void send_waiting(selkie_node *node, struct outgoing_request *request) {
    int error = request->entry.due > node->now ? dispatch_request(node, request) : SELKIE_NODE_E_DEADLINE;
    if (error == MUST_WAIT || error == SELKIE_NODE_E_BUSY) {
        requests_retry_later(&node->requests, node->now);
    } else if (error != 0) {
        fail_request(node, request, error);
    }
}

/* We no longer expect a response from the latest receiver. A request to an address fails with `why`. A request for a
 * key goes to the key's current owner. If the request may have arrived, the receiver is remembered as an earlier owner:
 * it never gets the request again, but a late response from it is still accepted. */
static void give_up_on_receiver(selkie_node *node, struct outgoing_request *request, int why, bool may_have_arrived) {
    struct message *message = request->message;
    SELKIE_ASSERT(request->state == REQUEST_SENT);
    if (!is_for_owner(request)) {
        fail_request(node, request, why);
        return;
    }
    if (may_have_arrived) {
        SELKIE_ASSERT(message->owner_count < message->owners_max);
        request->owner_name_hashes[message->owner_count] = request->to_name_hash;
        message_owners(message)[message->owner_count++] = request->to;
        if (request->is_local) {
            message->self_is_earlier_owner = true;
        }
    }
    request->state = REQUEST_WAITING;
    request->error = why;
    send_waiting(node, request);
}

/* Gives up on the request's receiver, if the delivery belongs to the current attempt. It does not if the request has
 * ended, or has been sent again, which uses a copy of the message. */
void requester_take_back(selkie_node *node, struct delivery *delivery) {
    const struct message *message = delivery->message;
    uint64_t id = frames_read_id(message->frame + FRAME_HEAD, message->frame_size - FRAME_HEAD);
    struct outgoing_request *request = request_of(request_table_find(&node->requests.outgoing, id));
    bool is_current = request != NULL && request->state == REQUEST_SENT && request->message == message;
    const struct delivery given_up = *delivery;
    delivery_free(node, delivery);
    if (is_current) {
        give_up_on_receiver(node, request, given_up.why, given_up.may_have_arrived);
    }
}

static bool is_receiver_gone(const selkie_node *node, const struct outgoing_request *request) {
    struct selkie_member member;
    return !request->is_local &&
           (!node_find_active(node, &request->to, &member) || !node_same_identity(member.identity, &request->to));
}

/* Returns true if the receiver has published that its program has stalled, and another owner can take the request. A
 * stalled receiver may yet respond, so the request otherwise stays with it. */
static bool can_bypass_receiver(const selkie_node *node, const struct outgoing_request *request) {
    struct message *message = request->message;
    const struct selkie_inet *receiver = request->is_local ? node_self(node) : &request->to;
    struct selkie_inet owner;
    return message->owner_count + 1 < message->owners_max && messages_are_stuck_at(node, receiver) &&
           choose_owner(node, request, &owner) == 0 && !selkie_inet_same_address(&owner, receiver);
}

static void review_sent(selkie_node *node, struct outgoing_request *request) {
    if (is_receiver_gone(node, request) || can_bypass_receiver(node, request)) {
        give_up_on_receiver(node, request, SELKIE_NODE_E_MEMBER_DOWN, true);
    } else if (!request->is_local && request->own_generation != selkie_inet_generation(node_self(node))) {
        fail_request(node, request, SELKIE_NODE_E_RESET); /* P38.6: the response would go to our former identity */
    }
}

void requester_review(selkie_node *node) {
    LIST_EACH (request, &node->requests.outgoing_by_age, struct outgoing_request, link) {
        if (request->state == REQUEST_WAITING) {
            send_waiting(node, request);
        } else if (request->state == REQUEST_SENT) {
            review_sent(node, request);
        }
    }
}

/* ---- Delivery to the host ---- */

/* The request is removed first, because the callback may cancel it. */
static void end_request(selkie_node *node, struct outgoing_request *request, struct selkie_node_response response) {
    response.struct_size = sizeof response;
    response.request = request->entry.by_id.hash;
    response.number = wire_get_frame(request->message->frame).number;
    if (response.error != 0) {
        node->stats.requests_failed++;
    }
    remove_request(node, request);
    node->host.response(node->host.ctx, &response);
}

static void end_with_error(selkie_node *node, struct outgoing_request *request, int error) {
    end_request(node, request, (struct selkie_node_response){.error = error, .responder = request->to, .payload = ""});
}

/* Returns true if the response comes from `receiver`. `name_hash` is the hash of the certified name that the receiver
 * had when we sent it the request, or 0 if it had none. */
static bool is_response_from(const selkie_node *node, const struct received *received,
                             const struct selkie_inet *receiver, uint64_t name_hash) {
    if (!node_same_identity(&received->sender, receiver)) {
        return false;
    }
    if (name_hash == 0) {
        /* There is no name to compare. If the receiver was this node, its response would not come from the network. Any
         * other receiver had no certificate when we asked it, so its identity has to be enough. */
        return !selkie_inet_same_address(receiver, node_self(node));
    }
    return certified_sender_was_asked(node, intake_sender(node, received), name_hash);
}

/* Returns true if a response is from the latest receiver of the request, or from an earlier owner. A request that is
 * WAITING again still has `to` and `to_name_hash` of its latest receiver, and accepts a response from that receiver.
 *
 * P42.21: the ID alone proves nothing, because any member can guess it. A response under a shared key is not checked,
 * because its sender could claim any identity. */
static bool is_from_any_receiver(const selkie_node *node, const struct outgoing_request *request,
                                 const struct received *received) {
    if (certified_sender_name(intake_sender(node, received)) == NULL) {
        return true;
    }
    for (unsigned i = 0; i < request->message->owner_count; i++) {
        if (is_response_from(node, received, &message_owners(request->message)[i], request->owner_name_hashes[i])) {
            return true;
        }
    }
    const bool was_sent = request->state == REQUEST_SENT || request->to_name_hash != 0;
    return was_sent && is_response_from(node, received, &request->to, request->to_name_hash);
}

/* With different filters, two members never agree on the owner of some keys, and those requests time out. */
static void warn_if_filter_differs(selkie_node *node, const struct outgoing_request *request, const char *theirs) {
    const char *ours = message_among(request->message) != NULL ? message_among(request->message) : "";
    if (strcmp(ours, theirs) == 0 || node->host.log == NULL || node->now < node->requests.filter_warning_at) {
        return;
    }
    char address[SELKIE_INET_TEXT_SIZE], line[700];
    snprintf(line, sizeof line, "%s sends a request back: its owns_among is \"%s\", but the request's among is \"%s\"",
             selkie_inet_format(&request->to, address), tags_is_name(theirs) ? theirs : "...",
             tags_is_name(ours) ? ours : "...");
    node->requests.filter_warning_at = node->now + FILTER_WARNING_EVERY_US;
    node->host.log(node->host.ctx, SELKIE_LOG_WARNING, line);
}

/* The latest receiver has responded with LEAVING, so its program has not handled the request. */
static void receive_refusal(selkie_node *node, struct outgoing_request *request,
                            const struct selkie_node_response *response) {
    struct request_refusal refusal;
    if (!is_for_owner(request) || !frames_read_refusal(response, &refusal)) {
        request->ask_again_at = NEVER;
        give_up_on_receiver(node, request, SELKIE_NODE_E_LEAVING, false); /* P38.10 */
        return;
    }
    /* A response can arrive twice (P38.7), and the receiver may have admitted our next attempt. */
    if (refusal.timeout_us != request->sent_timeout_us) {
        return;
    }
    warn_if_filter_differs(node, request, refusal.among);
    request->ask_again_at = node->now + ASK_AGAIN_US; /* P38.13 */
    give_up_on_receiver(node, request, request->error, false);
}

/* Ends a request with a response from any of its receivers. The error LEAVING is an exception: it says that the
 * receiver has refused the request without handling it, so a request for a key can go to the next owner. Such a refusal
 * is ignored unless it comes from the latest receiver. `received` is NULL if this node itself has responded. */
static void receive_response(selkie_node *node, const struct selkie_inet *sender, const struct received *received,
                             struct selkie_node_response response) {
    struct outgoing_request *request = request_of(request_table_find(&node->requests.outgoing, response.request));
    const bool is_local = received == NULL;
    if (request == NULL || request->state == REQUEST_FAILED) {
        return;
    }
    if (!is_local && !is_from_any_receiver(node, request, received)) {
        return;
    }
    if (response.error != SELKIE_NODE_E_LEAVING) {
        response.responder = *sender;
        end_request(node, request, response);
        return;
    }
    const bool is_from_latest_receiver = is_local ? request->is_local : node_same_identity(sender, &request->to);
    if (request->state == REQUEST_SENT && is_from_latest_receiver) {
        receive_refusal(node, request, &response);
    }
}

/* Handles one response, local ones first. Returns false if there is none. */
static bool deliver_response(selkie_node *node) {
    struct delivery *local = delivery_queue_pop(&node->requests.local);
    if (local != NULL) {
        const unsigned char *frame = local->message->frame;
        const struct frame_header head = wire_get_frame(frame);
        receive_response(node, &local->to, NULL, frames_read_response(frame + FRAME_HEAD, head.size, head.number));
        delivery_free(node, local);
        return true;
    }
    struct received *received = intake_next_undelivered(node, FRAME_RESPONSE);
    if (received == NULL) {
        return false;
    }
    receive_response(node, &received->sender, received,
                     frames_read_response(received->bytes, received->size, received->number));
    inbox_finish(node, received);
    return true;
}

/* Responses come first, then requests that have failed or passed their deadline. Once we have announced our leave, the
 * other open requests end with LEAVING, and count as undelivered. */
bool requester_deliver(selkie_node *node) {
    if (deliver_response(node)) {
        return true;
    }
    struct outgoing_request *request = request_of(request_table_first(&node->requests.outgoing));
    if (request != NULL && request->entry.due <= node->now) {
        end_with_error(node, request, request->state == REQUEST_FAILED ? request->error : SELKIE_NODE_E_DEADLINE);
        return true;
    }
    if (request != NULL && node_has_announced_leave(node)) { /* P38.10 */
        node->messages.lost_count++;
        end_with_error(node, request, SELKIE_NODE_E_LEAVING);
        return true;
    }
    return false;
}

void requester_free(selkie_node *node) {
    LIST_EACH_SAFE (request, &node->requests.outgoing_by_age, struct outgoing_request, link) {
        remove_request(node, request);
    }
    request_table_free(node, &node->requests.outgoing);
}
