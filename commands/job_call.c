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

/* Without a line, the agent has stopped, or else *has_hung is set. */
static struct job_decision call_once(const struct client_options *options, const char *target, json_t *run,
                                     bool *has_hung, struct error *error) {
    struct job_decision decision = {};
    decision.stream = client_stream_open(options, "POST", target, json_incref(run), &decision.code, error);
    if (decision.stream < 0) {
        return decision;
    }
    do {
        json_decref(decision.line);
        errno = 0;
        decision.line = client_stream_read(decision.stream);
        *has_hung = decision.line == NULL && errno == EAGAIN;
    } while (json_has_event(decision.line, "waiting"));
    decision.code = EXIT_FAILURE;
    return decision;
}

static struct job_decision call_with_retries(const struct client_options *options, const char *target, json_t *run,
                                             struct error *error) {
    uint64_t deadline_us = 0;
    for (;;) {
        bool has_hung = false;
        const struct job_decision decision = call_once(options, target, run, &has_hung, error);
        const bool is_busy = json_has_event(decision.line, "busy");
        const bool is_restarting = deadline_us != 0 && decision.code == EXIT_NO_AGENT;
        if (!is_busy && !is_restarting && (decision.line != NULL || decision.stream < 0)) {
            return decision;
        }
        json_decref(decision.line);
        if (decision.stream >= 0) {
            close(decision.stream);
        }
        if (deadline_us == 0) {
            deadline_us = selkie_clock_us() + SELKIE_S(is_busy ? BUSY_S : RESTART_S);
        }
        if (has_hung || !client_pause_before(deadline_us, RETRY_MS)) {
            error_set(error, is_busy    ? "too many jobs are waiting on this machine: spread their times"
                             : has_hung ? "the agent does not respond: see its log"
                                        : "the agent has stopped during the call: see its log");
            return (struct job_decision){.stream = -1, .code = decision.code};
        }
        *error = (struct error){};
    }
}

struct job_decision job_call_agent(const struct client_options *options, const struct job_options *job, json_t *run,
                                   struct error *error) {
    bool lacks_route = false;
    struct client_options calling = *options;
    calling.was_not_found = &lacks_route;
    char *target = owner_request_target(&job->owners, "/v1/jobs/call", job->name);
    struct job_decision decision = call_with_retries(&calling, target, run, error);
    free(target);
    if (lacks_route) {
        *error = (struct error){};
        decision = job_call_earlier_agent(options, job, run, error);
    }
    return decision;
}
