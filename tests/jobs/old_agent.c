#define _POSIX_C_SOURCE 200809L

#include "jobs/old_agent.h"

#include "agent/jobs/called.h"
#include "base/minmax.h"
#include "jobs/site.h"
#include "selkie/private/kv.h"

#include <stdlib.h>
#include <string.h>

/* ---- Records ---- */

static void write_run(struct jobs *jobs, const char *suffix, struct job_run run) {
    char key[JOB_KEY_SIZE];
    run.is_periodic = false;
    char *value = job_run_format(&run);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = job_key(key, SITE_JOB, suffix),
                                          .value = value,
                                          .value_size = strlen(value)};
    const int failed = selkie_node_kv_set_reserved(jobs_node(jobs), &entry);
    assert_true(failed == 0 || jobs->context->is_leaving);
    free(value);
}

void old_agent_record(struct jobs *jobs, const struct job_run *run) {
    struct job_run recorded = *run;
    struct job job;
    (void)job_store_find(jobs, SITE_JOB, &job);
    recorded.latest_start_ms = min_u64(job.latest_start_ms, job_clock_ms());
    if (job.latest.started_ms > run->started_ms && job.latest.started_ms <= job_clock_ms()) {
        write_run(jobs, "latest", job.latest);
    }
    write_run(jobs, "last", recorded);
    if (run->state == JOB_SUCCEEDED) {
        write_run(jobs, "success", recorded);
    }
}

/* ---- Starting ---- */

static void refuse(struct job_admission *admission, enum job_refusal refusal) {
    admission->call.state = JOB_CALL_REFUSED;
    admission->call.refusal = refusal;
}

static void start_unless_cut_off(struct jobs *jobs, struct job_admission *admission) {
    const struct selkie_census census = job_placement_census(jobs, &admission->request.job, (struct job_reach){});
    struct error ignored;
    if (census.contact == SELKIE_CUT_OFF) {
        refuse(admission, JOB_REFUSAL_NO_QUORUM);
        return;
    }
    admission->call.state = JOB_CALL_STARTED;
    admission->run.state = JOB_RUNNING;
    admission->run.started_ms = job_clock_ms();
    old_agent_record(jobs, &admission->run);
    (void)job_store_claim(jobs, SITE_JOB, &admission->run, &ignored);
}

/* ---- Standing in ---- */

static enum job_rival find_rival(const struct jobs *jobs, const struct job_run *ours) {
    enum job_rival rival = JOB_RIVAL_NONE;
    struct job_run claim;
    for (struct selkie_kv_entry cursor = {}; job_store_next_claim(jobs, SITE_JOB, &cursor, &claim);) {
        const int order = memcmp(&claim.address, &ours->address, SELKIE_INET_ADDR_SIZE);
        if (order != 0 && (claim.state == JOB_RUNNING || !claim.is_stand_in || order < 0)) {
            return JOB_RIVAL_WINS;
        }
        if (order != 0) {
            rival = JOB_RIVAL_LOSES;
        }
    }
    return rival;
}

static void claim(struct jobs *jobs, struct job_admission *admission) {
    struct error ignored;
    admission->call.state = JOB_CALL_CLAIMING;
    admission->claim = JOB_CLAIM_WRITTEN;
    admission->run.is_stand_in = true;
    if (!job_store_claim(jobs, SITE_JOB, &admission->run, &ignored) ||
        selkie_node_kv_wait_for(jobs_node(jobs), SELKIE_KV_WAIT_LIVE, 0, SELKIE_MS(JOB_CONFIRMATION_MS),
                                &admission->wait) != 0) {
        refuse(admission, JOB_REFUSAL_NOT_STORED);
    }
}

