#include "node/messages/route_table.h"

#include <sodium.h>
#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

enum { CAPACITY_MIN = 64 };

_Static_assert(sizeof((struct routes *)0)->secret == crypto_shorthash_KEYBYTES, "the key of SipHash");
_Static_assert(sizeof(uint64_t) == crypto_shorthash_BYTES, "the result of SipHash");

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

struct route *routes_find_or_add(selkie_node *node, const struct message *message) {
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

void routes_remove_if_unused(selkie_node *node, struct route *route) {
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

void routes_mark_ready(struct routes *routes, struct route *route) {
    if (!route->is_ready) {
        route->is_ready = true;
        route->next_ready = routes->ready;
        routes->ready = route;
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
    for (size_t i = 0; i < routes->capacity; i++) {
        for (struct route *route = routes->buckets[i], *next; route != NULL; route = next) {
            next = route->next;
            delivery_queue_free(node, &route->held);
            node_release(node, route, sizeof *route);
        }
    }
    node_release(node, routes->buckets, routes->capacity * sizeof *routes->buckets);
}
