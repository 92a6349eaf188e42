/* Sends member data to one member at once, without waiting for the engine's gossip or repair. */
#ifndef SELKIE_NODE_TRANSPORT_DATA_PUSH_H
#define SELKIE_NODE_TRANSPORT_DATA_PUSH_H

#include "selkie/node.h"

/* Sends a member the data that we hold of its identity. */
void data_push_held(selkie_node *node, const struct selkie_member *member, uint32_t version);

/* Sends our data. */
void data_push_own(selkie_node *node, const struct selkie_inet *to);

#endif
