#include "agent/isolation.h"

#include "agent/agent_state.h"

static bool has_other_seed(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    while (selkie_node_next_seed(node, &cursor, &seed)) {
        if (!seed.is_self) {
            return true;
        }
    }
    return false;
}

bool agent_is_isolated(const struct agent *agent) {
    const selkie_node *node = agent->member.node;
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    bool expects_members = !agent->context.has_joined && (agent->context.remembers_members || has_other_seed(node));
    if (selkie_node_get_state(node) == SELKIE_NODE_STATE_JOINING) {
        return true;
    }
    while (selkie_node_next(node, &cursor, &member)) {
        if (!member.is_self && (member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT)) {
            return false;
        }
        expects_members = expects_members || member.status == SELKIE_MEMBER_FAILED;
    }
    return expects_members;
}
