#include "node/messages/route_table.h"

#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/state.h"

/* Routes are identified by a hash of the key and its filter `among`. The hash has a secret, because the keys may come
 * from the program's clients, which could otherwise choose keys that collide. */
struct route *routes_find_or_add(selkie_node *node, const struct message *message) {
    struct routes *routes = &node->messages.routes;
    if (!routes->has_secret) {
        node_random(node, routes->secret, sizeof routes->secret);
        routes->has_secret = true;
    }
    uint64_t hash =
        codec_secret_hash(routes->secret, message_key(message), (size_t)message->key_size + message->among_size);
    struct route *route = CONTAINER_OF(hash_table_find(&routes->table, hash), struct route, by_key);
    if (route != NULL) {
        return route;
    }
    route = node_allocate(node, sizeof *route);
    if (route != NULL) {
        *route = (struct route){0};
        hash_table_add(&routes->table, &route->by_key, hash, &node->allocator);
    }
    return route;
}

void routes_remove_if_unused(selkie_node *node, struct route *route) {
    struct routes *routes = &node->messages.routes;
    if (route->in_flight > 0 || route->held.count > 0 || list_contains(&routes->ready, &route->ready_link)) {
        return;
    }
    hash_table_remove(&routes->table, &route->by_key, &node->allocator);
    node_release(node, route, sizeof *route);
    SELKIE_ASSERT(routes->table.count > 0 || (routes->bytes == 0 && routes->held_bytes == 0));
}

void routes_mark_ready(struct routes *routes, struct route *route) {
    if (!list_contains(&routes->ready, &route->ready_link)) {
        list_prepend(&routes->ready, &route->ready_link);
    }
}

void routes_detach(struct routes *routes, struct message *message) {
    SELKIE_ASSERT(routes->bytes >= message_cost(message));
    routes->bytes -= message_cost(message);
    message->route = NULL;
}

void routes_finish(selkie_node *node, struct message *message) {
    struct route *route = message->route;
    SELKIE_ASSERT(route->in_flight > 0);
    routes_detach(&node->messages.routes, message);
    if (--route->in_flight == 0) {
        routes_mark_ready(&node->messages.routes, route);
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

void routes_free(selkie_node *node) {
    struct routes *routes = &node->messages.routes;
    delivery_queue_free(node, &routes->returned);
    for (struct hash_link *link = hash_table_next(&routes->table, NULL); link != NULL;) {
        struct route *route = CONTAINER_OF(link, struct route, by_key);
        link = hash_table_next(&routes->table, link);
        delivery_queue_free(node, &route->held);
        node_release(node, route, sizeof *route);
    }
    hash_table_free(&routes->table, &node->allocator);
}
