#include "agent/jobs/call.h"

#include "base/minmax.h"
#include "base/panic.h"

#include <string.h>

#define NOT_CONFIRMED UINT64_MAX

/* Periods are judged at the time of the call, however long the call lasts. */
static struct job_history history_at_call(const struct job_call *call, const struct job_view *view) {
    struct job_history history = view->history;
    history.is_owner = view->owner == JOB_OWNER_SELF;
    history.steady_ms = call->began_steady_ms;
    history.wall_ms = call->options.wall_ms;
    return history;
}

static bool has_stand_ins(const struct job_call *call, const struct job_view *view) {
    return view->has_history && !call->options.has_filter;
}

static void refuse(struct job_call *call, enum job_refusal refusal) {
    call->state = JOB_CALL_REFUSED;
    call->refusal = refusal;
}

bool job_call_has_ended(const struct job_call *call) {
    return call->state >= JOB_CALL_STARTED;
}

bool job_call_has_priority(const struct job_call *call, const struct job_view *view) {
    return call->role == JOB_ROLE_OWNER || view->history.machine == LAST_MACHINE_SELF;
}

/* ---- Has the job run for this call? ---- */

/* An owner does not yield to a run that it knew at its call, because that run may be for the previous event of a burst.
 * A start in the future comes from a wrong clock, and must not stop the job until then. */
static bool has_started_elsewhere(const struct job_call *call, const struct job_view *view) {
    const struct job_run *last = &view->history.last;
    if (last->state == JOB_NEVER_RAN || view->is_last_run_ours || view->is_last_run_foreign ||
        last->started_ms > view->wall_ms + JOB_SAME_MOMENT_MS) {
        return false;
    }
    const bool counts_earlier_start = call->has_watched || strcmp(last->id, call->known_id) != 0;
    return last->started_ms + (counts_earlier_start ? JOB_SAME_MOMENT_MS : 0) >= call->options.wall_ms;
}

static enum job_period find_period(const struct job_call *call, const struct job_view *view,
                                   const struct job_history *history) {
    if (!view->has_history || view->store != JOB_STORE_READY || view->is_last_run_foreign) {
        return JOB_PERIOD_UNKNOWN;
    }
    return job_period_of_last_run(&call->earlier, history);
}

/* An owner with a filter or with frequent runs takes the job from a live machine at once. */
static bool has_run_in_this_period(const struct job_call *call, const struct job_view *view, enum job_period period) {
    return period == JOB_PERIOD_CURRENT && (call->has_watched || view->history.machine == LAST_MACHINE_GONE);
}

/* ---- Roles ---- */

static enum job_role find_role(const struct job_call *call, const struct job_view *view,
                               const struct job_history *history) {
    switch (view->owner) {
    case JOB_OWNER_UNKNOWN:
    case JOB_OWNER_PROVISIONAL:
    case JOB_OWNER_NONE:
        return JOB_ROLE_NONE;
    case JOB_OWNER_SELF:
        /* A store that is catching up can only lack runs, so it is good enough for this. */
        return has_stand_ins(call, view) && stand_in_keeps_job(&call->earlier, history) ? JOB_ROLE_WATCHER
                                                                                        : JOB_ROLE_OWNER;
    case JOB_OWNER_OTHER:
        break;
    }
    const bool may_stand_in = has_stand_ins(call, view) && view->is_eligible && view->store == JOB_STORE_READY;
    return may_stand_in && stand_in_is_needed(&call->earlier, history) ? JOB_ROLE_STAND_IN : JOB_ROLE_WATCHER;
}

/* While the machine of the last run is live, it runs the job unless the owner does. */
static struct selkie_inet find_runner(const struct job_call *call, const struct job_view *view) {
    const bool has_last_machine = has_stand_ins(call, view) && view->history.machine == LAST_MACHINE_OTHER;
    return has_last_machine ? view->last_identity : view->owner_identity;
}

