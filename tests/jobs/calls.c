#define _POSIX_C_SOURCE 200809L

#include "jobs/calls.h"

#include "agent/jobs/refusal.h"
#include "jobs/old_agent.h"
#include "jobs/site.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    CALLS_MAX = 1000,
    AGENT_TIMEOUT_MS = 15000, /* a call waits this long for an agent that hangs or restarts */
    FINISH_MS = 5000,         /* and a result for an agent that restarts */
    RENEW_MS = JOB_CLAIM_TTL_MS / 3
};

static const struct job_definition definition = {.name = SITE_JOB, .interval_s = JOB_INTERVAL_ABSENT};

static struct call *calls[CALLS_MAX];
static unsigned call_count, first_open;

static bool can_serve(unsigned machine) {
    return site_has_agent(machine) && !site_is_frozen(machine);
}

/* ---- Runs ---- */

static void record(const struct call *call, enum job_state state) {
    struct jobs *jobs = site_enter(call->machine);
    struct job_run run = job_store_own_run(jobs, &call->admission.run, state);
    struct error error;
    run.duration_ms = state == JOB_SUCCEEDED ? call->duration_ms : 0;
    if (site.machines[call->machine].is_old) {
        old_agent_record(jobs, &run);
    } else {
        (void)job_store_record(jobs, &definition, &run, &error); /* it fails while the agent is leaving */
    }
}

static void renew_claim(struct call *call) {
    struct jobs *jobs = site_enter(call->machine);
    const struct job_run run = job_store_own_run(jobs, &call->admission.run, JOB_RUNNING);
    struct error error;
    (void)job_store_claim(jobs, SITE_JOB, &run, &error);
    call->stepped_ms = site_now();
}

static void end_run(struct call *call, enum job_state state) {
    record(call, state);
    job_store_release(site_enter(call->machine), SITE_JOB, &call->admission.run);
    call->is_done = true;
}

static void advance_run(struct call *call) {
    const uint64_t end_ms = call->decided_ms + call->duration_ms;
    if (!can_serve(call->machine)) {
        call->is_done = !site_has_agent(call->machine) && site_now() >= end_ms + FINISH_MS;
    } else if (site_now() >= end_ms) {
        end_run(call, JOB_SUCCEEDED);
    } else if (!call->is_attached) {
        call->is_attached = true;
        record(call, JOB_RUNNING);
        renew_claim(call);
    } else if (site_now() - call->stepped_ms >= RENEW_MS) {
        renew_claim(call);
    }
}

static const struct job_run *find_local_run(unsigned machine) {
    for (unsigned i = first_open; i < call_count; i++) {
        const struct call *call = calls[i];
        if (call->machine == machine && call->outcome == CALL_STARTED && call->is_attached && !call->is_done) {
            return &call->admission.run;
        }
    }
    return NULL;
}

/* ---- Calls ---- */

static void decide(struct call *call, enum call_outcome outcome, const char *why) {
    static const char *const texts[] = {[CALL_STARTED] = "STARTS the job",
                                        [CALL_YIELDED] = "exits with 0",
                                        [CALL_FAILED] = "FAILS",
                                        [CALL_KILLED] = "is killed"};
    site_trace("m%u: call %s %s%s%s", call->machine, call->admission.request.id, texts[outcome],
               *why != '\0' ? ": " : "", why);
    call->outcome = outcome;
    call->decided_ms = site_now();
    call->is_done = outcome != CALL_STARTED;
}

static void trace_state(const struct call *call) {
    static const char *const states[] = {"deciding", "watching", "waiting",   "pinging",
                                         "claiming", "started",  "elsewhere", "refused"};
    static const char *const roles[] = {"no role", "owner", "stand-in", "watcher"};
    static const char *const machines[] = {"none", "here", "live", "gone"};
    const struct job_call *state = &call->admission.call;
    const struct job_view *view = &call->admission.view;
    site_trace("  m%u: %s, %s; last run %s (%s), %u earlier calls%s%s%s", call->machine, roles[state->role],
               states[state->state], view->history.last.id, machines[view->history.machine], state->earlier.count,
               view->store == JOB_STORE_READY ? "" : ", catching up", view->has_rejoined ? ", has rejoined" : "",
               state->is_confirmed ? ", confirmed" : "");
}

static void attach_call(struct call *call) {
    struct job_request request = call->admission.request;
    struct jobs *jobs = site_enter(call->machine);
    call->is_attached = true;
    call->is_old = site.machines[call->machine].is_old;
    job_admission_begin(jobs, &call->admission, &request);
}

