#include "agent/jobs/refusal.h"

#include "agent/base/log.h"
#include "agent/base/rights.h"
#include "agent/jobs/jobs.h"
#include "base/panic.h"
#include "selkie/private/members.h"

#include <inttypes.h>
#include <string.h>

#define CHECK_JOBS "if `selkie jobs` shows no run for this period, run its command by hand on one machine"

struct machine_name {
    char text[JOB_MEMBER_SIZE];
};

static struct machine_name name_machine(const struct jobs *jobs, const struct selkie_inet *address) {
    struct machine_name name;
    struct selkie_node_member member;
    if (selkie_node_find_known(jobs_node(jobs), address, &member) && member.name[0] != '\0') {
        snprintf(name.text, sizeof name.text, "%s", member.name);
    } else {
        selkie_inet_format(address, name.text);
    }
    return name;
}

static void explain_no_owner(const struct job_filter *job, struct job_refusal_text *text) {
    const char *among = job->among;
    static const char service_prefix[] = "service=";
    if (among == NULL) {
        error_set(&text->cause, "all live members are in maintenance or have weight=0");
        error_set(&text->advice, "end the maintenance of a machine, or raise its weight: see `selkie members`");
    } else if (strncmp(among, service_prefix, strlen(service_prefix)) == 0) {
        const char *service = among + strlen(service_prefix);
        error_set(&text->cause, "no machine that runs jobs reports the service %s as passing", service);
        error_set(&text->advice, "repair the service. If it is healthy, see `selkie owner --job --service %s %s`",
                  service, job->name);
    } else {
        error_set(&text->cause,
                  "each machine with the tag %s is down, in maintenance or has weight=0, or there is none", among);
        error_set(&text->advice, "start such a machine, or end its maintenance: see `selkie members`");
    }
}

static void explain_no_quorum(const struct jobs *jobs, const struct job_admission *admission,
                              struct job_refusal_text *text) {
    const size_t quorum = admission->request.quorum, answering = job_poll_count(jobs, &admission->poll);
    if (answering == admission->view.eligible_count) {
        error_set(&text->cause, "--quorum is %zu, and %zu eligible %s alive", quorum, answering,
                  answering == 1 ? "machine is" : "machines are");
        error_set(&text->advice, "start the missing machines, or lower --quorum: see `selkie members`");
    } else {
        error_set(&text->cause, "--quorum is %zu, and %zu eligible %s answered within %d s", quorum, answering,
                  answering == 1 ? "machine" : "machines", JOB_QUORUM_MS / 1000);
        error_set(&text->advice, "find the machines that do not answer with `selkie reachability`");
    }
}

static void explain_no_majority(const struct jobs *jobs, const struct job_admission *admission,
                                struct job_refusal_text *text) {
    const struct selkie_census census = job_poll_census(jobs, &admission->poll);
    if (census.has_only_silent_seeds) {
        error_set(&text->cause, "no seed answers this agent, and another machine may run the job");
        error_set(&text->advice, "start the seeds, or remove those that are gone for good from `join`. To run the job "
                                 "anyway, pass --quorum 1");
        return;
    }
    const uint32_t answering = census.live + 1;
    error_set(&text->cause,
              "only %" PRIu32 " %s within %d s, so this side has no majority, and another may run the job", answering,
              answering == 1 ? "machine (this one) answered" : "machines answered", JOB_MAJORITY_MS / 1000);
    error_set(&text->advice,
              "repair the network or the machines, or `selkie force-leave` those that are gone for good. "
              "To run the job anyway, pass --quorum 1");
}

static void explain_overlap(const struct job_run *other, struct job_refusal_text *text) {
    char address[SELKIE_INET_TEXT_SIZE], time[LOG_TIME_SIZE];
    error_set(&text->cause, "%s %s has been running it since %s", other->member,
              selkie_inet_format(&other->address, address), log_time_at(time, other->started_ms));
    error_set(&text->advice, "if that run hangs, stop it there. Otherwise schedule the job less often");
}

