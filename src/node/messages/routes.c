#include "node/messages/routes.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/messages/intake.h"
#include "node/messages/outbox.h"
#include "node/messages/owners.h"

/* ---- Choosing the owner ---- */

static bool find_owner(const selkie_node *node, const struct message *message, struct selkie_inet *owner) {
    return owners_find(node, message_key(message), message->key_size, message_among(message), owner);
}

/* Returns true if a message to this owner cannot overtake the messages in flight. */
static bool keeps_order(const struct route *route, const struct selkie_inet *owner) {
    return route->in_flight == 0 || (!route->has_returned && node_same_identity(&route->owner, owner)); /* P34.17 */
}

/* This node is recognized by its address, because it may have received the message under a former identity. */
bool routes_is_earlier_owner(const selkie_node *node, struct message *message, const struct selkie_inet *owner) {
    if (message->self_is_earlier_owner && selkie_inet_same_address(owner, node_self(node))) {
        return true;
    }
    for (unsigned i = 0; i < message->owner_count; i++) {
        if (node_same_identity(&message_owners(message)[i], owner)) {
            return true;
        }
    }
    return false;
}

/* Returns true if this member may be an earlier owner of the message under a new identity. A process that moves or
 * renews its identity looks like a new member to us, so the frame gets a flag that lets the receiver check. A member
 * that we already knew when the message was created cannot be such a process. */
static bool may_be_earlier_owner(const selkie_node *node, const struct message *message,
                                 const struct selkie_member *member) {
    const struct member_row *row = rows_at(node, member->slot);
    bool was_known = row != NULL && row->known_since < message->created_at;
    return message->owner_count > 0 && !was_known;
}

void routes_mark_frame(const selkie_node *node, struct message *message, const struct selkie_member *member) {
    struct frame_header head = wire_get_frame(message->frame);
    head.redeliveries = message->owner_count;
    head.may_be_renamed = member != NULL && may_be_earlier_owner(node, message, member);
    wire_put_frame(message->frame, &head);
}

/* ---- Sending ---- */

/* Puts a message in flight to delivery->to, which may be this node, and writes into its header how many owners may have
 * received it before. Returns 0, or NO_MEMORY: then the caller keeps the delivery. */
static int dispatch(selkie_node *node, struct delivery *delivery) {
    struct message *message = delivery->message;
    struct route *route = message->route;
    struct selkie_member member;
    route->owner = delivery->to;
    if (selkie_inet_same_address(&delivery->to, node_self(node))) {
        routes_mark_frame(node, message, NULL);
        delivery_queue_push(&node->messages.own, delivery);
    } else {
        bool is_member = selkie_find(node->engine, &delivery->to, &member);
        SELKIE_ASSERT(is_member);
        struct outbox *outbox = outbox_for(node, &member, CHANNEL_MESSAGES);
        if (outbox == NULL) {
            return SELKIE_NODE_E_NO_MEMORY;
        }
        routes_mark_frame(node, message, &member);
        outbox_push(node, outbox, delivery);
    }
    route->in_flight++;
    if (message->owner_count > 0) {
        node->stats.messages_redelivered++;
    }
    return 0;
}

static bool has_capacity_at(const selkie_node *node, const struct selkie_inet *owner, size_t cost) {
    struct selkie_member member;
    if (selkie_inet_same_address(owner, node_self(node))) {
        return intake_has_room_for_own(node);
    }
    const struct peer *peer = selkie_find(node->engine, owner, &member) ? peers_find(node, member.slot) : NULL;
    const struct outbox *outbox = peer != NULL ? peer->outboxes[CHANNEL_MESSAGES] : NULL;
    return outbox == NULL || outbox_has_capacity(node, outbox, cost);
}

/* Returns true if a new message is within three memory limits (P34.22). All messages for keys together may use
 * `outgoing_max` per member. The held messages may use `outgoing_max`, which matters only if this one must wait. And
 * the owner's queue must have room. Rerouted messages ignore the owner's limit, so without the first limit, memory
 * could grow each time that an owner fails. */
static bool has_capacity(const selkie_node *node, const struct selkie_inet *owner, size_t cost, bool must_wait) {
    const struct messages *messages = &node->messages;
    const struct routes *routes = &messages->routes;
    size_t members = (size_t)selkie_active_count(node->engine) + 1;
    if (routes->bytes / members >= messages->outgoing_max) {
        return false;
    }
    if (must_wait && routes->held_bytes >= messages->outgoing_max) {
        return false;
    }
    return has_capacity_at(node, owner, cost);
}

