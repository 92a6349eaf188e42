#include "agent/events/notify.h"

#include "agent/api/api.h"
#include "agent/own_member.h"
#include "agent/services/lost.h"

unsigned notify_event(struct agent *agent, const struct agent_event *event) {
    api_publish_event(agent, event);
    return handlers_run(agent, event);
}

static void log_change(const struct agent *agent, enum selkie_node_change change,
                       const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE], accuser[SELKIE_INET_TEXT_SIZE];
    bool is_accused = change == SELKIE_NODE_SUSPECTED && member->has_accuser;
    log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s %s%s%s", member->name,
                    member->name[0] != '\0' ? " " : "", selkie_inet_format(&member->address, address),
                    selkie_node_change_name(change), is_accused ? " by " : "",
                    is_accused ? selkie_inet_format(&member->accuser, accuser) : "");
}

static void log_service(const struct agent *agent, const struct agent_event *event) {
    const struct selkie_node_member *member = &event->member;
    const struct instance_id id = instance_id_of(&event->instance);
    char address[SELKIE_INET_TEXT_SIZE], instance[INSTANCE_ID_SIZE];
    log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s service %s %s", member->name,
                    member->name[0] != '\0' ? " " : "", selkie_inet_format(&member->address, address),
                    instance_id_format(&id, instance), agent_event_service_state(event));
}

static void log_and_deliver(void *context, enum selkie_node_change change, const struct selkie_node_member *member,
                            const struct service_change *service_change) {
    struct agent *agent = context;
    struct agent_event event;
    if (service_change != NULL) {
        event = agent_event_from_service(member, service_change);
        log_service(agent, &event);
        (void)notify_event(agent, &event);
        lost_follow_service(agent, member, service_change);
        return;
    }
    if (change != SELKIE_NODE_MOVED) { /* the join has already been logged */
        log_change(agent, change, member);
    }
    if (agent_event_from_change(&event, change, member)) {
        if (change == SELKIE_NODE_FAILED) {
            event.accusers = accusers_of(&agent->accused, &member->address);
        }
        (void)notify_event(agent, &event);
    }
}

void notify_change(struct agent *agent, enum selkie_node_change change, const struct selkie_node_member *member) {
    roster_follow(&agent->handlers.roster, change, member, log_and_deliver, agent);
}

void notify_own_data(struct agent *agent) {
    struct selkie_node_member self = own_member(agent->member.node);
    notify_change(agent, SELKIE_NODE_UPDATED, &self);
    lost_delete_obsolete(agent);
}
