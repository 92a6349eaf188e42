/* Runs the sessions of links: receives and sends frames, and ends the links that are finished or silent. */
#ifndef SELKIE_NODE_KV_SESSION_H
#define SELKIE_NODE_KV_SESSION_H

#include "selkie/node.h"

/* A frame is its number in the session, and then records. All of it is untrusted. */
void kv_links_receive(selkie_node *node, const struct selkie_inet *sender, uint32_t session, const void *bytes,
                      size_t size);

/* Timer. Also call it when a neighbour has handled frames. */
void kv_links_run(selkie_node *node);

#endif
