/* Findings about jobs. */
#ifndef SELKIE_AGENT_STATUS_JOBS_H
#define SELKIE_AGENT_STATUS_JOBS_H

#include "agent/jobs/job_store.h"
#include "agent/status/findings.h"

void status_report_jobs(const struct jobs *jobs, const struct job_list *list, struct findings *findings);

#endif
