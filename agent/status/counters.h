/* Findings about counters that have risen recently. An alert gets that from increase(), and the agent samples them.
 * Each sample also drives own_problem.h. */
#ifndef SELKIE_AGENT_STATUS_COUNTERS_H
#define SELKIE_AGENT_STATUS_COUNTERS_H

#include "agent/status/findings.h"

struct agent;
struct selkie_node_member;

/* Call it when the node exists. An agent that never calls it has no such findings. */
void status_counters_start(struct agent *agent);
void status_counters_stop(struct agent *agent);

/* Returns true for a few seconds after the process was paused. */
bool status_has_just_resumed(struct agent *agent);

/* Returns for how long no member has answered a probe, or 0 if that may be chance. */
uint64_t status_unanswered_ms(struct agent *agent);

/* `lacks_members`: one has failed or is expected back, or the agent has not joined. Ignored packets are then a likely
 * cause. `is_restricted`: as in struct http_request. */
void status_report_counters(struct agent *agent, bool lacks_members, bool is_restricted, struct findings *findings);

/* Returns the code of a member's local problem, or 0. This agent's own code need not have been published. */
uint8_t status_problem_of(const struct agent *agent, const struct selkie_node_member *member);

#endif
