/* Sends the frames of links, and ends the links that are finished or silent. */
#ifndef SELKIE_NODE_KV_LINK_SENDER_H
#define SELKIE_NODE_KV_LINK_SENDER_H

#include "selkie/node.h"

/* Timer. Also call it when a neighbour has handled frames. */
void kv_links_run(selkie_node *node);

#endif
