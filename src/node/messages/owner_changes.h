/* Notifies the host when keys may have moved. */
#ifndef SELKIE_NODE_MESSAGES_OWNER_CHANGES_H
#define SELKIE_NODE_MESSAGES_OWNER_CHANGES_H

#include "selkie/node.h"

/* Calls host.owners_changed. Returns false if that is not due. */
bool owner_changes_deliver(selkie_node *node);

#endif
