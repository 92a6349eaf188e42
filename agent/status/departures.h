/* Findings about what has left together with an agent. An instance or a vote ends with its member's leave, so these
 * findings come from the data of the departed members. selkie_node_is_expected_back says which members count. */
#ifndef SELKIE_AGENT_STATUS_DEPARTURES_H
#define SELKIE_AGENT_STATUS_DEPARTURES_H

#include "agent/catalog/catalog.h"
#include "agent/status/findings.h"
#include "agent/status/phrases.h"

/* Each name is that of a service or an election, and of its member: "db (db-1)". */
struct left_behind {
    struct names services, elections;
};

/* Start with all fields zero. */
struct departure_tally {
    struct left_behind recent, earlier;
    uint64_t warning_ms; /* until all in `recent` is no longer recent */
    bool expects_return; /* an agent that is expected back has left recently */
    json_t *severities;  /* optional, and not owned: gets the severity of each service, by its name in lower case */
};

/* Returns true for the first 15 minutes after a leave at this time of the node's clock. */
bool departure_is_recent(const selkie_node *node, uint64_t since_us);

/* The member has left. */
void departure_tally_add(struct departure_tally *tally, const selkie_node *node, const struct catalog *catalog,
                         const struct selkie_node_member *member);

void departure_tally_report(const struct departure_tally *tally, struct findings *findings);

#endif
