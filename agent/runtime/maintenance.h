/* Maintenance takes the whole machine out: its services, its jobs and its candidacy in elections.
 *
 * The node keeps the state and the reason, also across restarts, and drains the instances. The agent adds the rest: it
 * publishes the tag weight=0 (settings/member.h), and withdraws its candidacy. */
#ifndef SELKIE_AGENT_RUNTIME_MAINTENANCE_H
#define SELKIE_AGENT_RUNTIME_MAINTENANCE_H

#include "cli/error.h"

struct agent;

/* Returns the reason, which may be "", or NULL outside maintenance. It is valid until the node changes. */
const char *maintenance_reason(const struct agent *agent);

bool maintenance_is_on(const struct agent *agent);

/* Begins maintenance or changes its reason; NULL ends it. On error, nothing changes. */
bool maintenance_set(struct agent *agent, const char *reason, struct error *error);

/* Logs whether maintenance is on, and why. */
void maintenance_log_state(const struct agent *agent);

#endif
