/* One call of a job on one machine, from `selkie run --one` to the decision (docs/protocol/jobs.md), without clocks or I/O.
 *
 * Whoever starts a job asks a majority and claims it, and whoever does not start it has evidence that somebody does.
 *
 *                      DECIDING   the agent is joining, or the owner has just joined
 *                         |
 *        +----------------+-----------------+
 *        | stand-in       | owner           | any other caller
 *        v                |                 v
 *     WAITING ----------> |              WATCHING ------------------------------> ELSEWHERE
 *          for the owner  v                 |     the runner answers a ping
 *                      PINGING <--+         |
 *          a majority     |       |         +--> REFUSED: no evidence, or the runner is gone
 *          answers, and   |       |              and may have run the job
 *          no claim wins  v       |
 *                      CLAIMING --+ the answers have expired, or another claim wins
 *                         |
 *                         | the claim is confirmed, and no other machine has one
 *                         v
 *                      STARTED
 *
 * Each step derives the role anew, and a call whose role has changed begins again. That is how a caller succeeds a
 * failed owner. In every state, a run that starts on another machine ends the call in ELSEWHERE. Each state has a
 * deadline, which ends the call in REFUSED. Only the owner and the machine of the last run start without confirmation.
 *
 * The state says what the driver has to do: hold a claim in CLAIMING, and send the pings of job_call_pings. */
#ifndef SELKIE_AGENT_JOBS_CALL_H
#define SELKIE_AGENT_JOBS_CALL_H

#include "agent/jobs/stand_in.h"

enum job_call_state {
    JOB_CALL_DECIDING,
    JOB_CALL_WATCHING,
    JOB_CALL_WAITING,
    JOB_CALL_PINGING,
    JOB_CALL_CLAIMING,
    JOB_CALL_STARTED,
    JOB_CALL_ELSEWHERE,
    JOB_CALL_REFUSED
};

enum job_role { JOB_ROLE_NONE, JOB_ROLE_OWNER, JOB_ROLE_STAND_IN, JOB_ROLE_WATCHER };

enum job_refusal {
    JOB_REFUSAL_NONE,
    JOB_REFUSAL_NOT_JOINED,
    JOB_REFUSAL_NO_OWNER,
    JOB_REFUSAL_NO_OWNER_DATA,
    JOB_REFUSAL_NO_QUORUM, /* or no majority */
    JOB_REFUSAL_OVERLAP,
    JOB_REFUSAL_CONTESTED,   /* another machine's claim neither ends nor becomes a run */
    JOB_REFUSAL_UNCONFIRMED, /* the store has not confirmed a stand-in's claim */
    JOB_REFUSAL_NOT_STORED,  /* the store has refused a stand-in's claim or record */
    JOB_REFUSAL_NOT_SYNCED,
    JOB_REFUSAL_RUNNER_SILENT,
    JOB_REFUSAL_RUNNER_LOST
};

/* ---- What the machine knows at a step ---- */

enum job_owner {
    JOB_OWNER_UNKNOWN,     /* the agent is joining or leaving */
    JOB_OWNER_PROVISIONAL, /* it has just joined, and may be a program */
    JOB_OWNER_NONE,
    JOB_OWNER_SELF,
    JOB_OWNER_OTHER
};

enum job_store_state { JOB_STORE_OFF, JOB_STORE_CATCHING_UP, JOB_STORE_READY };

/* The *runner* is the machine to which a watcher leaves the job. */
enum job_runner_state {
    JOB_RUNNER_ALIVE,
    JOB_RUNNER_SUSPECT,
    JOB_RUNNER_ANSWERED,  /* a ping that was sent since the call */
    JOB_RUNNER_RESTARTED, /* since we began to watch it, so its own call may have died */
    JOB_RUNNER_GONE       /* or it is no longer eligible */
};

/* The strongest claim of another machine that is about to start the job. */
enum job_rival { JOB_RIVAL_NONE, JOB_RIVAL_LOSES, JOB_RIVAL_WINS };

