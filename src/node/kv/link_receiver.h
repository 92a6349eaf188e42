/* Handles the frames that arrive on links. */
#ifndef SELKIE_NODE_KV_LINK_RECEIVER_H
#define SELKIE_NODE_KV_LINK_RECEIVER_H

#include "selkie/node.h"

/* A frame is its number in the session, and then records. All of it is untrusted. */
void kv_links_receive(selkie_node *node, const struct selkie_inet *sender, uint32_t session, const void *bytes,
                      size_t size);

#endif
