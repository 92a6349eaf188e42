/* The hash table of routes, and their message counts. Outboxes record here what happened to a message, and routes.h
 * later decides where it goes next.
 *
 * A *route* is the state of one key while this node has unhandled messages for it. Its messages are in flight to one
 * owner, *returned* by an owner that did not handle them, or *held* so that they do not overtake the others. A route is
 * *ready* if its held messages should be tried again. */
#ifndef SELKIE_NODE_MESSAGES_ROUTE_TABLE_H
#define SELKIE_NODE_MESSAGES_ROUTE_TABLE_H

#include "base/hash_table.h"
#include "node/messages/delivery.h"

struct route {
    struct hash_link by_key; /* with `among`. Keys with equal hashes share a route, and at worst wait for each other */
    struct list_link ready_link;
    struct delivery_queue held;
    uint32_t in_flight;       /* messages, including returned messages */
    struct selkie_inet owner; /* the receiver of these messages */
    bool has_returned;        /* the messages came back from `owner` */
};

struct routes {
    struct hash_table table;
    unsigned char secret[16]; /* key of the hash, because the keys may come from the program's clients */
    bool has_secret;
    struct list ready; /* routes whose held messages may go on */
    struct delivery_queue returned;
    size_t bytes;      /* of all messages that have a route */
    size_t held_bytes; /* of the held messages */
    size_t held_count;
};

/* Returns the route of a message's key, or NULL if there is no memory for it. */
struct route *routes_find_or_add(selkie_node *node, const struct message *message);

void routes_remove_if_unused(selkie_node *node, struct route *route);

/* Schedules the route's held messages for routes_run. */
void routes_mark_ready(struct routes *routes, struct route *route);

/* The message no longer belongs to its route. */
void routes_detach(struct routes *routes, struct message *message);

/* Takes back a message that its owner did not handle. `may_have_arrived`: the owner may have received it. */
void routes_return(selkie_node *node, struct delivery *delivery, bool may_have_arrived);

/* A message in flight was handled, or is lost. */
void routes_finish(selkie_node *node, struct message *message);

void routes_free(selkie_node *node);

#endif