static void advance_stand_in(struct jobs *jobs, struct job_admission *admission) {
    const struct job_view *view = &admission->view;
    struct job_call *call = &admission->call;
    const enum job_rival rival = find_rival(jobs, &admission->run);
    const bool has_run_elsewhere = strcmp(view->history.last.id, call->known_id) != 0 && !view->is_last_run_ours;
    if (rival == JOB_RIVAL_WINS || has_run_elsewhere) {
        call->state = JOB_CALL_ELSEWHERE;
    } else if (call->state == JOB_CALL_WAITING) {
        claim(jobs, admission);
    } else if (rival == JOB_RIVAL_NONE && admission->claim == JOB_CLAIM_CONFIRMED) {
        start_unless_cut_off(jobs, admission);
    } else if (view->steady_ms >= call->pinging_ms + JOB_CONFIRMATION_MS) {
        refuse(admission, JOB_REFUSAL_UNCONFIRMED);
    }
}

/* ---- The decision ---- */

static bool is_stand_in_needed(const struct job_calls *earlier, const struct job_history *history) {
    if (history->machine != LAST_MACHINE_GONE) {
        return stand_in_is_needed(earlier, history);
    }
    const uint64_t spread_ms = history->last.is_stand_in ? JOB_HANDOVER_MS : JOB_SAME_MOMENT_MS;
    return earlier->count > 0 && (strcmp(earlier->run_id, history->last.id) == 0 ||
                                  history->last.started_ms <= earlier->previous_ms + spread_ms);
}

static void remember_call(struct jobs *jobs, const struct job_admission *admission, const struct job_history *history,
                          const struct job_calls *earlier) {
    struct job_calls *calls = job_called_find_or_add(jobs, SITE_JOB);
    if (job_calls_add(calls, history, earlier)) {
        struct job_caller caller = {.address = admission->run.address, .calls = calls->count};
        memcpy(caller.last_id, calls->run_id, sizeof caller.last_id);
        job_store_set_caller(jobs, SITE_JOB, &caller);
    }
}

static void decide(struct jobs *jobs, struct job_admission *admission) {
    struct job_call *call = &admission->call;
    const struct job_view *view = &admission->view;
    struct job_history history = view->history;
    history.last.is_periodic = false;
    const struct job_calls earlier = job_calls_recall(job_called_find(jobs, SITE_JOB), &history);
    const bool is_synced = selkie_node_kv_is_synced(jobs_node(jobs));
    const bool is_same_process =
        selkie_inet_generation(&view->last_identity) == selkie_inet_generation(&history.last.address);
    if (history.is_owner && !(is_synced && is_same_process && stand_in_keeps_job(&earlier, &history))) {
        call->role = JOB_ROLE_OWNER;
        start_unless_cut_off(jobs, admission);
        return;
    }
    call->role = JOB_ROLE_WATCHER;
    call->state = JOB_CALL_ELSEWHERE;
    if (!is_synced) {
        return;
    }
    if (!history.is_owner && is_stand_in_needed(&earlier, &history)) {
        call->role = JOB_ROLE_STAND_IN;
        call->state = JOB_CALL_WAITING;
        call->pinging_ms = view->steady_ms + stand_in_wait_ms(&earlier, &history);
        memcpy(call->known_id, history.last.id, sizeof call->known_id);
    }
    remember_call(jobs, admission, &history, &earlier);
}

bool old_agent_advance(struct jobs *jobs, struct job_admission *admission) {
    const struct job_definition definition = {.name = SITE_JOB, .interval_s = JOB_INTERVAL_ABSENT};
    struct job_call *call = &admission->call;
    struct error ignored;
    admission->view = job_placement_view(jobs, &admission->request.job);
    const bool has_owner = admission->view.owner == JOB_OWNER_SELF || admission->view.owner == JOB_OWNER_OTHER;
    if (call->state == JOB_CALL_DECIDING && has_owner) {
        (void)job_store_define(jobs, &definition, &ignored);
        decide(jobs, admission);
    } else if (call->state != JOB_CALL_DECIDING && admission->view.steady_ms >= call->pinging_ms) {
        advance_stand_in(jobs, admission);
    }
    if (call->state == JOB_CALL_ELSEWHERE || call->state == JOB_CALL_REFUSED) {
        job_admission_cancel(jobs, admission);
    }
    return job_call_has_ended(call);
}
