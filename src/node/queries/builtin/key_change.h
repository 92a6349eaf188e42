/* Key rotation: applies a key change that another member requests. The host stores the new keys first. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_CHANGE_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_CHANGE_H

#include "node/queries/builtin/key_request.h"

/* Applies the request; "list" changes nothing. Returns an error message, or NULL. The node must have a key. */
const char *key_change_apply(selkie_node *node, const struct key_request *request, const struct selkie_inet *sender);

#endif
