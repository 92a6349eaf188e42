/* The services of this node: see selkie_node_set_service. They follow the name, tags and flags in its member data. */
#ifndef SELKIE_NODE_MEMBERS_SERVICES_H
#define SELKIE_NODE_MEMBERS_SERVICES_H

#include "selkie/node.h"

/* Restores the draining services from the snapshot. Returns 0 or NO_MEMORY. */
int services_init(selkie_node *node);

int services_set(selkie_node *node, const char *name, uint16_t port, bool is_passing);
int services_remove(selkie_node *node, const char *name);
int services_drain(selkie_node *node, const char *name, bool is_draining);

#endif
