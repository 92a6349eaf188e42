#include "agent/runtime/notify.h"

#include "agent/base/handle.h"
#include "agent/discovery/lost.h"
#include "agent/events/roster.h"
#include "agent/runtime/agent_state.h"
#include "agent/runtime/loss_causes.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

unsigned notify_event(struct agent *agent, const struct agent_event *event) {
    agent->publish_event(agent, event);
    if (agent->options.serf_handlers && event->is_hidden_from_serf) {
        return 0;
    }
    return handlers_run(&agent->handlers, event);
}

static void log_change(const struct agent *agent, enum selkie_node_change change,
                       const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE], accuser[SELKIE_INET_TEXT_SIZE];
    bool is_accused = change == SELKIE_NODE_SUSPECTED && member->has_accuser;
    const char *impairment = member->is_impaired != 0 ? "impaired" : "no longer impaired";
    const char *what = change == SELKIE_NODE_IMPAIRMENT ? impairment : selkie_node_change_name(change);
    const char *space = member->name[0] != '\0' ? " " : "";
    selkie_inet_format(&member->address, address);
    if (is_accused) {
        log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s %s by %s", member->name, space, address, what,
                        selkie_inet_format(&member->accuser, accuser));
    } else {
        log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s %s", member->name, space, address, what);
    }
}

static void log_service(const struct agent *agent, const struct agent_event *event) {
    if (agent->options.log.level < SELKIE_LOG_INFO) {
        return;
    }
    const struct selkie_node_member *member = &event->member;
    const struct instance_id id = agent_event_instance_id(event);
    char address[SELKIE_INET_TEXT_SIZE], instance[INSTANCE_ID_SIZE];
    (void)instance_id_format(&id, instance);
    const bool has_other_id = event->cause_id != NULL && strcmp(event->cause_id, instance) != 0;
    log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s service %s %s%s%s", member->name,
                    member->name[0] != '\0' ? " " : "", selkie_inet_format(&member->address, address), instance,
                    agent_event_service_state(event), has_other_id ? ", id=" : "", has_other_id ? event->cause_id : "");
}

static void log_and_deliver(void *context, const struct agent_event *change) {
    struct agent *agent = context;
    struct agent_event event = *change;
    if (agent_event_is_about_service(&event)) {
        log_service(agent, &event);
        loss_cause_add(&agent->lost, &agent->history, &event);
    } else if (event.change != SELKIE_NODE_MOVED) { /* the join has already been logged */
        log_change(agent, event.change, &event.member);
        event.accusers =
            event.change == SELKIE_NODE_FAILED ? accusers_of(&agent->accused, &event.member.address) : NULL;
    }
    (void)notify_event(agent, &event);
}

static struct roster make_roster(const struct agent *agent, agent_event_cb *deliver, void *context) {
    return (struct roster){.node = agent->member.node,
                           .catalog = agent->catalog,
                           .announces_self = agent->options.serf_handlers,
                           .deliver = deliver,
                           .context = context};
}

/* For the events that only Serf has. Monitors and the log do not get them. */
static void run_serf_handlers(void *context, const struct agent_event *event) {
    struct agent *agent = context;
    if (agent->options.serf_handlers) {
        (void)handlers_run(&agent->handlers, event);
    }
}

static void on_catalog_changed(void *agent, const struct catalog_change *change) {
    struct roster roster = make_roster(agent, log_and_deliver, agent);
    roster.deliver_to_serf = run_serf_handlers;
    lost_follow_change(&((struct agent *)agent)->lost, change);
    roster_follow(&roster, change);
}

void notify_start(struct agent *agent) {
    (void)catalog_update(agent->catalog);
    agent->notifier = memory_zeroed(1, sizeof *agent->notifier);
    *agent->notifier = (struct catalog_observer){.changed = on_catalog_changed, .context = agent};
    catalog_observe(agent->catalog, agent->notifier);
}

/* The absence of a leader is delivered too: what a leader handler started may have survived a crash of the agent. */
void notify_replay(void *host, agent_event_cb *deliver, void *context) {
    const struct agent *agent = host;
    const struct roster roster = make_roster(agent, deliver, context);
    roster_replay(&roster);
    LIST_EACH (election, &agent->elections.list, const struct election, link) {
        const struct agent_event event =
            agent_event_from_leader(agent->member.node, election->name, &election->notified);
        deliver(context, &event);
    }
}

