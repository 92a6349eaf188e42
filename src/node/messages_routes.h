/* Messages for the owners of keys: which owner gets them, and in which order.
 *
 * A key has a route while this node has unhandled messages for it. All of them that are in flight are at one owner.
 * When the key belongs to another member, later messages are held until the earlier ones are handled, lost, or have
 * gone to the new owner first:
 *
 *     send --+--> in flight --------------------------> handled
 *            |     ^  ^  |
 *            v     |  |  | its channel closes
 *           held --+  |  v
 *                     returned -----------------------> lost
 *
 * Each message remembers the owners that may have received it. It never goes to one of them again, and their number is
 * limited, so that a message that crashes its handler does not crash the whole cluster. */
#ifndef SELKIE_NODE_MESSAGES_ROUTES_H
#define SELKIE_NODE_MESSAGES_ROUTES_H

#include "node/messages_delivery.h"

struct route {
    struct route *next;       /* in its bucket */
    struct route *next_ready; /* in the list of routes to look at again */
    uint64_t hash; /* of key and `among`. Keys that collide share a route, and at worst wait for each other */
    struct delivery_queue held;
    uint32_t in_flight;       /* messages, the returned ones included */
    struct selkie_inet owner; /* where they are */
    bool has_returned;        /* they are no longer there */
    bool is_ready;            /* it is in that list */
};

struct routes {
    struct route **buckets; /* by hash % capacity, a power of two */
    size_t capacity, count;
    unsigned char secret[16]; /* of the hash, because keys may come from the program's clients */
    struct route *ready;
    struct delivery_queue returned;
    size_t bytes;      /* of all messages that have a route */
    size_t held_bytes; /* of those that are held */
};

/* Sends a message to the owner of its key, or holds it. Returns 0, NO_OWNER, BUSY or NO_MEMORY. */
int routes_send(selkie_node *node, struct message *message);

/* Takes back a message that its owner did not handle. `may_have_arrived`: the owner may have received it. */
void routes_return(selkie_node *node, struct delivery *delivery, bool may_have_arrived);

/* A message in flight was handled, or is lost. */
void routes_finish(selkie_node *node, struct message *message);

/* Sends returned and held messages on. Not inside a callback of the engine, whose members may be changing. */
void routes_run(selkie_node *node);

void routes_free(selkie_node *node);

#endif
