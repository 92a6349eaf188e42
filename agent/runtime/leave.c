#include "agent/runtime/leave.h"

#include "agent/base/systemd.h"
#include "agent/catalog/catalog.h"
#include "agent/elections/elections.h"
#include "agent/runtime/agent_state.h"
#include "selkie/private/census.h"

#define LEAVE_TIMEOUT SELKIE_S(5)

enum { TOGETHER_MS = 250 };

static void leave_now(struct agent *agent) {
    if (selkie_node_leave(agent->member.node, LEAVE_TIMEOUT) != 0) { /* out of memory for the leave message */
        agent->host->left(&agent->member, false);
    }
}

static void on_delay_over(uv_timer_t *timer) {
    uv_close((uv_handle_t *)timer, NULL);
    leave_now(timer->data);
}

/* Agents that are stopped together get their signals some milliseconds apart. Without the delay, the last would answer
 * that nearly all instances are gone, and its clients would keep that answer until it is back. */
static void leave(void *host) {
    struct agent *agent = host;
    if (selkie_node_is_only_member(agent->member.node) || catalog_update(agent->catalog)->self->instances.count == 0) {
        leave_now(agent);
        return;
    }
    (void)uv_timer_init(&agent->loop, &agent->leave_timer);
    agent->leave_timer.data = agent;
    (void)uv_timer_start(&agent->leave_timer, on_delay_over, TOGETHER_MS, 0);
}

bool agent_skip_leave_delay(struct agent *agent) {
    const bool is_delayed = agent->leave_timer.data != NULL && uv_is_active((uv_handle_t *)&agent->leave_timer);
    if (is_delayed) {
        on_delay_over(&agent->leave_timer);
    }
    return is_delayed;
}

void agent_leave(struct agent *agent) {
    if (!agent->context.is_leaving) {
        agent->context.is_leaving = true;
        agent->publish_stop(agent);
        catalog_leave(agent->catalog);
        snapshot_lock_mark_leaving(&agent->snapshot_lock);
        systemd_notify("STOPPING=1");
        elections_end(&agent->elections, leave);
    }
}
