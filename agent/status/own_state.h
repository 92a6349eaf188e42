/* Findings about this agent itself: its membership, its seeds, its settings, its files and its store. */
#ifndef SELKIE_AGENT_STATUS_OWN_STATE_H
#define SELKIE_AGENT_STATUS_OWN_STATE_H

#include "agent/status/findings.h"

struct agent;

/* Returns why the agent cannot write its snapshot, or NULL. */
const char *status_snapshot_error(const struct agent *agent);

/* Asks in the background whether the disks of the agent's files are full. */
void status_check_disks(struct agent *agent);

/* Call it after the findings about members. */
void status_report_own_state(const struct agent *agent, struct findings *findings);

#endif
