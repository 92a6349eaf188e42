/* Name resolution for seeds. The host resolves a name, and each address that it finds becomes a target (targets.h). */
#ifndef SELKIE_NODE_JOIN_RESOLVE_H
#define SELKIE_NODE_JOIN_RESOLVE_H

#include "node/join/seeds.h"

/* Asks the host to resolve the seed. Does nothing if it is an address, or is being resolved already. */
void resolve_start(selkie_node *node, struct seed *seed);

/* See selkie_node_resolved and selkie_node_resolve_failed. After a failure the seed keeps its earlier addresses. */
void resolve_succeeded(selkie_node *node, uint32_t lookup, const struct selkie_inet *addresses, size_t count);
void resolve_failed(selkie_node *node, uint32_t lookup, const char *why);

#endif
