#include "agent/events/notify.h"

#include "agent/api/api.h"
#include "agent/own_member.h"

unsigned tell_occurrence(struct agent *agent, const struct occurrence *occurrence) {
    api_tell_occurrence(agent, occurrence);
    return handlers_run(agent, occurrence);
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

static void log_service(const struct agent *agent, const struct occurrence *occurrence) {
    const struct selkie_node_member *member = &occurrence->member;
    char address[SELKIE_INET_TEXT_SIZE];
    log_write_event(&agent->options.log, SELKIE_LOG_INFO, "%s%s%s service %s %s", member->name,
                    member->name[0] != '\0' ? " " : "", selkie_inet_format(&member->address, address),
                    occurrence->service.name, occurrence_service_state(occurrence));
}

static void log_and_tell(void *context, enum selkie_node_change change, const struct selkie_node_member *member,
                         const struct service_news *news) {
    struct agent *agent = context;
    struct occurrence occurrence;
    if (news != NULL) {
        occurrence = occurrence_from_service(member, news);
        log_service(agent, &occurrence);
        (void)tell_occurrence(agent, &occurrence);
        return;
    }
    if (change != SELKIE_NODE_MOVED) { /* the join has already been logged */
        log_change(agent, change, member);
    }
    if (occurrence_from_change(&occurrence, change, member)) {
        if (change == SELKIE_NODE_FAILED) {
            occurrence.accusers = accusers_of(&agent->accused, &member->address);
        }
        (void)tell_occurrence(agent, &occurrence);
    }
}

void tell_change(struct agent *agent, enum selkie_node_change change, const struct selkie_node_member *member) {
    roster_follow(&agent->handlers.roster, change, member, log_and_tell, agent);
}

void tell_own_data(struct agent *agent) {
    struct selkie_node_member self = own_member(agent->member.node);
    tell_change(agent, SELKIE_NODE_UPDATED, &self);
}
