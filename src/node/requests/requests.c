#include "node/requests/requests.h"

#include "node/core/state.h"
#include "node/requests/requester.h"
#include "node/requests/responder.h"
#include "node/requests/tenure.h"

void requests_review_soon(selkie_node *node) {
    node->requests.is_review_due = true;
}

void requests_notify(selkie_node *node, const struct selkie_notification *notification) {
    notices_notify(node, notification);
    if (notification->kind == SELKIE_NOTIFY_REJOIN) { /* P38.15: other members have owned our keys meanwhile */
        owner_changes_force(node);
        tenure_break(node);
    }
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_UP:
    case SELKIE_NOTIFY_MEMBER_DOWN:
    case SELKIE_NOTIFY_MEMBER_DATA:
    case SELKIE_NOTIFY_RENAME:
    case SELKIE_NOTIFY_REJOIN:
        requests_review_soon(node);
        break;
    default:
        break;
    }
}

/* First takes back the requests and responses that their channels have given up on. Then, if the members have changed
 * or a retry is due, reviews all open requests and waiting responses.
 *
 * The order matters. Only the channel knows whether it has sent any byte of a request. If the review came first and
 * found the receiver gone, it would have to assume that the request had arrived, and would count that receiver as an
 * earlier owner. */
void requests_reroute(selkie_node *node) {
    struct requests *requests = &node->requests;
    for (struct delivery *delivery; (delivery = delivery_queue_pop(&node->messages.given_up)) != NULL;) {
        if (delivery->message->kind == FRAME_REQUEST) {
            requester_take_back(node, delivery);
        } else if (delivery->message->kind == FRAME_CANCEL) {
            notices_take_back(node, delivery);
        } else {
            responses_take_back(node, delivery); /* P38.7 */
        }
    }
    if (requests->is_review_due || (requests->review_at != 0 && requests->review_at <= node->now)) {
        requests->is_review_due = false;
        requests->review_at = 0;
        notices_send(node);
        requester_review(node);
        responses_review(node);
    }
}

static void arm_requests_timer(selkie_node *node) {
    const struct requests *requests = &node->requests;
    node->deadlines[DEADLINE_REQUESTS] = requests->review_at != 0 ? requests->review_at : NEVER;
    node_lower_deadline(node, DEADLINE_REQUESTS, request_table_first_due(&requests->outgoing)); /* P38.3 */
    node_lower_deadline(node, DEADLINE_REQUESTS, request_table_first_due(&requests->incoming));
}

bool requests_deliver(selkie_node *node) {
    if (requester_deliver(node) || responder_deliver(node)) {
        return true;
    }
    arm_requests_timer(node);
    return false;
}

/* P38.10: a graceful leave waits for these. */
uint64_t requests_count_pending(const selkie_node *node) {
    const struct requests *requests = &node->requests;
    return requests->outgoing.by_id.count + requests->awaited_count + requests->unsent.count +
           node->messages.queued[FRAME_RESPONSE];
}

void requests_free(selkie_node *node) {
    requester_free(node);
    responder_free(node);
    tenure_free(node);
    delivery_queue_free(node, &node->requests.unsent);
    delivery_queue_free(node, &node->requests.local);
}
