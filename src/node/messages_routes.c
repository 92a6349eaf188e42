#include "node/messages_routes.h"

#include <sodium.h>
#include <string.h>

#include "base/panic.h"
#include "node/messages_intake.h"
#include "node/messages_outbox.h"
#include "node/owners.h"
#include "node/state.h"

enum { CAPACITY_MIN = 64 };

_Static_assert(sizeof((struct routes *)0)->secret == crypto_shorthash_KEYBYTES, "the key of SipHash");
_Static_assert(sizeof(uint64_t) == crypto_shorthash_BYTES, "the result of SipHash");

/* ---- The table ---- */

static struct route **bucket_of(const struct routes *routes, uint64_t hash) {
    return &routes->buckets[hash & (routes->capacity - 1)];
}

static void insert_route(struct routes *routes, struct route *route) {
    struct route **bucket = bucket_of(routes, route->hash);
    route->next = *bucket;
    *bucket = route;
}

/* Without memory the table stays as it is, which only costs time. */
static void resize_table(selkie_node *node, size_t capacity) {
    struct routes *routes = &node->messages.routes;
    struct route **old = routes->buckets, **buckets = node_allocate(node, capacity * sizeof *buckets);
    size_t old_capacity = routes->capacity;
    if (buckets == NULL) {
        return;
    }
    memset(buckets, 0, capacity * sizeof *buckets);
    routes->buckets = buckets;
    routes->capacity = capacity;
    for (size_t i = 0; i < old_capacity; i++) {
        for (struct route *route = old[i], *next; route != NULL; route = next) {
            next = route->next;
            insert_route(routes, route);
        }
    }
    node_release(node, old, old_capacity * sizeof *old);
}

static uint64_t hash_key(const struct routes *routes, const struct message *message) {
    unsigned char bytes[crypto_shorthash_BYTES];
    uint64_t hash;
    crypto_shorthash(bytes, message_key(message), (size_t)message->key_size + message->among_size, routes->secret);
    memcpy(&hash, bytes, sizeof hash);
    return hash;
}

static struct route *add_route(selkie_node *node, uint64_t hash) {
    struct routes *routes = &node->messages.routes;
    struct route *route = node_allocate(node, sizeof *route);
    if (route == NULL) {
        return NULL;
    }
    *route = (struct route){.hash = hash};
    insert_route(routes, route);
    if (++routes->count > routes->capacity) {
        resize_table(node, 2 * routes->capacity);
    }
    return route;
}

/* Returns the route of a message's key, or makes it. Returns NULL if there is no memory. */
static struct route *route_for(selkie_node *node, const struct message *message) {
    struct routes *routes = &node->messages.routes;
    if (routes->capacity == 0) {
        node_random(node, routes->secret, sizeof routes->secret);
        resize_table(node, CAPACITY_MIN);
    }
    if (routes->capacity == 0) {
        return NULL;
    }
    uint64_t hash = hash_key(routes, message);
    struct route *route = *bucket_of(routes, hash);
    while (route != NULL && route->hash != hash) {
        route = route->next;
    }
    return route != NULL ? route : add_route(node, hash);
}

static void remove_if_unused(selkie_node *node, struct route *route) {
    struct routes *routes = &node->messages.routes;
    if (route->in_flight > 0 || route->held.first != NULL || route->is_ready) {
        return;
    }
    struct route **at = bucket_of(routes, route->hash);
    while (*at != route) {
        at = &(*at)->next;
    }
    *at = route->next;
    node_release(node, route, sizeof *route);
    routes->count--;
    SELKIE_ASSERT(routes->count > 0 || (routes->bytes == 0 && routes->held_bytes == 0));
    if (routes->capacity > CAPACITY_MIN && routes->count < routes->capacity / 4) {
        resize_table(node, routes->capacity / 2);
    }
}

static void mark_ready(struct routes *routes, struct route *route) {
    if (!route->is_ready) {
        route->is_ready = true;
        route->next_ready = routes->ready;
        routes->ready = route;
    }
}

/* ---- Choosing the owner ---- */

static bool is_same_identity(const struct selkie_inet *one, const struct selkie_inet *other) {
    return memcmp(one, other, sizeof *one) == 0;
}

