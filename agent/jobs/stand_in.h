/* The rule for stand-ins, without clocks or I/O.
 *
 * The hash chooses a job's owner, which may never call the job: it lacks the crontab line, or its cron has stopped.
 * Another caller then *stands in*. No machine knows the schedule, and the calls of one period can be minutes apart, in
 * any order. So a machine compares the job's last run with its own earlier calls. A run that its previous call has seen
 * belongs to an earlier period. Any other run may belong to this period, and must not be repeated. */
#ifndef SELKIE_AGENT_JOBS_STAND_IN_H
#define SELKIE_AGENT_JOBS_STAND_IN_H

#include "agent/jobs/record.h"

/* A stand-in waits this long for the owner. It then starts only if no other machine has started the job meanwhile. */
enum { STAND_IN_WAIT_MS = 3000 };

/* The calls of one job on this machine that did not run it as its owner. Start with zeros. */
struct job_calls {
    char run_id[JOB_RUN_ID_SIZE]; /* the last run that the previous call saw; "": the job had never run */
    unsigned count;               /* of the calls that have seen this run. A burst counts as one call */
    uint64_t counted_ms;          /* when the latest of them was counted, on a clock that is never set */
    uint64_t previous_ms;         /* the wall-clock time of the previous call */
};

/* The machine of a job's last run. */
enum last_machine {
    LAST_MACHINE_NONE, /* the job has never run */
    LAST_MACHINE_SELF,
    LAST_MACHINE_OTHER,
    LAST_MACHINE_GONE /* or it is no longer eligible */
};

/* What a machine knows when the job is called. */
struct job_call {
    struct job_run last;
    enum last_machine machine;
    bool is_running; /* on any machine */
    uint64_t steady_ms, wall_ms;
};

/* Returns true if the owner leaves this call to the stand-in, which runs the job in this period or has done so. */
bool stand_in_keeps_job(const struct job_calls *earlier, const struct job_call *call);

/* Returns true if an eligible machine that is not the owner tries to stand in at this call. */
bool stand_in_is_needed(const struct job_calls *earlier, const struct job_call *call);

/* Adds a call, after the questions above. */
void job_calls_add(struct job_calls *calls, const struct job_call *call);

/* Returns true if so many calls have seen the same run that the job has missed a period. */
bool job_calls_show_miss(const struct job_calls *calls);

#endif
