/* What the member list and the store say about where a job runs. It changes nothing. */
#ifndef SELKIE_AGENT_JOBS_PLACEMENT_H
#define SELKIE_AGENT_JOBS_PLACEMENT_H

#include "agent/jobs/call.h"
#include "selkie/private/census.h"

struct jobs;

/* A job, and the machines that may run it. */
struct job_filter {
    const char *key;   /* the name as it was typed, which selects the owner */
    const char *name;  /* the same, escaped */
    const char *among; /* as for selkie_node_job_owners; NULL: any machine */
};

/* Returns true if the member is live, and may run the job. */
bool job_is_eligible(const struct jobs *jobs, const struct job_filter *job, const struct selkie_node_member *member);

/* Says which live members to count. */
struct job_reach {
    bool (*has)(const void *context, const struct selkie_inet *address); /* NULL: all of them */
    const void *context;
};

/* Takes the census of the agents. Only machines that may be eligible for the job count as missing. */
struct selkie_census job_placement_census(const struct jobs *jobs, const struct job_filter *job,
                                          struct job_reach reach);

/* Returns true if no machine beyond those of the census can start the job, unless it has --quorum. */
static inline bool job_census_suffices(const struct selkie_census *census) {
    return census->has_majority || census->missing == 0;
}

/* Returns true if the agent expects another machine, and has met none since its start. */
bool job_has_silent_seeds(const struct jobs *jobs);

/* Returns true for an owner that has just joined. It is eligible, but may turn out to be a program. */
bool job_owner_lacks_data(const struct jobs *jobs, const struct selkie_inet *owner);

/* Fills in the view up to the fields that matter only in some states. */
struct job_view job_placement_view(const struct jobs *jobs, const struct job_filter *job);

#endif
