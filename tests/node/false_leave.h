/* Has a node announce that a live member has left. selkie_node_force_leave refuses that, but the announcement can still
 * come from the other side of a partition, from an earlier version, or from an attacker. */
#ifndef SELKIE_TESTS_NODE_FALSE_LEAVE_H
#define SELKIE_TESTS_NODE_FALSE_LEAVE_H

#include "node/call.h"
#include "node/join/leave.h"

static inline int announce_false_leave(selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    const int error = selkie_node_force_leave(node, address);
    if (error != SELKIE_NODE_E_MEMBER_ALIVE && error != SELKIE_NODE_E_NOT_ALLOWED && error != SELKIE_NODE_E_REVOKED) {
        return error;
    }
    if (!selkie_find(selkie_node_engine(node), address, &member)) {
        return error;
    }
    return call_end(node, leave_declare_to_all(call_begin(node), *(const struct selkie_inet *)member.identity));
}

#endif
