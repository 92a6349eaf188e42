/* Asking one address for an answer, as the program wants it. The question is that of who.h. */
#ifndef SELKIE_NODE_TRANSPORT_PING_H
#define SELKIE_NODE_TRANSPORT_PING_H

#include "selkie/node.h"

/* See selkie_node_ping. */
int ping_send(selkie_node *node, const struct selkie_inet *address);

/* A member answered with this token. Does nothing unless it is that of a ping. */
void ping_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif
