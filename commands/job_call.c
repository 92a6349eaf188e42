#include "commands/job_call.h"

#include "commands/job_earlier_agent.h"
#include "selkie/schedule.h"
#include "selkie/selkie.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    RETRY_MS = 200,
    RESTART_S = 15, /* how long a call waits for an agent that has stopped during the call */
    BUSY_S = 60     /* and for an agent that has too many calls, each of which can last JOB_EVIDENCE_MS */
};

enum attempt { ATTEMPT_FINAL, ATTEMPT_BUSY, ATTEMPT_INTERRUPTED, ATTEMPT_HUNG };

/* An upgrade restarts that agent soon after the installation. */
static enum attempt call_earlier_agent(const struct client_options *options, const struct job_options *job,
                                       const json_t *run, struct job_decision *decision, struct error *error) {
    json_auto_t *copy = json_deep_copy(run);
    *error = (struct error){};
    *decision = job_call_earlier_agent(options, job, copy, error);
    return decision->line == NULL && decision->code == EXIT_NO_AGENT ? ATTEMPT_INTERRUPTED : ATTEMPT_FINAL;
}

static enum attempt call_once(const struct client_options *options, const struct job_options *job, json_t *run,
                              struct job_decision *decision, struct error *error) {
    bool lacks_route = false;
    struct client_options calling = *options;
    calling.was_not_found = &lacks_route;
    char *target = owner_request_target(&job->owners, "/v1/jobs/call", job->name);
    *decision = (struct job_decision){};
    decision->stream = client_stream_open(&calling, "POST", target, json_incref(run), &decision->code, error);
    free(target);
    if (decision->stream < 0) {
        return lacks_route ? call_earlier_agent(options, job, run, decision, error) : ATTEMPT_FINAL;
    }
    decision->code = EXIT_FAILURE;
    do {
        json_decref(decision->line);
        errno = 0;
        decision->line = client_stream_read(decision->stream);
        if (decision->line == NULL) {
            return errno == EAGAIN ? ATTEMPT_HUNG : ATTEMPT_INTERRUPTED;
        }
    } while (json_has_event(decision->line, "waiting"));
    return json_has_event(decision->line, "busy") ? ATTEMPT_BUSY : ATTEMPT_FINAL;
}

struct job_decision job_call_agent(const struct client_options *options, const struct job_options *job, json_t *run,
                                   struct error *error) {
    static const char *const problems[] = {[ATTEMPT_BUSY] =
                                               "too many jobs are waiting on this machine: spread their times",
                                           [ATTEMPT_INTERRUPTED] = "the agent has stopped during the call: see its log",
                                           [ATTEMPT_HUNG] = "the agent does not respond: see its log"};
    for (uint64_t deadline_us = 0;; *error = (struct error){}) {
        struct job_decision decision;
        enum attempt attempt = call_once(options, job, run, &decision, error);
        if (deadline_us != 0 && decision.line == NULL && decision.code == EXIT_NO_AGENT) {
            attempt = ATTEMPT_INTERRUPTED; /* it has not returned yet */
        }
        if (attempt == ATTEMPT_FINAL) {
            return decision;
        }
        json_decref(decision.line);
        if (decision.stream >= 0) {
            close(decision.stream);
        }
        if (deadline_us == 0) {
            deadline_us = selkie_clock_us() + SELKIE_S(attempt == ATTEMPT_BUSY ? BUSY_S : RESTART_S);
        }
        if (attempt == ATTEMPT_HUNG || !client_pause_before(deadline_us, RETRY_MS)) {
            error_set(error, "%s", problems[attempt]);
            return (struct job_decision){.stream = -1, .code = decision.code};
        }
    }
}
