/* The member that this agent runs. */
#ifndef SELKIE_AGENT_BASE_OWN_MEMBER_H
#define SELKIE_AGENT_BASE_OWN_MEMBER_H

#include "selkie/private/members.h"

/* Its strings are valid until the node changes. */
struct selkie_node_member own_member(const selkie_node *node);

/* The address of own_member, at a fraction of its cost. */
struct selkie_inet own_address(const selkie_node *node);

struct selkie_row own_row(const selkie_node *node);

/* The bytes for our name, tags and instances, as text for a message. The limit depends on max-datagram-size. The
 * text is valid until the next call. */
const char *own_data_limit_text(const selkie_node *node);

/* Like selkie_node_strerror, but for operators, who know an agent and no node. */
static inline const char *own_member_strerror(int failed) {
    return failed == SELKIE_NODE_E_LEAVING ? "the agent is leaving" : selkie_node_strerror(failed);
}

#endif
