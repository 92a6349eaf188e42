/* The time constants of jobs (docs/protocol/jobs.md), each with its reason. */
#ifndef SELKIE_AGENT_JOBS_TIMES_H
#define SELKIE_AGENT_JOBS_TIMES_H

#include <stdint.h>

/* The wall clock, in milliseconds. It has a file of its own, so that a simulation can replace it. */
uint64_t job_clock_ms(void);

/* ---- Periods ---- */

enum {
    /* Cron starts the calls of all machines within this time, and their clocks differ by less. */
    JOB_SAME_MOMENT_MS = 2000,

    /* Calls and runs that are closer than this, as those of an event handler, say nothing about periods. */
    JOB_BURST_GAP_MS = 10000,

    /* A stand-in gives the owner this long to call at the same moment, and to start. */
    JOB_STAND_IN_WAIT_MS = 3000,

    /* From the owner's call to the start of a stand-in that was called at the same moment. */
    JOB_HANDOVER_MS = JOB_SAME_MOMENT_MS + JOB_STAND_IN_WAIT_MS,

    /* To wait this long for an owner that was late once does little harm if the owner does not call again. */
    JOB_SHORT_LAG_MS = 60000
};

/* ---- Starting a run ---- */

enum {
    /* An owner that has just joined gets this long to say whether it runs jobs. A crashed member has failed by then. */
    JOB_OWNER_DATA_MS = 10000,

    /* The wait for the answers of a majority. It outlasts a short outage, and machines that boot one after another. */
    JOB_MAJORITY_MS = 10000,

    /* The wait for the answers of --quorum. At 20 % loss, a member misses all pings with a probability below 1e-8. */
    JOB_QUORUM_MS = 3000,

    /* An answer counts for this long after its ping. With default settings, the other machines need longer to consider
     * this machine failed, and to start the job themselves. */
    JOB_ANSWER_LIFETIME_MS = 2000,

    /* After the agent's start, the runs that were going on have this long to attach again. */
    JOB_RESUME_MS = 1000,

    /* An entry crosses the store's working links within this time, also if one packet is lost. */
    JOB_SPREAD_MS = 500,

    /* The wait for the confirmations of a claim. The store needs about as long to route around a member that hangs. */
    JOB_CONFIRMATION_MS = 5000
};

/* ---- Leaving a run to another machine ---- */

enum {
    /* A caller waits this long before it accepts a ping as evidence. The record of the start usually arrives meanwhile,
     * and so does the update if the machine has just ceased to be the owner. */
    JOB_GOSSIP_MS = 1000,

    /* A caller that cannot tell whether the job is due waits this long, because another caller may know, and start it
     * after the failure has been detected. */
    JOB_DOUBT_MS = 15000,

    /* The limit of every other wait for another machine. A crashed machine is suspect long before. */
    JOB_EVIDENCE_MS = 30000
};

#endif
