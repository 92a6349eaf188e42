#include "agent/runtime/leave.h"

#include "agent/base/systemd.h"
#include "agent/catalog/catalog.h"
#include "agent/elections/elections.h"
#include "agent/runtime/agent_state.h"

#define LEAVE_TIMEOUT SELKIE_S(5)

static void leave(void *host) {
    struct agent *agent = host;
    if (selkie_node_leave(agent->member.node, LEAVE_TIMEOUT) != 0) { /* out of memory for the leave message */
        agent->host->left(&agent->member, false);
    }
}

void agent_leave(struct agent *agent) {
    if (!agent->context.is_leaving) {
        agent->context.is_leaving = true;
        catalog_leave(agent->catalog);
        snapshot_lock_mark_leaving(&agent->snapshot_lock);
        systemd_notify("STOPPING=1");
        elections_end(&agent->elections, leave);
    }
}
