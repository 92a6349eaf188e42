#include "agent/runtime/revocations.h"

#include "agent/base/path.h"
#include "agent/base/rights.h"
#include "agent/runtime/agent_state.h"
#include "cli/memory.h"
#include "cli/text_file.h"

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
        revocations->is_written_by_agent = agent->member.node != NULL;
    }
    if (options->credential[0] != '\0') {
        warn_unless_writable(revocations->path, &options->log);
    }
}

/* Returns what the file has, or will have when the disk has caught up. NULL: there is no file. */
static char *read_lines(const struct revocations *revocations) {
    const char *unwritten = revocations->writer != NULL ? writer_unwritten_text(revocations->writer) : NULL;
    struct error ignored;
    return unwritten != NULL ? memory_copy(unwritten) : text_file_read(revocations->path, &ignored);
}

/* The node sends each line that it is given to all members, so the known ones are left out. Line by line, because a
 * damaged line fails the whole call. */
void revocations_apply_file(struct agent *agent) {
    struct selkie_revocation revocation;
    char *text = read_lines(&agent->revocations), *rest;
    if (text == NULL) {
        return;
    }
    json_t *held = json_object();
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(agent->member.node, &cursor, &revocation);) {
        revocation.line[strcspn(revocation.line, "\n")] = '\0';
        json_put(held, revocation.line, json_true());
    }
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        const int failed = json_flag_of(held, line) ? 0 : selkie_node_revoke(agent->member.node, line);
        (void)failed; /* the line is damaged, or its authority is not trusted */
    }
    json_decref(held);
    free(text);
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
    const struct writer *writer = agent->revocations.writer;
    return (writer == NULL || writer_is_current(writer)) && selkie_uv_revocations_poll(&agent->member) == 0;
}

static void free_wait(uv_handle_t *timer) {
    free(timer->data);
}

static void finish_wait(struct revocation_wait *wait, int uv_error) {
    list_remove(&wait->agent->revocations.waits, &wait->link);
    uv_close((uv_handle_t *)&wait->timer, free_wait);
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
    if (agent->revocations.writer != NULL) {
        writer_wait(agent->revocations.writer, done, context);
        return;
    }
    struct revocation_wait *wait = memory_zeroed(1, sizeof *wait);
    *wait = (struct revocation_wait){
        .agent = agent, .deadline_ms = uv_now(&agent->loop) + WRITER_WAIT_MS, .done = done, .context = context};
    list_append(&agent->revocations.waits, &wait->link);
    (void)uv_timer_init(&agent->loop, &wait->timer);
    wait->timer.data = wait;
    (void)uv_timer_start(&wait->timer, poll_file, 0, POLL_MS);
}

static void write_all(struct agent *agent) {
    struct revocations *revocations = &agent->revocations;
    struct selkie_revocation held;
    char *text = NULL;
    size_t size = 0, count = 0, capacity = 0;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(agent->member.node, &cursor, &held);) {
        text = memory_for_one_more(text, count++, &capacity, sizeof held.line);
        size = (size_t)(stpcpy(text + size, held.line) - text);
    }
    if (revocations->writer == NULL) {
        revocations->writer = writer_new(&agent->loop, revocations->path, &agent->options.log);
    }
    writer_set(revocations->writer, text != NULL ? text : memory_copy(""));
    revocations->has_new_lines = false;
}

/* The node repeats the lines until they are on disk. */
bool revocations_store(void *ctx, const struct selkie_revocation *revocation) {
    struct agent *agent = ((selkie_uv *)ctx)->data;
    struct revocations *revocations = &agent->revocations;
    revocations_log_self(agent);
    revocations->has_new_lines |= !revocation->is_repeat;
    if (!revocations->is_written_by_agent || revocation->has_more) {
        return true;
    }
    if (revocations->has_new_lines || revocations->writer == NULL) {
        write_all(agent);
    }
    return writer_is_current(revocations->writer);
}

void revocations_restore(struct agent *agent) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation first;
    (void)selkie_uv_revocations_poll(&agent->member); /* restores the file of the libuv host */
    if (agent->revocations.is_written_by_agent && selkie_node_next_revocation(agent->member.node, &cursor, &first)) {
        write_all(agent);
    }
}

void revocations_stop(struct agent *agent) {
    revocations_restore(agent);
    LIST_EACH_SAFE (wait, &agent->revocations.waits, struct revocation_wait, link) {
        finish_wait(wait, UV_ECANCELED);
    }
    if (agent->revocations.writer != NULL) {
        writer_close(agent->revocations.writer);
        agent->revocations.writer = NULL;
    }
}