/* Adds a message to its route. It is held if it could overtake earlier messages for its key, and sent otherwise.
 * Returns 0, or BUSY or NO_MEMORY: then the caller keeps the delivery. */
static int hold_or_dispatch(selkie_node *node, struct route *route, struct delivery *delivery, bool ignores_limits) {
    struct routes *routes = &node->messages.routes;
    size_t cost = message_cost(delivery->message);
    bool must_wait = route->held.count > 0 || !keeps_order(route, &delivery->to); /* P34.17 */
    if (!ignores_limits && !has_capacity(node, &delivery->to, cost, must_wait)) {
        return SELKIE_NODE_E_BUSY;
    }
    delivery->message->route = route;
    if (must_wait) {
        delivery_queue_push(&route->held, delivery);
        routes->held_bytes += cost;
        routes->held_count++;
    } else if (dispatch(node, delivery) != 0) {
        delivery->message->route = NULL;
        return SELKIE_NODE_E_NO_MEMORY;
    }
    routes->bytes += cost;
    return 0;
}

/* Finds the owner and the route of a message's key, and sends or holds the message. `ignores_limits` is for a message
 * that we have already accepted from the program. */
static int route_message(selkie_node *node, struct message *message, bool ignores_limits) {
    struct selkie_inet owner;
    if (!find_owner(node, message, &owner)) {
        return SELKIE_NODE_E_NO_OWNER;
    }
    struct route *route = routes_find_or_add(node, message);
    if (route == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    struct delivery *delivery = delivery_new(node, message, &owner);
    int error = delivery != NULL ? hold_or_dispatch(node, route, delivery, ignores_limits) : SELKIE_NODE_E_NO_MEMORY;
    if (error != 0 && delivery != NULL) {
        delivery_free(node, delivery);
    }
    routes_remove_if_unused(node, route);
    return error;
}

int routes_send(selkie_node *node, struct message *message) {
    return route_message(node, message, false);
}

int routes_send_accepted(selkie_node *node, struct message *message) {
    return route_message(node, message, true);
}

/* ---- Returned messages ---- */

/* Sends a message to the current owner of its key. Returns 0, or the reason why the message is lost. If that owner may
 * already have received the message, it does not get it again, and the reason is the error of the last attempt. */
static int reroute(selkie_node *node, struct delivery *delivery) {
    struct message *message = delivery->message;
    struct selkie_inet owner;
    if (message->owner_count == message->owners_max) { /* P34.16 */
        return SELKIE_NODE_E_DELIVERY_LIMIT;
    }
    if (!find_owner(node, message, &owner)) {
        return SELKIE_NODE_E_NO_OWNER;
    }
    if (routes_is_earlier_owner(node, message, &owner)) { /* P34.14, P34.15 */
        return delivery->why;
    }
    delivery->to = owner;
    return dispatch(node, delivery);
}

static void reroute_or_lose(selkie_node *node, struct delivery *delivery) {
    int error = reroute(node, delivery);
    if (error != 0) {
        routes_detach(&node->messages.routes, delivery->message);
        delivery->why = error;
        delivery_queue_push(&node->messages.lost, delivery);
    }
}

/* Sends a route's held messages in their order, until one would overtake a message in flight. If the key has no owner,
 * they are reported as lost, but only once nothing is in flight. */
static void release_held(selkie_node *node, struct route *route) {
    struct selkie_inet owner;
    while (route->held.count > 0) {
        const struct message *message = delivery_queue_first(&route->held)->message;
        bool has_owner = find_owner(node, message, &owner);
        bool may_overtake = has_owner ? !keeps_order(route, &owner) : route->in_flight > 0;
        if (may_overtake) { /* P34.17 */
            return;
        }
        node->messages.routes.held_bytes -= message_cost(message);
        node->messages.routes.held_count--;
        reroute_or_lose(node, delivery_queue_pop(&route->held));
    }
}

/* Reroutes the returned messages first, because they are older than the held messages of their routes. No callback runs
 * in between, so all messages of a key find the same owner. */
void routes_run(selkie_node *node) {
    struct routes *routes = &node->messages.routes;
    for (struct delivery *delivery; (delivery = delivery_queue_pop(&routes->returned)) != NULL;) {
        struct route *route = delivery->message->route;
        route->in_flight--;
        route->has_returned = false;
        routes_mark_ready(routes, route);
        reroute_or_lose(node, delivery);
    }
    for (struct route *route; (route = LIST_POP(&routes->ready, struct route, ready_link)) != NULL;) {
        release_held(node, route);
        routes_remove_if_unused(node, route);
    }
}
