#include "agent/api/join_waits.h"

#include "agent/agent_state.h"
#include "agent/base/rights.h"
#include "agent/http/respond.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum {
    TIMEOUT_S = 20,
    WAITS_MAX = 256,
    TICK_MS = 50,
    QUIET_MS = 150,     /* a long member list arrives in parts: it is complete when no member joins for this long */
    QUIET_MAX_MS = 2000 /* in a busy cluster, members never stop joining */
};

struct join_wait {
    struct list_link link;
    struct agent *agent;
    struct http_request *request;
    join_wait_ready *ready;
    uv_timer_t timer;
    uint64_t deadline_ms;
};

/* `lan` does not say that anybody is there. */
bool join_expects_members(const struct agent *agent) {
    struct selkie_node_seed seed;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_seed(agent->member.node, &cursor, &seed);) {
        if (!seed.is_self && strcmp(seed.text, "lan") != 0) {
            return true;
        }
    }
    return agent->context.remembers_members && selkie_node_absent_count(agent->member.node, UINT64_MAX) > 0;
}

bool join_is_complete(const struct agent *agent) {
    const uint64_t now_ms = uv_now(&agent->loop);
    if (agent->context.has_joined) {
        return now_ms - agent->context.member_joined_ms >= QUIET_MS ||
               now_ms - agent->context.joined_ms >= QUIET_MAX_MS;
    }
    return !join_expects_members(agent) && selkie_node_get_state(agent->member.node) != SELKIE_NODE_STATE_JOINING;
}

static void free_wait(uv_handle_t *timer) {
    free(timer->data);
}

/* The wait stays readable until the next iteration of the loop. */
static void remove_wait(struct join_wait *wait) {
    list_remove(&wait->agent->join_waits, &wait->link);
    uv_close((uv_handle_t *)&wait->timer, free_wait);
}

static void on_tick(uv_timer_t *timer) {
    struct join_wait *wait = timer->data;
    struct error error;
    if (join_is_complete(wait->agent)) {
        remove_wait(wait);
        wait->ready(wait->agent, wait->request);
    } else if (!wait->agent->context.has_joined && own_is_revoked(wait->agent->member.node)) {
        remove_wait(wait);
        respond_error(wait->request, 503, REVOKED_TEXT ", or use what the agent has with --stale");
    } else if (!wait->agent->context.has_joined && uv_now(timer->loop) >= wait->deadline_ms) {
        remove_wait(wait);
        error_set(&error,
                  "the agent has not joined its cluster after %d s: no seed%s has answered. Check --join and the "
                  "network, or use what the agent has with --stale",
                  TIMEOUT_S, wait->agent->context.remembers_members ? " and no member of its snapshot" : "");
        respond_error(wait->request, 503, error.text);
    }
}

void join_wait(struct agent *agent, struct http_request *request, join_wait_ready *ready) {
    if (join_is_complete(agent)) {
        ready(agent, request);
        return;
    }
    if (list_length(&agent->join_waits) == WAITS_MAX) {
        respond_error(request, 503, "too many requests are waiting for the agent to join: try again later");
        return;
    }
    struct join_wait *wait = memory_zeroed(1, sizeof *wait);
    *wait = (struct join_wait){.agent = agent,
                               .request = request,
                               .ready = ready,
                               .deadline_ms = uv_now(&agent->loop) + TIMEOUT_S * UINT64_C(1000)};
    list_prepend(&agent->join_waits, &wait->link);
    (void)uv_timer_init(&agent->loop, &wait->timer);
    wait->timer.data = wait;
    (void)uv_timer_start(&wait->timer, on_tick, TICK_MS, TICK_MS);
    http_defer(request);
}

void join_waits_stop(struct agent *agent) {
    for (struct join_wait *wait; (wait = LIST_FRONT(&agent->join_waits, struct join_wait, link)) != NULL;) {
        remove_wait(wait);
        respond_error(wait->request, 503, "the agent has stopped");
    }
}
