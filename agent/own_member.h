/* The member that this agent runs. */
#ifndef SELKIE_AGENT_OWN_MEMBER_H
#define SELKIE_AGENT_OWN_MEMBER_H

#include "selkie/node.h"

/* Its strings are valid until the node changes. */
struct selkie_node_member own_member(const selkie_node *node);

#endif
