#include "node/members/machine_drain.h"

#include "node/core/state.h"

#define RETRY_US SELKIE_S(1) /* after a lack of memory */

void machine_drain_review_soon(selkie_node *node) {
    if (!tags_is_agent(node)) {
        node_lower_deadline(node, DEADLINE_MACHINE_DRAIN, node->now);
    }
}

/* An agent that goes down matters too, because another agent may then be the only one. */
void machine_drain_notify(selkie_node *node, const struct selkie_notification *notification) {
    const bool may_matter =
        notification->kind == SELKIE_NOTIFY_MEMBER_DATA || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN;
    if (may_matter && machines_have_same_ip(notification->member.identity, node_self(node))) {
        machine_drain_review_soon(node);
    }
}

/* Returns whether our machine is drained. Unless the live agents at our IP address decide that, the answer stays as it
 * is: in a reboot the agent may stop before us, and a restarted agent has no data for a moment. */
static bool is_machine_drained(const selkie_node *node) {
    unsigned agent_count = 0;
    bool has_maintenance = false;
    uint32_t index = 0;
    for (const struct member_row *agent; (agent = machines_next_agent(node, node_self(node), &index)) != nullptr;) {
        agent_count++;
        size_t size;
        const void *data = selkie_member_data(node->engine, &agent->identity, &size);
        if (data == nullptr || signed_data_is_revoked(node, agent->slot)) {
            continue;
        }
        if (instance_list_maintenance(tags_read(data, size).services) == nullptr) {
            return false;
        }
        has_maintenance = true;
    }
    return (agent_count == 1 && has_maintenance) || node->own_services.is_machine_drained;
}

void machine_drain_run(selkie_node *node) {
    if (own_services_set_machine_drained(node, is_machine_drained(node)) == SELKIE_NODE_E_NO_MEMORY) {
        problem_report(node, PROBLEM_MEMORY, nullptr, "the member data is outdated");
        node_set_deadline(node, DEADLINE_MACHINE_DRAIN, RETRY_US);
    }
}