enum job_claim_state {
    JOB_CLAIM_UNCONFIRMED,
    JOB_CLAIM_REFUSED,     /* this machine cannot write it */
    JOB_CLAIM_AT_MAJORITY, /* and at the machines that may start without confirmation */
    JOB_CLAIM_AT_ALL       /* live members. With job_call_may_lack_runs, we also have all their entries */
};

struct job_view {
    uint64_t steady_ms, wall_ms;

    enum job_owner owner;
    struct selkie_inet owner_identity;
    size_t eligible_count;
    bool is_eligible;

    enum job_store_state store;
    bool has_rejoined;  /* we have restarted or been suspected since a claim of ours was last confirmed */
    bool is_unrecorded; /* the owner is another machine, and has no store */
    bool has_history;   /* otherwise: the store knows the job */
    struct job_history history;
    struct selkie_inet last_identity; /* the current identity of LAST_MACHINE_OTHER */
    bool is_last_run_ours;            /* even if this machine is no longer eligible */
    bool is_last_run_foreign;         /* it had another filter, and so was a run of another job with this name */

    /* The remaining fields matter only in some states. */
    enum job_runner_state runner; /* WATCHING */
    enum job_rival rival;
    enum job_claim_state claim;  /* CLAIMING */
    bool has_quorum;             /* JOB_PINGS_QUORUM: enough machines have answered recently */
    bool has_quorum_since_claim; /* CLAIMING: they have also answered pings that were sent well after the claim */
    bool has_overlap;            /* a run is going on, here or on another machine */
    bool awaits_resumed_runs;
};

/* ---- The call ---- */

struct job_call_options {
    uint64_t wall_ms; /* when `selkie run` was called, which is long ago if the agent was paused */
    bool has_filter;  /* such a job has no stand-ins, because its record may be that of another filter */
    bool has_quorum;
    bool no_overlap;
    bool has_waited; /* the command itself has waited for the owner */
};

struct job_call {
    struct job_call_options options;
    enum job_call_state state;
    enum job_role role;
    enum job_refusal refusal;
    struct selkie_inet runner;
    bool is_confirmed; /* STARTED: by the store */
    bool is_forced;    /* STARTED: only because of job_call_has_priority */

    struct job_calls earlier;       /* this machine's calls, as they were at this call */
    char known_id[JOB_RUN_ID_SIZE]; /* the last run at that time */
    bool has_watched, has_lost_runner;

    uint64_t began_steady_ms, stepped_ms;

    /* These times count from the first step, and leave out the agent's pauses, in which it could learn nothing. */
    uint64_t age_ms;
    uint64_t role_ms;      /* when it got its role */
    uint64_t pinging_ms;   /* WAITING: when the wait ends. Later: when it began to ping in this role */
    uint64_t claimed_ms;   /* CLAIMING */
    uint64_t confirmed_ms; /* CLAIMING: when the majority had the claim, or UINT64_MAX */
};

/* Begins a call in DECIDING. `calls` is this machine's memory of the job, which all its calls share. */
void job_call_init(struct job_call *call, struct job_call_options options, const struct job_view *view,
                   const struct job_calls *calls);

/* Makes at most one transition within a role. If the state has changed, step again with a new view. */
void job_call_step(struct job_call *call, const struct job_view *view, const struct job_calls *calls);

bool job_call_has_ended(const struct job_call *call);

/* Returns true if the call may start without the store: as the owner, or on the machine of the last run. */
bool job_call_has_priority(const struct job_call *call, const struct job_view *view);

/* CLAIMING: returns true if another machine may have run the job while this machine was away. */
bool job_call_may_lack_runs(const struct job_call *call, const struct job_view *view);

enum job_pings { JOB_PINGS_NONE, JOB_PINGS_RUNNER, JOB_PINGS_QUORUM };

enum job_pings job_call_pings(const struct job_call *call, const struct job_view *view);

/* Adds a call that has ended to this machine's memory. Returns true if the store has to get that memory. */
bool job_call_remember(const struct job_call *call, const struct job_view *view, struct job_calls *calls);

#endif
