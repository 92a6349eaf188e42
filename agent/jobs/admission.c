#include "agent/jobs/admission.h"

#include "agent/base/own_member.h"
#include "agent/jobs/called.h"
#include "agent/jobs/job_store.h"
#include "agent/jobs/jobs.h"
#include "agent/jobs/refusal.h"
#include "selkie/private/kv.h"

#include <string.h>

/* A member that the others consider failed keeps its identity, and refutes that as it does a suspicion. The engine counts
 * both alike, so a mere suspicion also makes the next start wait for its confirmation. */
static uint64_t count_rejoins(const struct jobs *jobs) {
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(jobs_node(jobs)), &stats);
    return stats.rejoins + stats.refutations;
}

/* An agent that restarts in a network partition syncs only with its own side, and nobody ever suspects it. */
static bool has_rejoined(const struct jobs *jobs) {
    const bool has_restarted = jobs->context->remembers_members && !jobs->has_confirmed_claim;
    return has_restarted || count_rejoins(jobs) != jobs->confirmed_rejoins;
}

/* ---- The view ---- */

/* The runner's own call may have died, or its cron may have missed this period. A call that began to watch the machine
 * only after its return has no earlier identity to compare, but a generation is the time of the agent's start. */
static bool has_started_since_call(const struct job_admission *admission, const struct selkie_inet *identity) {
    const uint64_t generation = selkie_inet_generation(identity);
    const bool is_recent =
        generation > admission->call.options.wall_ms && generation <= admission->view.wall_ms + JOB_SAME_MOMENT_MS;
    return is_recent || generation != selkie_inet_generation(&admission->call.runner);
}

static enum job_runner_state view_runner(const struct jobs *jobs, const struct job_admission *admission) {
    const struct selkie_inet *runner = &admission->call.runner;
    struct selkie_node_member member;
    if (!selkie_node_find(jobs_node(jobs), runner, &member) ||
        !job_is_eligible(jobs, &admission->request.job, &member)) {
        return JOB_RUNNER_GONE;
    }
    if (has_started_since_call(admission, &member.address)) {
        return JOB_RUNNER_RESTARTED;
    }
    if (job_poll_has_answer(jobs, &admission->poll, runner)) {
        return JOB_RUNNER_ANSWERED;
    }
    return member.status == SELKIE_MEMBER_ALIVE ? JOB_RUNNER_ALIVE : JOB_RUNNER_SUSPECT;
}

/* Of two stand-ins, the one with the lower address wins, so that a burst of calls stays on one machine. */
static bool claim_wins(const struct job_run *claim, const struct job_admission *admission) {
    const bool is_stand_in = admission->call.role != JOB_ROLE_OWNER;
    if (claim->is_stand_in != is_stand_in) {
        return is_stand_in;
    }
    if (is_stand_in) {
        return memcmp(&claim->address, &admission->run.address, SELKIE_INET_ADDR_SIZE) < 0;
    }
    return strcmp(claim->id, admission->run.id) < 0;
}

/* The runs on this machine count whatever the state of the store. */
static void view_claims(const struct jobs *jobs, struct job_admission *admission, const struct job_run *local_run) {
    struct job_view *view = &admission->view;
    struct job_run claim;
    if (local_run != NULL) {
        view->has_overlap = true;
        admission->other = *local_run;
    }
    for (struct selkie_kv_entry cursor = {};
         job_store_next_claim(jobs, admission->request.job.name, &cursor, &claim);) {
        if (selkie_inet_same_address(&cursor.member, &admission->run.address)) {
            continue;
        }
        if (claim.state == JOB_RUNNING) {
            view->has_overlap = true;
            admission->other = claim;
        } else if (view->rival != JOB_RIVAL_WINS) {
            view->rival = claim_wins(&claim, admission) ? JOB_RIVAL_WINS : JOB_RIVAL_LOSES;
            admission->other = view->has_overlap ? admission->other : claim;
        }
    }
}

struct confirmations {
    const selkie_node *node;
    uint64_t mark;
};