static bool find_owner(const selkie_node *node, const struct message *message, struct selkie_inet *owner) {
    return owners_find(node, message_key(message), message->key_size, message_among(message), owner);
}

/* Returns true if a message to this owner cannot overtake the messages in flight. */
static bool keeps_order(const struct route *route, const struct selkie_inet *owner) {
    return route->in_flight == 0 || (!route->has_returned && is_same_identity(&route->owner, owner));
}

static bool is_earlier_owner(struct message *message, const struct selkie_inet *owner) {
    for (unsigned i = 0; i < message->owner_count; i++) {
        if (is_same_identity(&message_owners(message)[i], owner)) {
            return true;
        }
    }
    return false;
}

/* A process that moves or renews its identity looks like a new member, and only that process knows better. A member
 * that was known before the message existed is no such successor of an owner that received the message. */
static bool may_be_renamed_owner(const selkie_node *node, const struct message *message,
                                 const struct selkie_member *member) {
    const struct contact *contact = contacts_find(&node->contacts, member->slot);
    bool was_known = contact != NULL && contact->known_since != 0 && contact->known_since < message->created_at;
    return message->owner_count > 0 && !was_known;
}

static void mark_frame(struct message *message, bool may_be_renamed) {
    struct frame_head head = wire_get_frame(message->frame);
    head.redeliveries = message->owner_count;
    head.may_be_renamed = may_be_renamed;
    wire_put_frame(message->frame, &head);
}

/* ---- Sending ---- */

/* Puts a message in flight to delivery->to. Returns 0, or NO_MEMORY: then the caller keeps the delivery. */
static int dispatch(selkie_node *node, struct delivery *delivery) {
    struct message *message = delivery->message;
    struct route *route = message->route;
    struct selkie_member member;
    route->owner = delivery->to;
    if (selkie_inet_same_address(&delivery->to, node_self(node))) {
        mark_frame(message, false);
        delivery_queue_push(&node->messages.own, delivery);
    } else {
        bool is_member = selkie_find(node->engine, &delivery->to, &member);
        SELKIE_ASSERT(is_member);
        struct outbox *outbox = outbox_for(node, &member, CHANNEL_MESSAGES);
        if (outbox == NULL) {
            return SELKIE_NODE_E_NO_MEMORY;
        }
        mark_frame(message, may_be_renamed_owner(node, message, &member));
        outbox_push(node, outbox, delivery);
    }
    route->in_flight++;
    node->stats.messages_redelivered += message->owner_count > 0;
    return 0;
}

static bool has_capacity_at(const selkie_node *node, const struct selkie_inet *owner, size_t cost) {
    struct selkie_member member;
    if (selkie_inet_same_address(owner, node_self(node))) {
        return intake_takes_own(node);
    }
    const struct peer *peer = selkie_find(node->engine, owner, &member) ? peers_find(node, member.slot) : NULL;
    const struct outbox *outbox = peer != NULL ? peer->outboxes[CHANNEL_MESSAGES] : NULL;
    return outbox == NULL || outbox_has_capacity(node, outbox, cost);
}

/* The next owner inherits messages beyond its own limit. The limit on the total keeps that from adding up while owners
 * come and go. */
static bool has_capacity(const selkie_node *node, const struct selkie_inet *owner, size_t cost, bool must_wait) {
    const struct messages *messages = &node->messages;
    const struct routes *routes = &messages->routes;
    size_t members = (size_t)selkie_active_count(node->engine) + 1;
    return routes->bytes / members < messages->outgoing_max && has_capacity_at(node, owner, cost) &&
           (!must_wait || routes->held_bytes < messages->outgoing_max);
}

static int admit(selkie_node *node, struct route *route, struct delivery *delivery) {
    struct routes *routes = &node->messages.routes;
    size_t cost = message_cost(delivery->message);
    bool must_wait = route->held.first != NULL || !keeps_order(route, &delivery->to);
    if (!has_capacity(node, &delivery->to, cost, must_wait)) {
        return SELKIE_NODE_E_BUSY;
    }
    delivery->message->route = route;
    if (must_wait) {
        delivery_queue_push(&route->held, delivery);
        routes->held_bytes += cost;
    } else if (dispatch(node, delivery) != 0) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    routes->bytes += cost;
    return 0;
}