static bool keeps_role(const struct job_call *call, const struct job_view *view, enum job_role role) {
    const struct selkie_inet runner = find_runner(call, view);
    return role == call->role && (role != JOB_ROLE_WATCHER || selkie_inet_same_address(&runner, &call->runner));
}

static void begin_role(struct job_call *call, const struct job_view *view, const struct job_history *history,
                       enum job_role role) {
    call->role = role;
    call->role_ms = call->age_ms;
    switch (role) {
    case JOB_ROLE_NONE:
        call->state = JOB_CALL_DECIDING;
        break;
    case JOB_ROLE_WATCHER:
        call->state = JOB_CALL_WATCHING;
        call->runner = find_runner(call, view);
        break;
    case JOB_ROLE_STAND_IN:
        call->state = JOB_CALL_WAITING;
        call->pinging_ms = call->age_ms + (call->options.has_waited ? 0 : stand_in_wait_ms(&call->earlier, history));
        break;
    case JOB_ROLE_OWNER:
        call->state = JOB_CALL_PINGING;
        call->pinging_ms = call->age_ms;
        break;
    }
}

/* ---- Leaving the job to another machine ---- */

static void step_deciding(struct job_call *call, const struct job_view *view) {
    const uint64_t waited_ms = call->age_ms - call->role_ms;
    if (view->owner == JOB_OWNER_NONE) {
        refuse(call, JOB_REFUSAL_NO_OWNER);
    } else if (view->owner == JOB_OWNER_PROVISIONAL && waited_ms >= JOB_OWNER_DATA_MS) {
        refuse(call, JOB_REFUSAL_NO_OWNER_DATA);
    } else if (waited_ms >= JOB_EVIDENCE_MS) {
        refuse(call, JOB_REFUSAL_NOT_JOINED);
    }
}

/* The store may yet show that this machine has to stand in. */
static bool awaits_store(const struct job_call *call, const struct job_view *view) {
    return view->store == JOB_STORE_CATCHING_UP && view->is_eligible && !call->options.has_filter &&
           !view->is_unrecorded;
}

static bool seems_healthy(enum job_runner_state runner) {
    return runner == JOB_RUNNER_ALIVE || runner == JOB_RUNNER_ANSWERED;
}

static void step_watching(struct job_call *call, const struct job_view *view) {
    /* A machine with a claim is about to start or to give up, so the record is worth the wait. */
    const bool has_waited = call->age_ms - call->role_ms >= JOB_GOSSIP_MS && view->rival == JOB_RIVAL_NONE;
    if (view->runner == JOB_RUNNER_ANSWERED && has_waited && !awaits_store(call, view)) {
        call->state = JOB_CALL_ELSEWHERE;
        return;
    }
    if (call->age_ms - call->role_ms < JOB_EVIDENCE_MS) {
        return;
    }
    if (awaits_store(call, view)) {
        refuse(call, JOB_REFUSAL_NOT_SYNCED);
    } else if (seems_healthy(view->runner) && view->has_quorum) {
        /* The majority would suspect the runner by now, so only our direct path to it is broken. */
        call->state = JOB_CALL_ELSEWHERE;
    } else {
        refuse(call, JOB_REFUSAL_RUNNER_SILENT);
    }
}

/* The runner is gone, and may have run the job before. */
static void step_in_doubt(struct job_call *call) {
    if (call->age_ms >= JOB_DOUBT_MS) {
        refuse(call, JOB_REFUSAL_RUNNER_LOST);
    }
}

enum job_pings job_call_pings(const struct job_call *call, const struct job_view *view) {
    if (call->state == JOB_CALL_PINGING || call->state == JOB_CALL_CLAIMING) {
        return JOB_PINGS_QUORUM;
    }
    const uint64_t waited_ms = call->age_ms - call->role_ms;
    if (call->state != JOB_CALL_WATCHING || waited_ms < JOB_GOSSIP_MS) {
        return JOB_PINGS_NONE;
    }
    const bool is_last_chance = waited_ms >= JOB_EVIDENCE_MS - JOB_ANSWER_LIFETIME_MS;
    if (is_last_chance && seems_healthy(view->runner) && !awaits_store(call, view)) {
        return JOB_PINGS_QUORUM;
    }
    return JOB_PINGS_RUNNER;
}

