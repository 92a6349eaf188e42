/* What this agent remembers of the jobs that were called on its machine. Names are escaped. */
#ifndef SELKIE_AGENT_JOBS_CALLED_H
#define SELKIE_AGENT_JOBS_CALLED_H

#include "agent/jobs/stand_in.h"

struct jobs;
struct selkie_kv_entry;

/* The results are valid until the next job is added. */
const struct job_calls *job_called_find(const struct jobs *jobs, const char *name);
struct job_calls *job_called_find_or_add(struct jobs *jobs, const char *name);

/* Remembers why the latest call was refused, while `last_id` is the job's last run. */
void job_called_set_refusal(struct jobs *jobs, const char *name, const char *last_id, const char *cause);

/* Returns that cause, or NULL if there is none or a later run has started. */
const char *job_called_find_refusal(const struct jobs *jobs, const char *name, const char *last_id);

/* Call it for each change of a key with JOB_KEY_PREFIX. */
void job_called_follow_entry(struct jobs *jobs, const struct selkie_kv_entry *entry);

void job_called_stop(struct jobs *jobs);

#endif
