/* The rules for periods and stand-ins (docs/protocol/jobs.md), without clocks or I/O.
 *
 * The hash chooses a job's owner, which may never call the job: it lacks the crontab line, or its cron has stopped.
 * Another caller then *stands in*. No machine knows the schedule, and the calls of one period can be minutes apart, in
 * any order. So a machine compares the job's last run with its own earlier calls. A run that its previous call has seen,
 * or that began soon after that call, belongs to an earlier period. Any other run may belong to this period, and must
 * not be repeated. The last run is the run that started last.
 *
 * A machine can restart between any two calls. So the job's definition has room for the calls of one machine: an owner
 * that defers, a machine that has seen a miss, or else the first that knows no earlier call. A site on which nothing
 * restarts or fails writes nothing. */
#ifndef SELKIE_AGENT_JOBS_STAND_IN_H
#define SELKIE_AGENT_JOBS_STAND_IN_H

#include "agent/jobs/record.h"

/* With random delays, two calls fit between the runs of two periods. Three show that a period had no run. */
enum { JOB_MISS_CALLS = 3 };

/* The calls of one job on this machine. Start with zeros. */
struct job_calls {
    char run_id[JOB_RUN_ID_SIZE]; /* the last run that the previous call saw; "": the job had never run */
    unsigned count;               /* of the calls that have seen this run. A burst counts as one call */
    int64_t seen_ms;              /* when the first of them came, on a clock that is never set */
    int64_t counted_ms;           /* when the latest of them was counted, on that clock */
    uint64_t previous_ms;         /* the wall-clock time of the previous call */
    uint64_t stored_ms;           /* the wall-clock time at which this machine saw the stored calls change */
    bool has_left_burst;          /* as the owner, it has left a burst of calls to a stand-in, which may be behind */
    bool was_owner_late;          /* it called after us in the period before that of the previous call */
};

/* The machine of a job's last run, or of its stored calls. */
enum last_machine {
    LAST_MACHINE_NONE, /* there is no such run, or no such call */
    LAST_MACHINE_SELF,
    LAST_MACHINE_OTHER,
    LAST_MACHINE_GONE /* or it is no longer eligible */
};

/* What the store says about a job, and the time of the call. */
struct job_history {
    struct job_run last;
    enum last_machine machine;
    bool is_running; /* on any machine */
    bool is_owner;
    enum last_machine stored_by; /* the machine whose calls the store has for the last run */
    bool is_stored_by_owner;
    unsigned stored_count;
    uint64_t steady_ms, wall_ms;
};

/* Returns the earlier calls, from the store if the agent has restarted since. The questions below take the result. */
struct job_calls job_calls_recall(const struct job_calls *remembered, const struct job_history *history);

enum job_period { JOB_PERIOD_UNKNOWN, JOB_PERIOD_EARLIER, JOB_PERIOD_CURRENT };

/* A job that has never run is due, and so is a job that this machine has run last. */
enum job_period job_period_of_last_run(const struct job_calls *earlier, const struct job_history *history);

/* Returns true if this machine is the owner, and leaves this call to the machine of the last run. That run may belong
 * to this period. If it does not, that machine stands in. */
bool stand_in_keeps_job(const struct job_calls *earlier, const struct job_history *history);

/* Returns true if an eligible machine that is not the owner tries to stand in at this call. */
bool stand_in_is_needed(const struct job_calls *earlier, const struct job_history *history);

/* Returns how long it then waits for the owner. */
uint64_t stand_in_wait_ms(const struct job_calls *earlier, const struct job_history *history);

/* Adds a call that has ended. Returns true if the calls have to replace those in the store. */
bool job_calls_add(struct job_calls *calls, const struct job_history *history, const struct job_calls *earlier);

#endif
