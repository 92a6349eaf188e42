/* `selkie run --one` on the machines of site.h, and the part of the agent that drives an admission. This follows
 * commands/job_call.c, commands/job_run.c and agent/jobs/runs.c, which need sockets. */
#ifndef JOBS_CALLS_H
#define JOBS_CALLS_H

#include "agent/jobs/admission.h"

enum call_outcome {
    CALL_PENDING,
    CALL_STARTED,
    CALL_YIELDED, /* it has exited with 0 */
    CALL_FAILED,  /* with another status */
    CALL_KILLED   /* with its machine, before it had an outcome */
};

struct call {
    unsigned machine;
    uint64_t called_ms, duration_ms; /* the duration of its command */

    enum call_outcome outcome;
    uint64_t decided_ms;
    bool is_old; /* an agent of version 0.15 has decided it */

    struct job_admission admission;
    bool is_attached;    /* the agent knows the call or its run */
    bool is_done;        /* nothing is left to do */
    uint64_t stepped_ms; /* or when the claim of its run was renewed */
    uint64_t give_up_ms; /* when the client stops waiting for its agent */
};

/* Calls the job. The result is valid until site_free. */
struct call *calls_begin(unsigned machine, uint64_t duration_ms);

/* ---- For site.c ---- */

void calls_advance(void);

/* Returns how long the site can run before the next calls_advance. */
uint64_t calls_idle_ms(void);

void calls_waited(unsigned machine, const struct selkie_kv_wait_result *result);
void calls_lose_agent(unsigned machine);
void calls_kill(unsigned machine);
void calls_free(void);

#endif