static void step_admission(struct call *call) {
    struct jobs *jobs = site_enter(call->machine);
    struct job_admission *admission = &call->admission;
    const enum job_call_state former = admission->call.state;
    const bool has_ended = call->is_old ? old_agent_advance(jobs, admission)
                                        : job_admission_advance(jobs, admission, find_local_run(call->machine));
    call->stepped_ms = site_now();
    call->give_up_ms = site_now() + AGENT_TIMEOUT_MS;
    if (admission->call.state != former) {
        trace_state(call);
    }
    if (!has_ended) {
        return;
    }
    if (admission->call.state == JOB_CALL_REFUSED) {
        decide(call, CALL_FAILED, job_refusal_explain(jobs, admission).cause.text);
    } else {
        decide(call, admission->call.state == JOB_CALL_STARTED ? CALL_STARTED : CALL_YIELDED, "");
    }
}

static void advance_call(struct call *call) {
    if (!can_serve(call->machine)) {
        if (site_now() >= call->give_up_ms) {
            decide(call, CALL_FAILED, "the agent does not respond");
            call->is_done = !call->is_attached;
        }
    } else if (!call->is_attached) {
        attach_call(call);
        step_admission(call);
    } else if (site.machines[call->machine].is_woken || site_now() - call->stepped_ms >= JOB_POLL_MS) {
        step_admission(call);
    }
}

/* The client has gone while its agent was frozen. */
static void cancel_abandoned_call(struct call *call) {
    if (can_serve(call->machine) && call->is_attached) {
        job_admission_cancel(site_enter(call->machine), &call->admission);
        call->is_attached = false;
    }
    call->is_done = !call->is_attached;
}

struct call *calls_begin(unsigned machine, uint64_t duration_ms) {
    struct call *call = malloc(sizeof *call);
    assert_true(call != NULL && call_count < CALLS_MAX);
    *call = (struct call){.machine = machine,
                          .called_ms = site_now(),
                          .duration_ms = duration_ms,
                          .give_up_ms = site_now() + AGENT_TIMEOUT_MS};
    struct job_request *request = &call->admission.request;
    *request = (struct job_request){.job = {SITE_JOB, SITE_JOB, site.has_filter ? SITE_TAG : NULL},
                                    .interval_s = JOB_INTERVAL_ABSENT,
                                    .called_ms = site_wall_ms(machine),
                                    .quorum = site.quorum,
                                    .no_overlap = site.no_overlap};
    /* Ids decide between the claims of two owners, so their order must not be that of the calls. */
    snprintf(request->id, sizeof request->id, "%08x%08x", call_count * 0x9e3779b9U, call_count);
    calls[call_count++] = call;
    site_trace("m%u: call %s", machine, request->id);
    if (site_has_agent(machine)) {
        advance_call(call);
    } else {
        decide(call, CALL_FAILED, "there is no agent");
    }
    return call;
}

/* ---- For site.c ---- */

void calls_advance(void) {
    while (first_open < call_count && calls[first_open]->is_done) {
        first_open++;
    }
    for (unsigned i = first_open; i < call_count; i++) {
        struct call *call = calls[i];
        if (call->is_done) {
            continue;
        }
        if (call->outcome == CALL_PENDING) {
            advance_call(call);
        } else if (call->outcome == CALL_STARTED) {
            advance_run(call);
        } else {
            cancel_abandoned_call(call);
        }
    }
    for (unsigned i = 0; i < site.count; i++) {
        site.machines[i].is_woken = false;
    }
}

uint64_t calls_idle_ms(void) {
    uint64_t idle_ms = UINT64_MAX;
    for (unsigned i = first_open; i < call_count; i++) {
        if (calls[i]->outcome == CALL_PENDING) {
            return 1;
        }
        if (!calls[i]->is_done) {
            idle_ms = JOB_POLL_MS;
        }
    }
    return idle_ms;
}

void calls_waited(unsigned machine, const struct selkie_kv_wait_result *result) {
    for (unsigned i = first_open; i < call_count; i++) {
        if (calls[i]->machine == machine && calls[i]->outcome == CALL_PENDING && calls[i]->is_attached) {
            job_admission_waited(&calls[i]->admission, result);
        }
    }
}

void calls_lose_agent(unsigned machine) {
    for (unsigned i = first_open; i < call_count; i++) {
        if (calls[i]->machine == machine) {
            calls[i]->is_attached = false;
        }
    }
}

void calls_kill(unsigned machine) {
    for (unsigned i = first_open; i < call_count; i++) {
        struct call *call = calls[i];
        if (call->machine != machine || call->is_done) {
            continue;
        }
        if (call->is_attached && call->outcome == CALL_STARTED) {
            end_run(call, JOB_LOST);
        } else if (call->is_attached) {
            job_admission_cancel(site_enter(machine), &call->admission);
        }
        if (call->outcome == CALL_PENDING) {
            decide(call, CALL_KILLED, "");
        }
        call->is_done = true;
    }
}

void calls_free(void) {
    while (call_count > 0) {
        free(calls[--call_count]);
    }
    first_open = 0;
}
