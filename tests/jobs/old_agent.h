/* A model of what version 0.15 does with a job that has no flags.
 *
 * Its owner starts at once, without pings or confirmation, unless it reaches nobody. It defers only to a stand-in's
 * run. Its other callers exit with 0 at once, unless they stand in. Its records lack `periodic`, and a start writes no
 * `latest`. The model borrows the view of the store and the counting of calls, which have not changed. */
#ifndef JOBS_OLD_AGENT_H
#define JOBS_OLD_AGENT_H

#include "agent/jobs/admission.h"

/* Replaces job_admission_advance. */
bool old_agent_advance(struct jobs *jobs, struct job_admission *admission);

/* Replaces job_store_record. */
void old_agent_record(struct jobs *jobs, const struct job_run *run);

#endif
