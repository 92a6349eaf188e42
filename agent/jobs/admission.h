/* Drives a call (call.h) on the node: it gathers each view, sends the pings, holds the claim, and records the start. It
 * has no timers and no sockets, so a simulation can run it. */
#ifndef SELKIE_AGENT_JOBS_ADMISSION_H
#define SELKIE_AGENT_JOBS_ADMISSION_H

#include "agent/jobs/pings.h"

struct selkie_kv_wait_result;

/* What `selkie run` asks for. The strings must outlast the admission. */
struct job_request {
    struct job_filter job;
    uint64_t interval_s; /* as in struct job_definition */
    char id[JOB_RUN_ID_SIZE];
    uint64_t called_ms; /* wall-clock time */
    size_t quorum;      /* 0: not given */
    bool no_overlap;
    bool is_of_earlier_command; /* that of version 0.15 takes any line but "yielded" for a start */
};

/* It must not move. */
struct job_admission {
    struct job_request request;
    struct job_call call;
    struct job_view view; /* of the latest step */
    struct job_poll poll;
    struct job_poll poll_since_claim; /* it tells a member that hangs from a cut just after the first answers */
    struct job_run run;               /* the claim, and after the start the run */
    struct job_run other;             /* the run that overlaps, or else the strongest rival */
    struct error store_error;         /* why the store has refused the claim or the record */
    enum { JOB_UNCLAIMED, JOB_CLAIM_FAILED, JOB_CLAIM_WRITTEN, JOB_CLAIM_CONFIRMED } claim;
    uint64_t wait;    /* the node's wait for the claim; 0: none */
    uint64_t rejoins; /* the count when that wait began */
    bool is_defined;
};

void job_admission_begin(struct jobs *jobs, struct job_admission *admission, const struct job_request *request);

/* Call it when a ping is answered or the job's entries change, and at least every JOB_POLL_MS. `local_run` is a run of
 * the job that is going on on this machine, or NULL. Returns true when the call has ended. After JOB_CALL_STARTED, the
 * store has the record and the claim of admission->run, and the caller takes over both. */
bool job_admission_advance(struct jobs *jobs, struct job_admission *admission, const struct job_run *local_run);

enum { JOB_POLL_MS = 20 };

/* Call this for host.kv_waited. */
void job_admission_waited(struct job_admission *admission, const struct selkie_kv_wait_result *result);

/* Ends a call whose `selkie run` has gone. */
void job_admission_abandon(struct jobs *jobs, struct job_admission *admission);

/* Releases the claim, if there is one. */
void job_admission_cancel(struct jobs *jobs, struct job_admission *admission);

#endif
