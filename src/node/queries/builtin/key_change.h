/* Changes of the keys that another member asks for. The host stores the new keys first. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_CHANGE_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_CHANGE_H

#include "node/queries/builtin/key_request.h"

/* Does what is asked, unless that is "list". Returns what went wrong, or NULL. The node has to have a key. */
const char *key_change_apply(selkie_node *node, const struct key_request *request, const struct selkie_inet *sender);

#endif
