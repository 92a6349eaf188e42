/* The services of this node: see selkie_node_set_service. They are part of its data, behind name, tags and flags. */
#ifndef SELKIE_NODE_MEMBERS_SERVICES_H
#define SELKIE_NODE_MEMBERS_SERVICES_H

#include "selkie/node.h"

/* Those that were draining when the snapshot was stored still are. Returns 0 or NO_MEMORY. */
int services_init(selkie_node *node);

int services_set(selkie_node *node, const char *name, uint16_t port, bool is_passing);
int services_remove(selkie_node *node, const char *name);
int services_drain(selkie_node *node, const char *name, bool is_draining);

#endif
