/* The texts for a call that has ended. Cron mails them to somebody who has not watched the cluster. */
#ifndef SELKIE_AGENT_JOBS_REFUSAL_H
#define SELKIE_AGENT_JOBS_REFUSAL_H

#include "agent/jobs/admission.h"

struct job_refusal_text {
    const char *outcome; /* it follows the job's name: "does not run" */
    struct error cause;
    struct error advice;
};

struct job_refusal_text job_refusal_explain(const struct jobs *jobs, const struct job_admission *admission);

/* For --verbose: why a call has left the job to another machine. The text follows the job's name. */
struct error job_yield_explain(const struct jobs *jobs, const struct job_admission *admission);

/* Returns why a run that has started may overlap with another, or an empty text. */
struct error job_start_explain_doubt(const struct job_admission *admission);

#endif
