/* Findings about this agent itself: its membership, its seeds, its settings, its files and its store. */
#ifndef SELKIE_AGENT_STATUS_OWN_STATE_H
#define SELKIE_AGENT_STATUS_OWN_STATE_H

#include "agent/status/findings.h"

struct agent;

/* Returns why the agent cannot write its snapshot, or NULL. */
const char *status_snapshot_error(const struct agent *agent);

/* Asks in the background whether the disks of the agent's files are full. */
void status_check_disks(struct agent *agent);

/* Looks for damaged copies of the store's file. That can block the loop, so call it only at the start and for a
 * request. */
void status_find_damage(struct agent *agent);

/* This has the file checked again, and waits up to 50 ms for the result. */
void status_report_revocations(const struct agent *agent, struct findings *findings);

/* Does not touch the disk. Call it after the findings about members. */
void status_report_own_state(const struct agent *agent, struct findings *findings);

#endif
