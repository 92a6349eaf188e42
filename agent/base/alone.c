#include "agent/base/alone.h"

#include "selkie/private/census.h"

enum { JOIN_TIMEOUT_MS = 3000 /* that of the node */ };

bool agent_has_nobody_to_await(const struct agent_context *context) {
    const selkie_node *node = context->member->node;
    const enum selkie_node_state state = selkie_node_get_state(node);
    if (state != SELKIE_NODE_STATE_JOINED) {
        return state == SELKIE_NODE_STATE_ALONE;
    }
    /* The programs of this machine end the node's join early, while a seed may be about to answer. */
    return !selkie_node_is_in_contact(node) && uv_now(context->loop) - context->start_ms >= JOIN_TIMEOUT_MS;
}

bool agent_awaits_first_machine(const struct agent_context *context) {
    const struct selkie_census census = selkie_node_census(context->member->node, NULL);
    return census.expects_machine && !census.has_met_machine;
}
