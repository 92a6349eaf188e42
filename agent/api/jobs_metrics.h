/* The metrics of jobs. Every agent with the store reports all jobs, so they outlast the machine that ran a job. */
#ifndef SELKIE_AGENT_API_JOBS_METRICS_H
#define SELKIE_AGENT_API_JOBS_METRICS_H

#include "agent/jobs/catalog.h"

#include <stdio.h>

/* Start with all fields zero, and free `list` at the end. */
struct jobs_metrics {
    struct job_list list;
    unsigned metric;
    size_t next; /* the next job of that metric */
};

/* Both do little work, and return true if there is more. Read all before printing. */
bool jobs_metrics_read_next(struct jobs_metrics *progress, struct agent *agent);
bool jobs_metrics_print_next(FILE *out, struct jobs_metrics *progress);

#endif
