/* Which jobs the credentials of the live members allow. Reading the rights takes one pass over the members, and each
 * question after that is a lookup, so a list of all jobs does not cost a pass for each job. */
#ifndef SELKIE_AGENT_JOBS_JOB_RIGHTS_H
#define SELKIE_AGENT_JOBS_JOB_RIGHTS_H

#include "cli/json.h"
#include "selkie/node.h"

struct job_rights {
    bool allows_all; /* a member has `job:*`, or needs no right because it has no certificate */
    json_t *names;   /* the jobs that some member has the right to, as the fields of an object; or NULL */
};

/* Counts the live members that run jobs, also those in maintenance or with weight=0. */
struct job_rights job_rights_read(const selkie_node *node);

/* Also counts the members that have failed or are expected back. For advice: an outage is no reason to change a
 * right. */
struct job_rights job_rights_read_with_absent(const selkie_node *node);

/* Returns false if no counted member has the right `job:NAME`, so that the job runs nowhere. */
bool job_rights_allow(const struct job_rights *rights, const char *name);

void job_rights_free(struct job_rights *rights);

#endif
