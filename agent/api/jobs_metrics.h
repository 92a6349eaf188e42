/* The metrics of jobs. Every agent with the store reports all jobs, so they outlast the machine that ran a job. */
#ifndef SELKIE_AGENT_API_JOBS_METRICS_H
#define SELKIE_AGENT_API_JOBS_METRICS_H

#include <stdio.h>

struct agent;

void jobs_metrics_print(FILE *out, struct agent *agent);

#endif