/* ---- Starting the job ---- */

static void step_pinging(struct job_call *call, const struct job_view *view) {
    const uint64_t waited_ms = call->age_ms - call->pinging_ms;
    const bool may_miss_overlap = call->options.no_overlap && view->awaits_resumed_runs;
    if (!view->has_quorum) {
        if (waited_ms >= (call->options.has_quorum ? JOB_QUORUM_MS : JOB_MAJORITY_MS)) {
            refuse(call, JOB_REFUSAL_NO_QUORUM);
        }
    } else if (waited_ms >= JOB_EVIDENCE_MS) {
        refuse(call, JOB_REFUSAL_CONTESTED);
    } else if (view->rival != JOB_RIVAL_WINS && !may_miss_overlap) {
        call->state = JOB_CALL_CLAIMING;
        call->claimed_ms = call->age_ms;
        call->confirmed_ms = NOT_CONFIRMED;
    }
}

/* An agent that had to wait for its majority was cut off, and hears of a suspicion only later, or never. */
bool job_call_may_lack_runs(const struct job_call *call, const struct job_view *view) {
    return view->has_rejoined || call->claimed_ms - call->pinging_ms > JOB_ANSWER_LIFETIME_MS;
}

/* Of two claims that all members confirm, one has reached the other's machine before that machine starts. Of two claims
 * that only majorities confirm, one has reached a common member first, and needs time to get on from there. No time is
 * sure to be enough for the runs that we have missed while the others considered us failed. */
static bool is_claim_confirmed(const struct job_call *call, const struct job_view *view) {
    if (view->store != JOB_STORE_READY || call->confirmed_ms == NOT_CONFIRMED) {
        return false;
    }
    return view->claim == JOB_CLAIM_AT_ALL ||
           (!job_call_may_lack_runs(call, view) && call->age_ms - call->confirmed_ms >= JOB_SPREAD_MS);
}

/* A member that hangs can cut the store's tree for seconds. An owner that nobody has suspected need not wait that long:
 * a stand-in needs its confirmation, and so does a new owner if the last run was here. With --no-overlap, two owners
 * with different filters must not both start, and only one of them can have made the last run. */
static bool is_undisputed_owner(const struct job_call *call, const struct job_view *view) {
    const enum last_machine last = view->history.machine;
    const bool may_have_rival = call->options.no_overlap ? last != LAST_MACHINE_SELF : last == LAST_MACHINE_OTHER;
    return call->role == JOB_ROLE_OWNER && view->store == JOB_STORE_READY && view->has_quorum_since_claim &&
           !job_call_may_lack_runs(call, view) && !may_have_rival;
}

static void step_claiming(struct job_call *call, const struct job_view *view) {
    const uint64_t waited_ms = call->age_ms - call->claimed_ms;
    if (!view->has_quorum || view->rival == JOB_RIVAL_WINS) {
        call->state = JOB_CALL_PINGING;
        return;
    }
    if (view->claim == JOB_CLAIM_AT_MAJORITY || view->claim == JOB_CLAIM_AT_ALL) {
        call->confirmed_ms = min_u64(call->confirmed_ms, call->age_ms);
    }
    call->is_confirmed = is_claim_confirmed(call, view);
    const bool is_ready = call->is_confirmed || (is_undisputed_owner(call, view) && waited_ms >= JOB_SPREAD_MS);
    if (is_ready && view->rival == JOB_RIVAL_NONE) {
        call->state = JOB_CALL_STARTED;
        return;
    }
    if (view->claim != JOB_CLAIM_REFUSED && waited_ms < JOB_CONFIRMATION_MS) {
        return;
    }
    call->is_confirmed = false;
    if (job_call_has_priority(call, view)) {
        call->is_forced = true;
        call->state = JOB_CALL_STARTED;
    } else {
        refuse(call, view->claim == JOB_CLAIM_REFUSED ? JOB_REFUSAL_NOT_STORED : JOB_REFUSAL_UNCONFIRMED);
    }
}

