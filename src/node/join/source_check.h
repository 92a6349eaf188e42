/* Checks that a packet of the engine, which came in a session, may speak for the identity in its header. The transport
 * has already compared the address. */
#ifndef SELKIE_NODE_JOIN_SOURCE_CHECK_H
#define SELKIE_NODE_JOIN_SOURCE_CHECK_H

#include "selkie/node.h"

/* Returns false if the payload from node->peer must be dropped. `origin` is the source address of its datagram. */
bool source_check_admit(selkie_node *node, const struct selkie_inet *origin, const unsigned char *payload, size_t size);

/* P41.9: sends members the revoked data that we hold of them, which they answer with their current data (P18.15). */
void source_check_ask_for_new_data(selkie_node *node);

#endif