static bool has_confirmed(const void *context, const struct selkie_inet *address) {
    const struct confirmations *confirmations = context;
    return selkie_node_kv_has_confirmed(confirmations->node, address, confirmations->mark);
}

/* The owner and the machine of the last run start without confirmation, so they must know of every other claim. */
static bool is_claim_at_majority(const struct jobs *jobs, const struct job_admission *admission) {
    const struct job_view *view = &admission->view;
    const struct confirmations confirmations = {jobs_node(jobs),
                                                selkie_node_kv_mark_of_wait(jobs_node(jobs), admission->wait)};
    const bool lacks_owner = view->owner == JOB_OWNER_OTHER && !has_confirmed(&confirmations, &view->owner_identity);
    const bool lacks_last_machine =
        view->history.machine == LAST_MACHINE_OTHER && !has_confirmed(&confirmations, &view->last_identity);
    if (lacks_owner || lacks_last_machine) {
        return false;
    }
    const struct selkie_census census =
        job_placement_census(jobs, &admission->request.job, (struct job_reach){has_confirmed, &confirmations});
    return census.has_majority && census.live > 0; /* each machine of a pair is a majority by itself */
}

/* An agent that was away may lack the others' runs, although its store counts as synced. */
static void await_confirmation(struct jobs *jobs, struct job_admission *admission) {
    admission->claim = JOB_CLAIM_WRITTEN;
    admission->rejoins = count_rejoins(jobs);
    const bool needs_entries = job_call_may_lack_runs(&admission->call, &admission->view);
    if (selkie_node_kv_wait_for(jobs_node(jobs), needs_entries ? SELKIE_KV_WAIT_EXCHANGE : SELKIE_KV_WAIT_MEMORY, 0,
                                SELKIE_MS(JOB_CONFIRMATION_MS), &admission->wait) != 0) {
        admission->wait = 0; /* the call's deadline decides */
    }
}

static enum job_claim_state view_claim(const struct jobs *jobs, const struct job_admission *admission) {
    switch (admission->claim) {
    case JOB_CLAIM_FAILED:
        return JOB_CLAIM_REFUSED;
    case JOB_CLAIM_CONFIRMED:
        return JOB_CLAIM_AT_ALL;
    case JOB_CLAIM_WRITTEN:
        return is_claim_at_majority(jobs, admission) ? JOB_CLAIM_AT_MAJORITY : JOB_CLAIM_UNCONFIRMED;
    case JOB_UNCLAIMED:
        break;
    }
    return JOB_CLAIM_UNCONFIRMED;
}

/* Makes the job known wherever it is called, so that it is missed if it runs nowhere. */
static void define_job(struct jobs *jobs, struct job_admission *admission) {
    const struct job_definition definition = {.name = admission->request.job.name,
                                              .interval_s = admission->request.interval_s,
                                              .is_unrecorded = admission->view.is_unrecorded};
    struct error ignored; /* a start reports it */
    (void)job_store_define(jobs, &definition, &ignored);
    admission->is_defined = true;
}

/* Also sends the pings that the call's state asks for. */
static void renew_view(struct jobs *jobs, struct job_admission *admission, const struct job_run *local_run) {
    struct job_view *view = &admission->view;
    *view = job_placement_view(jobs, &admission->request.job);
    if (!admission->is_defined && view->owner != JOB_OWNER_UNKNOWN) {
        define_job(jobs, admission);
        *view = job_placement_view(jobs, &admission->request.job);
    }
    if (admission->call.state == JOB_CALL_WATCHING) {
        view->runner = view_runner(jobs, admission);
    }
    switch (job_call_pings(&admission->call, view)) {
    case JOB_PINGS_RUNNER:
        job_poll_ping(jobs, &admission->poll, &admission->call.runner);
        break;
    case JOB_PINGS_QUORUM:
        view->has_quorum = job_poll_continue(jobs, &admission->poll);
        break;
    case JOB_PINGS_NONE:
        break;
    }
    if (admission->claim != JOB_UNCLAIMED && selkie_node_now(jobs_node(jobs)) >= admission->poll_since_claim.began_us) {
        view->has_quorum_since_claim = job_poll_continue(jobs, &admission->poll_since_claim);
    }
    view_claims(jobs, admission, local_run);
    view->has_rejoined = has_rejoined(jobs);
    const bool has_claim = admission->claim == JOB_CLAIM_WRITTEN || admission->claim == JOB_CLAIM_CONFIRMED;
    if (has_claim && admission->rejoins != count_rejoins(jobs)) {
        await_confirmation(jobs, admission);
    }
    view->claim = view_claim(jobs, admission);
    view->awaits_resumed_runs = uv_now(jobs->context->loop) - jobs->context->start_ms < JOB_RESUME_MS;
}

