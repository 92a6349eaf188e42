/* Two machines with one address (P31.56). Each learns of the identity of the other, and renews its own to replace it.
 * To other members that looks like a series of restarts. */
#ifndef SELKIE_NODE_MEMBERS_DUPLICATE_ADDRESSES_H
#define SELKIE_NODE_MEMBERS_DUPLICATE_ADDRESSES_H

#include "selkie/node.h"

/* A series of events in which one process took an address from another. */
struct takeovers {
    uint64_t latest_at;
    uint32_t count;
};

/* The process at another member's address, as of its latest data. */
struct address_holder {
    struct takeovers takeovers;
    uint64_t generation;
    uint32_t name_hash;
};

/* Handles a notification of the engine: counts takeovers, and logs a warning if they keep happening. */
void duplicate_addresses_notify(selkie_node *node, const struct selkie_notification *notification);

/* The engine's callback `renew`. Adds 1 to our own generation, and 2 to that of another identity at our address. */
bool duplicate_addresses_renew(void *node, void *identity);

#endif