void notify_own_data(struct agent *agent) {
    (void)catalog_update(agent->catalog);
}

/* ---- Custom events ---- */

enum {
    REPLAY_MS = 10000, /* how long a node asks for old events */
    HOLD_MS = 2000,    /* the sender may have left long ago, or have no name */
    TICK_MS = 20
};

struct held_event {
    struct list_link link;
    uint64_t due_ms;
    struct selkie_node_event event;
    char certified_name[NAME_SIZE];
    char bytes[]; /* the name and the payload, each followed by a NUL */
};

void notify_log_custom(const struct agent *agent, const struct agent_event *event) {
    char address[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(&event->member.address, address);
    if (event->certified_name != NULL) {
        log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s %s from %s, signed by %s", event->kind, event->name,
                        address, event->certified_name);
    } else {
        log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s %s from %s", event->kind, event->name, address);
    }
}

static void deliver(struct agent *agent, const struct selkie_node_event *custom) {
    struct agent_event event = agent_event_from_custom(agent->member.node, custom);
    notify_log_custom(agent, &event);
    (void)notify_event(agent, &event);
}

static bool has_sender_name(const struct agent *agent, const struct selkie_node_event *event) {
    return agent_event_from_custom(agent->member.node, event).member.name[0] != '\0';
}

static void release_events(struct agent *agent, uint64_t now_ms) {
    struct custom_events *events = &agent->custom_events;
    for (struct held_event *held; (held = LIST_FRONT(&events->held, struct held_event, link)) != NULL;) {
        if (held->due_ms > now_ms && !has_sender_name(agent, &held->event)) {
            return;
        }
        list_remove(&events->held, &held->link);
        deliver(agent, &held->event);
        free(held);
    }
    if (events->timer != NULL) {
        uv_close((uv_handle_t *)events->timer, free_handle);
        events->timer = NULL;
    }
}

static void on_tick(uv_timer_t *timer) {
    release_events(timer->data, uv_now(timer->loop));
}

static void hold_event(struct agent *agent, const struct selkie_node_event *event) {
    struct custom_events *events = &agent->custom_events;
    size_t name_size = strlen(event->name) + 1;
    struct held_event *held = memory_zeroed(1, sizeof *held + name_size + event->payload_size + 1);
    held->due_ms = uv_now(&agent->loop) + HOLD_MS;
    held->event = *event;
    held->event.name = memcpy(held->bytes, event->name, name_size);
    held->event.payload = memcpy(held->bytes + name_size, event->payload, event->payload_size);
    if (event->certified_name != NULL) {
        snprintf(held->certified_name, sizeof held->certified_name, "%s", event->certified_name);
        held->event.certified_name = held->certified_name;
    }
    list_append(&events->held, &held->link);
    if (events->timer == NULL) {
        events->timer = memory_zeroed(1, sizeof *events->timer);
        (void)uv_timer_init(&agent->loop, events->timer);
        events->timer->data = agent;
        (void)uv_timer_start(events->timer, on_tick, TICK_MS, TICK_MS);
    }
}

void custom_events_receive(struct agent *agent, const struct selkie_node_event *event) {
    struct custom_events *events = &agent->custom_events;
    uint64_t now_ms = uv_now(&agent->loop);
    bool is_own = agent_event_from_custom(agent->member.node, event).member.is_self;
    if (events->replay_ends_ms == 0 && !is_own) {
        events->replay_ends_ms = now_ms + REPLAY_MS;
    }
    if (now_ms >= events->replay_ends_ms || !agent->options.replay) {
        release_events(agent, UINT64_MAX);
        deliver(agent, event);
    } else if (list_is_empty(&events->held) && has_sender_name(agent, event)) {
        deliver(agent, event);
    } else {
        hold_event(agent, event);
    }
}

void notify_stop(struct agent *agent) {
    if (agent->notifier != NULL) {
        catalog_unobserve(agent->catalog, agent->notifier);
        free(agent->notifier);
        agent->notifier = NULL;
    }
    release_events(agent, UINT64_MAX);
}
