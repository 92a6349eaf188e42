/* The polls (pings.h) that clients of the API ask for without calling a job. */
#ifndef SELKIE_AGENT_JOBS_QUORUM_H
#define SELKIE_AGENT_JOBS_QUORUM_H

#include "agent/jobs/pings.h"

/* `answering` includes this member, if it is eligible. Counting stops at the quorum. */
typedef void job_quorum_cb(void *context, size_t answering);

/* Calls `done` once, when the quorum has answered or after JOB_QUORUM_MS. *job must be valid until then. Returns false
 * if there are too many checks. */
bool job_quorum_check(struct jobs *jobs, const struct job_filter *job, size_t quorum, job_quorum_cb *done,
                      void *context);

/* Ends all checks. */
void job_quorum_stop(struct jobs *jobs);

#endif