int routes_send(selkie_node *node, struct message *message) {
    struct selkie_inet owner;
    if (!find_owner(node, message, &owner)) {
        return SELKIE_NODE_E_NO_OWNER;
    }
    struct route *route = route_for(node, message);
    if (route == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    struct delivery *delivery = delivery_new(node, message, &owner);
    int error = delivery != NULL ? admit(node, route, delivery) : SELKIE_NODE_E_NO_MEMORY;
    if (error != 0 && delivery != NULL) {
        delivery_free(node, delivery);
    }
    remove_if_unused(node, route);
    return error;
}

/* ---- Messages that end or come back ---- */

static void detach(struct routes *routes, struct message *message) {
    SELKIE_ASSERT(routes->bytes >= message_cost(message));
    routes->bytes -= message_cost(message);
    message->route = NULL;
}

void routes_finish(selkie_node *node, struct message *message) {
    struct route *route = message->route;
    SELKIE_ASSERT(route->in_flight > 0);
    detach(&node->messages.routes, message);
    if (--route->in_flight == 0) {
        mark_ready(&node->messages.routes, route);
    }
}

void routes_return(selkie_node *node, struct delivery *delivery, bool may_have_arrived) {
    struct message *message = delivery->message;
    SELKIE_ASSERT(message->route->in_flight > 0 && message->owner_count < message->owners_max);
    if (may_have_arrived) {
        message_owners(message)[message->owner_count++] = delivery->to;
    }
    message->route->has_returned = true;
    delivery_queue_push(&node->messages.routes.returned, delivery);
}

/* Sends a message to the present owner of its key. Returns 0, or why it is lost. */
static int reroute(selkie_node *node, struct delivery *delivery) {
    struct message *message = delivery->message;
    struct selkie_inet owner;
    if (message->owner_count == message->owners_max) {
        return SELKIE_NODE_E_DELIVERY_LIMIT;
    }
    if (!find_owner(node, message, &owner)) {
        return SELKIE_NODE_E_NO_OWNER;
    }
    if (is_earlier_owner(message, &owner)) {
        return delivery->why;
    }
    delivery->to = owner;
    return dispatch(node, delivery);
}

static void reroute_or_lose(selkie_node *node, struct delivery *delivery) {
    int error = reroute(node, delivery);
    if (error != 0) {
        detach(&node->messages.routes, delivery->message);
        delivery->why = error;
        delivery_queue_push(&node->messages.lost, delivery);
    }
}

static void release_held(selkie_node *node, struct route *route) {
    struct selkie_inet owner;
    while (route->held.first != NULL) {
        const struct message *message = route->held.first->message;
        if (find_owner(node, message, &owner) ? !keeps_order(route, &owner) : route->in_flight > 0) {
            return;
        }
        node->messages.routes.held_bytes -= message_cost(message);
        reroute_or_lose(node, delivery_queue_pop(&route->held));
    }
}

/* No callback runs in between, so all messages of a key find the same owner. */
void routes_run(selkie_node *node) {
    struct routes *routes = &node->messages.routes;
    for (struct delivery *delivery; (delivery = delivery_queue_pop(&routes->returned)) != NULL;) {
        struct route *route = delivery->message->route;
        route->in_flight--;
        route->has_returned = false;
        mark_ready(routes, route);
        reroute_or_lose(node, delivery);
    }
    while (routes->ready != NULL) {
        struct route *route = routes->ready;
        routes->ready = route->next_ready;
        route->is_ready = false;
        release_held(node, route);
        remove_if_unused(node, route);
    }
}

void routes_free(selkie_node *node) {
    struct routes *routes = &node->messages.routes;
    delivery_queue_free(node, &routes->returned);
    for (size_t i = 0; i < routes->capacity; i++) {
        for (struct route *route = routes->buckets[i], *next; route != NULL; route = next) {
            next = route->next;
            delivery_queue_free(node, &route->held);
            node_release(node, route, sizeof *route);
        }
    }
    node_release(node, routes->buckets, routes->capacity * sizeof *routes->buckets);
}
