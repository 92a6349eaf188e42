/* Which member owns a key, by rendezvous hashing: selkie/owners.h. Section 35 of docs/protocol.md has the rules. */
#ifndef SELKIE_NODE_MESSAGES_OWNERS_H
#define SELKIE_NODE_MESSAGES_OWNERS_H

#include "node/messages/delivery.h"

/* Finds the owner of a key, which may be this node. Returns false if there is none, or it accepts no messages. */
bool owners_find(const selkie_node *node, const void *key, size_t key_size, const char *among,
                 struct selkie_inet *owner);

/* Returns true if the key of a message has an owner at another address than this. */
bool owners_has_moved(const selkie_node *node, const struct message *message, const struct selkie_inet *from);

#endif
