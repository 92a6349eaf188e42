#include "agent/runtime/revocations.h"

#include "agent/base/handle.h"
#include "agent/base/path.h"
#include "agent/base/rights.h"
#include "agent/runtime/agent_state.h"
#include "cli/memory.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { POLL_MS = 20 };

/* The libuv host has no callback for a finished write, so this polls. */
struct revocation_wait {
    struct list_link link;
    struct agent *agent;
    uv_timer_t timer;
    uint64_t deadline_ms;
    writer_done *done;
    void *context;
};

/* A secret is often mounted read-only. The operator must learn that before the first revocation. */
static void warn_unless_writable(const char *path, const struct log *log) {
    char *copy = path_resolve(path);
    if (access(access(path, F_OK) == 0 ? path : dirname(copy), W_OK) != 0) {
        log_write(log, SELKIE_LOG_WARNING,
                  "cannot write %s: %s. A restart will lose the revocations until another member sends them: use "
                  "--revocations-file with a writable directory",
                  path, strerror(errno));
    }
    free(copy);
}

void revocations_choose_path(struct agent *agent, const struct agent_options *options) {
    struct revocations *revocations = &agent->revocations;
    const bool has_snapshot = agent->options.snapshot[0] != '\0' && agent->context.snapshot_conflict == NULL;
    const char *base = has_snapshot ? agent->options.snapshot : options->credential;
    if (agent->options.revocations_file[0] != '\0') {
        snprintf(revocations->path, sizeof revocations->path, "%s", agent->options.revocations_file);
    }
    if (revocations->path[0] == '\0' && base[0] != '\0') {
        snprintf(revocations->path, sizeof revocations->path, "%s" REVOCATIONS_SUFFIX, base);
    }
    if (options->credential[0] != '\0') {
        warn_unless_writable(revocations->path, &options->log);
    }
}

void revocations_apply_file(struct agent *agent) {
    const char *path = agent->revocations.path;
    if (path[0] != '\0') {
        (void)!selkie_uv_revocations_load(&agent->member, path); /* it logs its errors */
    }
}

void revocations_log_self(struct agent *agent) {
    const bool is_revoked = own_is_revoked(agent->member.node);
    if (is_revoked && !agent->revocations.has_logged_self) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR,
                  REVOKED_TEXT ". Until then, the agent leads nothing, runs no jobs and answers DNS with SERVFAIL");
    }
    agent->revocations.has_logged_self = is_revoked;
}

bool revocations_are_stored(const struct agent *agent) {
    return selkie_uv_revocations_poll(&agent->member) == 0;
}

static void finish_wait(struct revocation_wait *wait, int uv_error) {
    list_remove(&wait->agent->revocations.waits, &wait->link);
    uv_close((uv_handle_t *)&wait->timer, free_handle_data);
    struct error problem;
    if (uv_error != 0) {
        error_set(&problem, "cannot write %s: %s", wait->agent->revocations.path, uv_strerror(uv_error));
    }
    wait->done(wait->context, uv_error != 0 ? problem.text : NULL);
}

static void poll_file(uv_timer_t *timer) {
    struct revocation_wait *wait = timer->data;
    const int uv_error = selkie_uv_revocations_poll(&wait->agent->member);
    if (uv_error != UV_EBUSY || uv_now(timer->loop) >= wait->deadline_ms) {
        finish_wait(wait, uv_error);
    }
}

void revocations_wait_until_stored(struct agent *agent, writer_done *done, void *context) {
    struct revocation_wait *wait = memory_zeroed(1, sizeof *wait);
    *wait = (struct revocation_wait){
        .agent = agent, .deadline_ms = uv_now(&agent->loop) + WRITER_WAIT_MS, .done = done, .context = context};
    list_append(&agent->revocations.waits, &wait->link);
    (void)uv_timer_init(&agent->loop, &wait->timer);
    wait->timer.data = wait;
    (void)uv_timer_start(&wait->timer, poll_file, 0, POLL_MS);
}

bool revocations_notice(void *ctx, const struct selkie_revocation *revocation) {
    (void)revocation;
    revocations_log_self(((selkie_uv *)ctx)->data);
    return true;
}

void revocations_restore(struct agent *agent) {
    (void)selkie_uv_revocations_poll(&agent->member);
}

void revocations_stop(struct agent *agent) {
    LIST_EACH_SAFE (wait, &agent->revocations.waits, struct revocation_wait, link) {
        finish_wait(wait, UV_ECANCELED);
    }
}
