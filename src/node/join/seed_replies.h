/* Replies of seeds: joins through the member that has replied, and explains in the log why that fails. */
#ifndef SELKIE_NODE_JOIN_SEED_REPLIES_H
#define SELKIE_NODE_JOIN_SEED_REPLIES_H

#include "selkie/node.h"

/* Records which member has replied at the target with this token, if there is one. It is a step of its own, because the
 * host may choose our address by the reply, and has to do so before we join. */
void seed_replies_record(selkie_node *node, uint64_t token, const struct selkie_inet *member);

/* Handles a Me that was recorded. Returns false if it does not answer a Who to a seed. */
bool seed_replies_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif
