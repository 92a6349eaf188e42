#include "agent/status/departures.h"
#include "base/minmax.h"
#include "selkie/private/members.h"

#include <strings.h>

#define RECENT_US SELKIE_S(900) /* longer than a reboot takes. After that, the leave was probably intended */

bool departure_is_recent(const selkie_node *node, uint64_t since_us) {
    return since_us != 0 && selkie_node_now(node) - since_us < RECENT_US;
}

/* ---- Reading ---- */

static void add_subject(struct names *names, const char *subject, const struct selkie_node_member *member) {
    names_add(names,
              phrase_format("%s (%s)", phrase_truncate(subject, 63).text, phrase_truncate(member->name, 63).text).text);
}

static void note_severity(json_t *severities, const char *service, enum severity severity) {
    char name[SERVICE_NAME_SIZE];
    if (severities != nullptr && json_count_of(severities, service_name_lower(service, name)) < severity) {
        json_put(severities, name, json_count(severity));
    }
}

/* Member data lists the instances of one service together, so each service is named once. */
static void add_services(struct departure_tally *tally, struct left_behind *left, const struct catalog *catalog,
                         const struct selkie_node_member *member) {
    const enum severity severity = left == &tally->recent ? SEVERITY_WARNING : SEVERITY_NOTICE;
    struct selkie_node_instance instance;
    const char *named = "";
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(member, &cursor, &instance);) {
        if (instance.state == SELKIE_SERVICE_DRAINING || strcasecmp(instance.service, named) == 0) {
            continue;
        }
        if (catalog_find_service(catalog, instance.service) == NULL) {
            add_subject(&left->services, instance.service, member);
            note_severity(tally->severities, instance.service, severity);
            named = instance.service;
        }
    }
}

void departure_tally_add(struct departure_tally *tally, const selkie_node *node, const struct catalog *catalog,
                         const struct selkie_node_member *member) {
    const char *election;
    if (!selkie_node_is_expected_back(node, &member->address, &election)) {
        return;
    }
    struct left_behind *left = &tally->earlier;
    if (departure_is_recent(node, member->since_us)) {
        tally->expects_return = true;
        left = &tally->recent;
    }
    const size_t service_count = left->services.count;
    add_services(tally, left, catalog, member);
    if (election != NULL) {
        add_subject(&left->elections, election, member);
    }
    if (left == &tally->recent && (left->services.count > service_count || election != NULL)) {
        const uint64_t age_us = selkie_node_now(node) - member->since_us;
        tally->warning_ms = max_u64(tally->warning_ms, (RECENT_US - age_us) / 1000);
    }
}

/* ---- Findings ---- */

static void report_left_behind(const struct left_behind *left, enum severity severity, const char *end,
                               struct findings *findings) {
    if (left->services.count > 0) {
        findings_add(findings, FINDING_NO_INSTANCES, severity,
                     "A service has no instance, because its last agent has left: %s.%s",
                     names_join(&left->services).text, end);
    }
    if (left->elections.count > 0) {
        findings_add(findings, FINDING_NO_VOTERS, severity,
                     "An election has no voter, because its last agent has left: %s.%s",
                     names_join(&left->elections).text, end);
    }
}

/* A second finding of a kind is ignored, so the warnings win. */
void departure_tally_report(const struct departure_tally *tally, struct findings *findings) {
    const struct phrase end =
        phrase_format(" This becomes a notice within %s.", phrase_duration(tally->warning_ms).text);
    report_left_behind(&tally->recent, SEVERITY_WARNING, end.text, findings);
    report_left_behind(&tally->earlier, SEVERITY_NOTICE, "", findings);
}