/* ---- The claim ---- */

static void write_claim(struct jobs *jobs, struct job_admission *admission) {
    admission->run = job_store_own_run(jobs, &admission->run, JOB_STARTING);
    admission->run.is_stand_in = admission->call.role == JOB_ROLE_STAND_IN;
    admission->claim = JOB_CLAIM_FAILED;
    admission->poll_since_claim = job_poll_begin(jobs, &admission->request.job, admission->request.quorum);
    admission->poll_since_claim.began_us += SELKIE_MS(JOB_SPREAD_MS / 2); /* a healthy site has confirmed by then */
    if (admission->view.store == JOB_STORE_OFF) {
        error_set(&admission->store_error, "the agent has %s, and knows only the runs on this machine",
                  jobs->store->awaits_restart ? "no store until it restarts" : "--kv off");
        return;
    }
    if (!job_store_claim(jobs, admission->request.job.name, &admission->run, &admission->store_error)) {
        return;
    }
    await_confirmation(jobs, admission);
}

void job_admission_waited(struct job_admission *admission, const struct selkie_kv_wait_result *result) {
    if (admission->claim == JOB_CLAIM_WRITTEN && result->wait == admission->wait && result->error == 0) {
        admission->claim = JOB_CLAIM_CONFIRMED;
    }
}

void job_admission_cancel(struct jobs *jobs, struct job_admission *admission) {
    if (admission->claim != JOB_UNCLAIMED) {
        job_store_release(jobs, admission->request.job.name, &admission->run);
    }
    admission->claim = JOB_UNCLAIMED;
    admission->wait = 0;
}

/* ---- The end of the call ---- */

/* Without the record of a stand-in, the other stand-ins would repeat its run. */
static void record_start(struct jobs *jobs, struct job_admission *admission) {
    const struct job_definition definition = {.name = admission->request.job.name,
                                              .interval_s = admission->request.interval_s};
    struct job_run run = job_store_own_run(jobs, &admission->run, JOB_RUNNING);
    struct error error;
    run.started_ms = admission->view.wall_ms;
    if (!job_store_record(jobs, &definition, &run, &error) &&
        !job_call_has_priority(&admission->call, &admission->view)) {
        admission->store_error = error;
        admission->call.state = JOB_CALL_REFUSED;
        admission->call.refusal = JOB_REFUSAL_NOT_STORED;
        return;
    }
    admission->run = run;
    (void)job_store_claim(jobs, definition.name, &run, &error); /* its renewal tries again */
    if (admission->claim == JOB_CLAIM_CONFIRMED) {
        jobs->has_confirmed_claim = true;
        jobs->confirmed_rejoins = admission->rejoins;
    }
}

/* Only this agent learns of most refusals. The others may have run the job, and a laptop that was offline must not raise
 * an alert when it returns. A filter or a quorum that can no longer be met concerns the whole cluster. */
static bool is_refused_everywhere(const struct jobs *jobs, const struct job_admission *admission) {
    const struct job_request *request = &admission->request;
    const enum job_refusal refusal = admission->call.refusal;
    if (refusal != JOB_REFUSAL_NO_OWNER && !(refusal == JOB_REFUSAL_NO_QUORUM && request->quorum != 0)) {
        return false;
    }
    const struct selkie_census census = job_placement_census(jobs, &request->job, (struct job_reach){});
    const struct job_history *history = &admission->view.history;
    const bool has_run = history->machine != LAST_MACHINE_NONE && !admission->view.is_last_run_foreign;
    return has_run && history->stored_count < JOB_MISS_CALLS && census.has_majority && census.live > 0;
}

