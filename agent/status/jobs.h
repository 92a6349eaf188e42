/* Findings about jobs. */
#ifndef SELKIE_AGENT_STATUS_JOBS_H
#define SELKIE_AGENT_STATUS_JOBS_H

#include "agent/jobs/job_store.h"
#include "agent/status/findings.h"

/* `started_at` is the wall-clock time of the agent's start, in seconds. */
void status_report_jobs(const struct jobs *jobs, const struct job_list *list, uint64_t started_at,
                        struct findings *findings);

#endif
