/* Checks that a packet of the engine, which came in a session, may speak for the identity in its header. The transport
 * has already compared the address. */
#ifndef SELKIE_NODE_JOIN_SOURCE_CHECK_H
#define SELKIE_NODE_JOIN_SOURCE_CHECK_H

#include "selkie/node.h"

/* Returns false if the payload from node->peer must be dropped. `origin` is the source address of its datagram. */
bool source_check_admit(selkie_node *node, const struct selkie_inet *origin, const unsigned char *payload, size_t size);

/* Asks the members whose held data is revoked, and still in its grace period, for newer data (P41.9). To do so, it
 * sends each member that data, because a member answers an old version of its own data with the current one
 * (P18.15). */
void source_check_ask_for_new_data(selkie_node *node);

#endif
