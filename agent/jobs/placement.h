/* Whether a call of a job runs on this machine, apart from the hash and the quorum. It applies the rule of stand_in.h
 * to the member list and the store, and remembers this machine's calls. Names are escaped. */
#ifndef SELKIE_AGENT_JOBS_PLACEMENT_H
#define SELKIE_AGENT_JOBS_PLACEMENT_H

#include "agent/jobs/record.h"

struct jobs;
struct selkie_kv_entry;

/* Returns true if this agent reaches no other machine, and misses two or more that are eligible for the job. `among` is
 * as for selkie_node_job_owners. */
bool job_placement_is_cut_off(const struct jobs *jobs, const char *name, const char *among);

/* Returns true if this machine, as the owner, leaves the job's next call to a stand-in. */
bool job_placement_defers(const struct jobs *jobs, const char *name);

struct job_stand_in {
    char last_id[JOB_RUN_ID_SIZE]; /* of the run that started last */
    uint64_t wait_ms;              /* for the owner */
};

/* Notes a call that this machine does not run as the owner, and stores it if the rule asks for that.
 * `owner` may be NULL. Returns true if the caller should try to stand in, and then sets *stand_in. */
bool job_placement_note_call(struct jobs *jobs, const char *name, const struct selkie_inet *owner,
                             struct job_stand_in *stand_in);

/* Call it for each change of the store. */
void job_placement_follow_entry(struct jobs *jobs, const struct selkie_kv_entry *entry);

void job_placement_stop(struct jobs *jobs);

#endif