static void remember_call(struct jobs *jobs, const struct job_admission *admission) {
    const struct job_view *view = &admission->view;
    const char *name = admission->request.job.name;
    struct job_calls *calls = job_called_find_or_add(jobs, name);
    const bool has_news = job_call_remember(&admission->call, view, calls);
    const bool is_missed = is_refused_everywhere(jobs, admission);
    struct job_caller caller = {.address = admission->run.address, .calls = is_missed ? JOB_MISS_CALLS : calls->count};
    memcpy(caller.last_id, view->history.last.id, sizeof caller.last_id);
    if (is_missed || (has_news && admission->call.state != JOB_CALL_REFUSED)) {
        job_store_set_caller(jobs, name, &caller);
    }
    /* The run that overlaps does the work of this period. */
    if (admission->call.state == JOB_CALL_REFUSED && admission->call.refusal != JOB_REFUSAL_OVERLAP) {
        const struct job_refusal_text text = job_refusal_explain(jobs, admission);
        job_called_set_refusal(jobs, name, view->history.last.id, text.cause.text);
    }
}

/* An owner decides in less time unless its agent hangs. A call that somebody has interrupted sooner is no miss. */
void job_admission_abandon(struct jobs *jobs, struct job_admission *admission) {
    const struct job_view *view = &admission->view;
    job_admission_cancel(jobs, admission);
    if (view->owner == JOB_OWNER_SELF && job_clock_ms() >= admission->request.called_ms + JOB_MAJORITY_MS) {
        job_called_set_refusal(jobs, admission->request.job.name, view->history.last.id,
                               "`selkie run` had given up before the agent responded");
    }
}

/* ---- Steps ---- */

void job_admission_begin(struct jobs *jobs, struct job_admission *admission, const struct job_request *request) {
    *admission = (struct job_admission){.request = *request, .view = job_placement_view(jobs, &request->job)};
    admission->poll = job_poll_begin(jobs, &admission->request.job, request->quorum);
    const struct job_run run = {.started_ms = request->called_ms, .filter = job_filter_hash(request->job.among)};
    admission->run = job_store_own_run(jobs, &run, JOB_STARTING);
    memcpy(admission->run.id, request->id, sizeof admission->run.id);
    const struct job_call_options options = {.wall_ms = request->called_ms,
                                             .has_filter = request->job.among != NULL,
                                             .has_quorum = request->quorum != 0,
                                             .no_overlap = request->no_overlap,
                                             .has_waited = request->is_of_earlier_command};
    job_call_init(&admission->call, options, &admission->view, job_called_find(jobs, request->job.name));
}

/* Returns true if the state has changed. */
static bool take_step(struct jobs *jobs, struct job_admission *admission, const struct job_run *local_run) {
    struct job_call *call = &admission->call;
    const enum job_call_state former = call->state;
    renew_view(jobs, admission, local_run);
    job_call_step(call, &admission->view, job_called_find(jobs, admission->request.job.name));
    if (call->state == JOB_CALL_STARTED) {
        record_start(jobs, admission);
    }
    if (call->state == JOB_CALL_CLAIMING && former != JOB_CALL_CLAIMING) {
        write_claim(jobs, admission);
    } else if (call->state != JOB_CALL_CLAIMING && call->state != JOB_CALL_STARTED) {
        job_admission_cancel(jobs, admission);
    }
    return call->state != former;
}

bool job_admission_advance(struct jobs *jobs, struct job_admission *admission, const struct job_run *local_run) {
    enum { STEPS_MAX = 4 }; /* from DECIDING to STARTED, if nothing has to be awaited */
    for (unsigned i = 0; i < STEPS_MAX && take_step(jobs, admission, local_run); i++) {
        if (job_call_has_ended(&admission->call)) {
            remember_call(jobs, admission);
            return true;
        }
    }
    return false;
}