/* ---- Steps ---- */

static void step_in_role(struct job_call *call, const struct job_view *view) {
    const bool is_starting = call->state == JOB_CALL_PINGING || call->state == JOB_CALL_CLAIMING;
    if (is_starting && call->options.no_overlap && view->has_overlap) {
        refuse(call, JOB_REFUSAL_OVERLAP);
        return;
    }
    switch (call->state) {
    case JOB_CALL_DECIDING:
        step_deciding(call, view);
        break;
    case JOB_CALL_WATCHING:
        step_watching(call, view);
        break;
    case JOB_CALL_WAITING:
        if (call->age_ms >= call->pinging_ms) {
            call->state = JOB_CALL_PINGING;
        }
        break;
    case JOB_CALL_PINGING:
        step_pinging(call, view);
        break;
    case JOB_CALL_CLAIMING:
        step_claiming(call, view);
        break;
    case JOB_CALL_STARTED:
    case JOB_CALL_ELSEWHERE:
    case JOB_CALL_REFUSED:
        break;
    }
}

/* Returns true after a pause, in which the other machines may have dropped our claim, and have run the job. */
static bool advance_age(struct job_call *call, const struct job_view *view) {
    const uint64_t passed_ms = view->steady_ms - call->stepped_ms;
    const bool was_paused = passed_ms > JOB_ANSWER_LIFETIME_MS;
    call->stepped_ms = view->steady_ms;
    call->age_ms += was_paused ? JOB_SPREAD_MS : passed_ms; /* some time, so that the deadlines still come */
    return was_paused;
}

void job_call_init(struct job_call *call, struct job_call_options options, const struct job_view *view,
                   const struct job_calls *calls) {
    options.wall_ms = min_u64(options.wall_ms, view->wall_ms); /* the clock may have been set back since */
    *call = (struct job_call){
        .options = options, .earlier = *calls, .began_steady_ms = view->steady_ms, .stepped_ms = view->steady_ms};
    memcpy(call->known_id, view->history.last.id, sizeof call->known_id);
}

void job_call_step(struct job_call *call, const struct job_view *view, const struct job_calls *calls) {
    SELKIE_ASSERT(!job_call_has_ended(call));
    const bool was_paused = advance_age(call, view);
    const struct job_history history = history_at_call(call, view);
    if (calls->count == 0) { /* otherwise the stored calls are from this process, and may be later than this call */
        call->earlier = job_calls_recall(calls, &history);
    }
    if (call->state == JOB_CALL_WATCHING && view->runner == JOB_RUNNER_GONE) {
        call->has_lost_runner = true;
    }
    const enum job_role role = find_role(call, view, &history);
    const enum job_period period = find_period(call, view, &history);
    if (role == JOB_ROLE_WATCHER) {
        call->has_watched = true;
    }
    if (has_started_elsewhere(call, view) || has_run_in_this_period(call, view, period)) {
        call->state = JOB_CALL_ELSEWHERE;
    } else if (call->has_lost_runner && period != JOB_PERIOD_EARLIER && role != JOB_ROLE_NONE) {
        begin_role(call, view, &history, JOB_ROLE_NONE);
        step_in_doubt(call);
    } else if (!keeps_role(call, view, role)) {
        begin_role(call, view, &history, role);
    } else if (was_paused && call->state == JOB_CALL_CLAIMING) {
        call->state = JOB_CALL_PINGING;
    } else {
        step_in_role(call, view);
    }
}

bool job_call_remember(const struct job_call *call, const struct job_view *view, struct job_calls *calls) {
    SELKIE_ASSERT(job_call_has_ended(call));
    if (!view->has_history || view->store != JOB_STORE_READY) {
        return false;
    }
    const struct job_history history = history_at_call(call, view);
    const bool has_news = job_calls_add(calls, &history, &call->earlier);
    return has_news && call->state != JOB_CALL_STARTED; /* a run outdates the stored calls */
}
