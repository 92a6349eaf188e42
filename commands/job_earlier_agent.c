#include "commands/job_earlier_agent.h"

#include "base/minmax.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

static bool may_start(const struct job_options *job, const json_t *answer) {
    const uint64_t quorum = job->owners.quorum;
    return quorum != 0 ? json_count_of(answer, "answering") >= quorum : !json_flag_of(answer, "cut_off");
}

/* Returns the response, which says whether this machine should stand in, or NULL. */
static json_t *announce(const struct client_options *options, const json_t *run, const json_t *owner,
                        struct error *error) {
    int code;
    json_t *body = json_deep_copy(run);
    json_object_del(body, "id");
    json_object_del(body, "started_ms");
    json_object_del(body, "no_overlap");
    json_put(body, "owner", json_text(json_text_of(owner, "address")));
    return client_request(options, "POST", "/v1/jobs/announce", body, &code, error);
}

static struct job_decision start(const struct client_options *options, json_t *run, struct error *error) {
    struct job_decision decision = {};
    decision.stream = client_stream_open(options, "POST", "/v1/jobs/start", json_incref(run), &decision.code, error);
    if (decision.stream < 0) {
        return decision;
    }
    errno = 0;
    decision.line = client_stream_read(decision.stream);
    const bool is_started = json_has_event(decision.line, "started");
    if (is_started || (json_has_event(decision.line, "yielded") && *json_text_of(decision.line, "warning") == '\0')) {
        return decision;
    }
    const json_t *other = json_object_get(decision.line, "other");
    const bool has_stopped = decision.line == NULL && errno != EAGAIN;
    if (other != NULL) {
        error_set(error, "%s has been running it since %s", json_text_of(other, "member"),
                  json_text_of(other, "started"));
    } else {
        error_set(error, "the agent has not confirmed the start: %s", json_text_of(decision.line, "warning"));
    }
    close(decision.stream);
    json_decref(decision.line);
    return (struct job_decision){.stream = -1, .code = has_stopped ? EXIT_NO_AGENT : EXIT_FAILURE};
}

struct job_decision job_call_earlier_agent(const struct client_options *options, const struct job_options *job,
                                           json_t *run, struct error *error) {
    struct job_decision decision = {.stream = -1, .code = EXIT_FAILURE};
    json_auto_t *answer = owner_request_send(&job->owners, job->name, options, &decision.code, error);
    const json_t *owner = json_array_get(json_object_get(answer, "owners"), 0);
    if (answer == NULL) {
        return decision;
    }
    decision.code = EXIT_FAILURE;
    if (owner == NULL || json_flag_of(answer, "joining") || json_flag_of(answer, "provisional")) {
        error_set(error, "the agent knows no owner for it");
        return decision;
    }
    const bool has_filter = job->owners.service[0] != '\0' || job->owners.tag[0] != '\0';
    if (!json_flag_of(owner, "self") || (json_flag_of(answer, "defers") && !has_filter)) {
        json_auto_t *announced = announce(options, run, owner, error);
        if (announced == NULL) {
            decision.code = client_agent_responds(options) ? EXIT_FAILURE : EXIT_NO_AGENT;
            return decision;
        }
        json_t *last_id = json_object_get(announced, "stand_in_after");
        if (has_filter || !json_is_string(last_id)) {
            decision.line = json_pack("{ss}", "event", "yielded");
            return decision;
        }
        json_put(run, "stand_in_after", json_incref(last_id));
        uv_sleep((unsigned)min_u64(json_count_of(announced, "stand_in_wait_ms"), UINT_MAX));
        json_put(run, "started_ms", json_count(job_clock_ms()));
    }
    if (!may_start(job, answer)) {
        error_set(error, "too few machines answer this agent: see `selkie reachability`");
        return decision;
    }
    return start(options, run, error);
}