/* The causes for which this machine cannot tell whether another machine runs the job. */
static void explain_doubt(const struct jobs *jobs, const struct job_admission *admission,
                          struct job_refusal_text *text) {
    const enum job_refusal refusal = admission->call.refusal;
    const struct machine_name runner = name_machine(jobs, &admission->call.runner);
    text->outcome = "may run nowhere";
    error_set(&text->advice, CHECK_JOBS);
    if (refusal == JOB_REFUSAL_NO_OWNER_DATA) {
        error_set(&text->cause, "its owner %s has joined, but has not said within %d s if it runs jobs",
                  name_machine(jobs, &admission->view.owner_identity).text, JOB_OWNER_DATA_MS / 1000);
    } else if (refusal == JOB_REFUSAL_CONTESTED) {
        error_set(&text->cause, "another machine has claimed it, but has not started it within %d s",
                  JOB_EVIDENCE_MS / 1000);
    } else if (refusal == JOB_REFUSAL_UNCONFIRMED) {
        error_set(&text->cause, "the store has not confirmed within %d s that no other machine runs it",
                  JOB_CONFIRMATION_MS / 1000);
    } else if (refusal == JOB_REFUSAL_NOT_STORED) {
        error_set(&text->cause, "this machine cannot stand in for its owner: %s", admission->store_error.text);
    } else if (refusal == JOB_REFUSAL_NOT_SYNCED) {
        error_set(&text->cause, "the store is not synced after %d s, and cannot tell if %s runs it",
                  JOB_EVIDENCE_MS / 1000, runner.text);
    } else if (refusal == JOB_REFUSAL_RUNNER_LOST) {
        error_set(&text->cause, "this agent has just lost %s, and cannot tell if that machine had run the job",
                  runner.text);
    } else if (admission->view.runner == JOB_RUNNER_RESTARTED) {
        error_set(&text->cause, "%s should run it, but has just restarted", runner.text);
    } else {
        error_set(&text->cause, "%s should run it, but has not answered for %d s", runner.text, JOB_EVIDENCE_MS / 1000);
        error_set(&text->advice, "see `selkie reachability`, and " CHECK_JOBS);
    }
}

struct job_refusal_text job_refusal_explain(const struct jobs *jobs, const struct job_admission *admission) {
    struct job_refusal_text text = {.outcome = "does not run"};
    struct selkie_credential_info credential;
    switch (admission->call.refusal) {
    case JOB_REFUSAL_NONE:
        SELKIE_ASSERT(false);
        break;
    case JOB_REFUSAL_NOT_JOINED:
        error_set(&text.cause, "the agent has been joining or leaving the cluster for %d s", JOB_EVIDENCE_MS / 1000);
        error_set(&text.advice, "see `selkie status`, and " CHECK_JOBS);
        break;
    case JOB_REFUSAL_NO_OWNER:
        explain_no_owner(&admission->request.job, &text);
        if (own_find_credential(jobs_node(jobs), &credential)) {
            error_prefix(&text.cause, "among the members with the right job:%s, ", admission->request.job.name);
        }
        break;
    case JOB_REFUSAL_NO_QUORUM:
        if (admission->request.quorum != 0) {
            explain_no_quorum(jobs, admission, &text);
        } else {
            explain_no_majority(jobs, admission, &text);
        }
        break;
    case JOB_REFUSAL_OVERLAP:
        text.outcome = "does not start";
        explain_overlap(&admission->other, &text);
        break;
    case JOB_REFUSAL_NO_OWNER_DATA:
    case JOB_REFUSAL_CONTESTED:
    case JOB_REFUSAL_UNCONFIRMED:
    case JOB_REFUSAL_NOT_STORED:
    case JOB_REFUSAL_NOT_SYNCED:
    case JOB_REFUSAL_RUNNER_SILENT:
    case JOB_REFUSAL_RUNNER_LOST:
        explain_doubt(jobs, admission, &text);
        break;
    }
    return text;
}

struct error job_yield_explain(const struct jobs *jobs, const struct job_admission *admission) {
    const struct job_view *view = &admission->view;
    char address[SELKIE_INET_TEXT_SIZE];
    struct error text;
    if (view->owner == JOB_OWNER_OTHER) {
        error_set(&text, "is owned by %s %s", name_machine(jobs, &view->owner_identity).text,
                  selkie_inet_format(&view->owner_identity, address));
    } else if (admission->call.role == JOB_ROLE_WATCHER) {
        error_set(&text, "is left to %s, which has run it last", name_machine(jobs, &admission->call.runner).text);
    } else {
        error_set(&text, "has started on %s", name_machine(jobs, &view->history.last.address).text);
    }
    return text;
}

struct error job_start_explain_doubt(const struct job_admission *admission) {
    struct error text = {};
    if (admission->view.claim == JOB_CLAIM_REFUSED) {
        text = admission->store_error;
    } else if (admission->view.store == JOB_STORE_CATCHING_UP) {
        error_set(&text, "the agent's store is not synced yet");
    } else if (admission->call.is_forced) {
        error_set(&text, "the store has not confirmed its start within %d s", JOB_CONFIRMATION_MS / 1000);
    }
    return text;
}
