#include "agent/maintenance.h"

#include "agent/agent_state.h"
#include "agent/base/own_member.h"
#include "agent/member.h"
#include "agent/registry/registry.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *maintenance_reason(const struct agent *agent) {
    struct selkie_node_member self = own_member(agent->member.node);
    return selkie_node_maintenance(&self);
}

bool maintenance_is_on(const struct agent *agent) {
    return maintenance_reason(agent) != NULL;
}

static bool set_in_node(struct agent *agent, const char *reason, struct error *error) {
    if (reason != NULL && strlen(reason) > SELKIE_NODE_REASON_MAX) {
        return error_set(error, "the reason has %zu bytes: at most %d are expected", strlen(reason),
                         SELKIE_NODE_REASON_MAX);
    }
    int failed;
    do {
        failed = selkie_node_set_maintenance(agent->member.node, reason);
    } while (failed == SELKIE_NODE_E_TOO_LARGE && services_make_room(agent));
    if (failed == SELKIE_NODE_E_INVALID) {
        return error_set(error, "the reason must be one line of UTF-8 text, without control characters");
    }
    if (failed == SELKIE_NODE_E_TOO_LARGE) {
        return error_set(error, "the name, tags and instances of this member leave too little of its 1,000 bytes: "
                                "give a shorter reason, or remove a tag or an instance");
    }
    return failed == 0 || error_set(error, "%s", own_member_strerror(failed));
}

void maintenance_log_state(const struct agent *agent) {
    const char *reason = maintenance_reason(agent);
    if (reason != NULL) {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "in maintenance until `selkie undrain --all`%s%s",
                  *reason != '\0' ? ": " : "", reason);
    } else {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "maintenance has ended");
    }
}

bool maintenance_set(struct agent *agent, const char *reason, struct error *error) {
    char previous[SELKIE_NODE_REASON_MAX + 1];
    struct error ignored;
    bool was_on = maintenance_is_on(agent);
    if (!was_on && reason == NULL) {
        return true;
    }
    snprintf(previous, sizeof previous, "%s", was_on ? maintenance_reason(agent) : "");
    if (reason == NULL) {
        services_recheck_all(agent); /* results from before the work on the machine say nothing */
    }
    if (!set_in_node(agent, reason, error)) {
        return false;
    }
    if (!member_publish_tags(agent, error)) {
        (void)set_in_node(agent, was_on ? previous : NULL, &ignored);
        return false;
    }
    maintenance_log_state(agent);
    elections_review(&agent->elections);
    return true;
}

/* ---- Waiting for the snapshot ---- */

enum { SNAPSHOT_POLL_MS = 5, SNAPSHOT_SLOW_MS = 3000 };

struct snapshot_wait {
    uv_timer_t timer;
    struct agent *agent;
    uint64_t deadline_ms;
    writer_done *done;
    void *context;
};

static void free_snapshot_wait(uv_handle_t *timer) {
    free(timer->data);
}

static void poll_snapshot(uv_timer_t *timer) {
    const struct snapshot_wait *wait = timer->data;
    const int status = selkie_uv_snapshot_status(&wait->agent->member);
    if (status > 0 && uv_now(timer->loop) < wait->deadline_ms) {
        return;
    }
    const char *why = status > 0 ? "the write has not finished" : wait->agent->context.snapshot_conflict;
    if (status < 0) {
        why = status == UV_EEXIST ? "the file is not a snapshot" : uv_strerror(status);
    }
    struct error problem;
    error_set(&problem, "the agent cannot write its snapshot: %s", why != NULL ? why : "");
    uv_close((uv_handle_t *)timer, free_snapshot_wait);
    wait->done(wait->context, why != NULL ? problem.text : NULL);
}

void maintenance_wait_until_stored(struct agent *agent, writer_done *done, void *context) {
    struct snapshot_wait *wait = memory_zeroed(1, sizeof *wait);
    *wait = (struct snapshot_wait){
        .agent = agent, .deadline_ms = uv_now(&agent->loop) + SNAPSHOT_SLOW_MS, .done = done, .context = context};
    (void)uv_timer_init(&agent->loop, &wait->timer);
    wait->timer.data = wait;
    (void)uv_timer_start(&wait->timer, poll_snapshot, 0, SNAPSHOT_POLL_MS);
}

struct drain_wait {
    struct agent *agent;
    writer_done *done;
    void *context;
};

static void on_registered_drains_stored(void *context, const char *problem) {
    struct drain_wait *wait = context;
    if (problem != NULL && wait->agent->options.snapshot[0] != '\0') {
        wait->done(wait->context, problem);
    } else {
        maintenance_wait_until_stored(wait->agent, wait->done, wait->context);
    }
    free(wait);
}

void maintenance_wait_for_drains(struct agent *agent, writer_done *done, void *context) {
    struct drain_wait *wait = memory_zeroed(1, sizeof *wait);
    *wait = (struct drain_wait){.agent = agent, .done = done, .context = context};
    registry_wait_until_stored(agent, on_registered_drains_stored, wait);
}
