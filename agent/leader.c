#include "agent/leader.h"

#include "agent/agent_state.h"
#include "agent/base/systemd.h"
#include "agent/events/notify.h"

#include <inttypes.h>
#include <string.h>

enum { TICK_MS = 20, END_MS = 30000 /* for handlers, when the agent leaves */ };

bool lead_use_settings(struct agent *agent, const struct agent_options *options, struct error *error) {
    int failed = selkie_node_set_can_lead(agent->member.node, options->lead, options->quorum);
    return failed == 0 || error_set(error, "--lead: %s", selkie_node_strerror(failed));
}

/* ---- Notification ---- */

static bool is_same_leader(const struct selkie_node_leader *notified, const struct selkie_node_leader *leader) {
    return notified->term == leader->term && notified->is_self == leader->is_self &&
           memcmp(&notified->address, &leader->address, sizeof notified->address) == 0;
}

static void log_leader(const struct agent *agent, const struct agent_event *event) {
    const struct selkie_node_member *member = &event->member;
    char address[SELKIE_INET_TEXT_SIZE];
    if (event->term == 0) {
        log_write_event(&agent->options.log, SELKIE_LOG_INFO, "there is no leader");
        return;
    }
    log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s leads, term %" PRIu64, member->name,
                    member->name[0] != '\0' ? " " : "", selkie_inet_format(&member->address, address), event->term);
}

void lead_notify(struct agent *agent, const struct selkie_node_leader *leader) {
    static const struct selkie_node_leader none = {.struct_size = sizeof none};
    bool has_ended = agent->is_leaving && leader != NULL && leader->is_self;
    const struct selkie_node_leader *now = leader != NULL && !has_ended ? leader : &none;
    if (is_same_leader(&agent->lead.notified, now)) {
        return;
    }
    agent->lead.notified = *now;
    struct agent_event event = agent_event_from_leader(agent->member.node, now);
    log_leader(agent, &event);
    (void)notify_event(agent, &event);
}

/* ---- Leaving ---- */

static void on_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct lead *lead = &agent->lead;
    bool is_running = handlers_have_leader_event(&agent->handlers), is_late = uv_now(&agent->loop) >= lead->ends_ms;
    if (is_running && is_late) {
        log_write(&agent->options.log, SELKIE_LOG_WARNING,
                  "a leader handler has not finished after %d s: leaving anyway, so its service may still run",
                  END_MS / 1000);
    }
    if (!is_running || is_late) {
        uv_close((uv_handle_t *)timer, NULL);
        lead->ended(agent);
    }
}

void lead_end(struct agent *agent, void (*ended)(struct agent *agent)) {
    struct lead *lead = &agent->lead;
    lead_notify(agent, lead->notified.is_self ? NULL : &lead->notified);
    if (!handlers_have_leader_event(&agent->handlers)) {
        ended(agent);
        return;
    }
    systemd_notify("EXTEND_TIMEOUT_USEC=45000000"); /* for the handlers, and for leaving */
    lead->ended = ended;
    lead->ends_ms = uv_now(&agent->loop) + END_MS;
    (void)uv_timer_init(&agent->loop, &lead->timer);
    lead->timer.data = agent;
    (void)uv_timer_start(&lead->timer, on_tick, TICK_MS, TICK_MS);
}
