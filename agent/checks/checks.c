#include "agent/checks/checks.h"

#include "agent/checks/attempt.h"
#include "agent/programs/invocation.h"
#include "agent/programs/program.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LATE_MS = 500, /* a result this long after the timeout says nothing about the service */
    REASON_SIZE = 400
};

/* What a check is doing, and so what its timer waits for. */
enum check_phase {
    CHECK_NEW,      /* the first run */
    CHECK_WAITING,  /* the next run */
    CHECK_RUNNING,  /* the timeout of the run */
    CHECK_ABORTING, /* the run timed out and has not ended yet: the time at which the next run would be due */
    CHECK_OUTDATED  /* the same for a run that began before checks_restart. The next run follows at once */
};

struct check {
    struct list_link link;
    struct checks *checks;  /* NULL: the check was removed, and is closing */
    char *text;             /* the target */
    struct target target;   /* points into the text. Its options include the defaults */
    struct target resolved; /* the target of the last run */
    enum check_phase phase;
    struct health health;
    uv_timer_t timer;
    struct attempt *attempt; /* the current run; NULL: there is none */
    uint64_t began_ms;       /* when the last run started */
    uint64_t starting_ms;    /* when the grace period started */
    bool is_hindered;        /* the agent could not carry out the last run */
    bool is_closed;          /* the timer */
    char reason[REASON_SIZE];
};

/* ---- Results ---- */

static bool has_check_in(const struct checks *checks, enum health_state state) {
    LIST_EACH (check, &checks->list, const struct check, link) {
        if (check->health.state == state) {
            return true;
        }
    }
    return false;
}

enum health_state checks_state(const struct checks *checks) {
    if (has_check_in(checks, HEALTH_FAILING)) {
        return HEALTH_FAILING;
    }
    return has_check_in(checks, HEALTH_UNKNOWN) ? HEALTH_UNKNOWN : HEALTH_PASSING;
}

const char *checks_reason(const struct checks *checks) {
    enum health_state state = checks_state(checks);
    LIST_EACH (check, &checks->list, const struct check, link) {
        if (check->health.state == state && state != HEALTH_PASSING && check->reason[0] != '\0') {
            return check->reason;
        }
    }
    return "not checked yet";
}

static void log_change(const struct check *check) {
    const struct checks *checks = check->checks;
    bool is_cause = check->health.state == HEALTH_FAILING;
    char label[INSTANCE_ID_SIZE];
    if (checks_state(checks) == HEALTH_FAILING) {
        checks->host->label(checks->context, label);
        log_write(checks->host->log, SELKIE_LOG_WARNING, "the service %s is %sfailing: %s", label,
                  is_cause ? "" : "still ", is_cause ? check->reason : checks_reason(checks));
    }
}

static void log_hindrance(const struct check *check, const char *failure) {
    const struct checks *checks = check->checks;
    char label[INSTANCE_ID_SIZE];
    checks->host->label(checks->context, label);
    log_write(checks->host->log, SELKIE_LOG_ERROR, "cannot check the service %s, which keeps its state for now: %s",
              label, failure);
}

/* "tcp:10.0.0.5:8080: connection refused". The log, clients over TCP and other members see it. */
static void set_reason(struct check *check, const char *failure) {
    char *name = target_public_name(&check->resolved);
    snprintf(check->reason, sizeof check->reason, "%.*s: %s", REASON_SIZE / 2, name, failure);
    free(name);
}

static bool is_in_grace_period(const struct check *check) {
    return check->health.state == HEALTH_UNKNOWN &&
           uv_now(check->checks->host->loop) - check->starting_ms < check->target.options.grace_ms;
}

static void record_result(struct check *check, enum health_result result, const char *failure) {
    struct checks *checks = check->checks;
    if (result == RESULT_NONE && !check->is_hindered) {
        log_hindrance(check, failure);
    }
    check->is_hindered = result == RESULT_NONE;
    if (result == RESULT_FAILED || result == RESULT_LATE) {
        checks->host->failed_runs++;
        set_reason(check, failure);
        result = is_in_grace_period(check) ? RESULT_NONE : result;
    }
    if (health_add(&check->health, result, check->target.options.failures)) {
        log_change(check);
    }
    checks->host->checked(checks->context);
}

/* ---- Runs ---- */

static void on_timer(uv_timer_t *timer);

static void enter_phase(struct check *check, enum check_phase phase, uint64_t timer_ms) {
    SELKIE_ASSERT((check->attempt == NULL) == (phase == CHECK_NEW || phase == CHECK_WAITING));
    check->phase = phase;
    (void)uv_timer_start(&check->timer, on_timer, timer_ms, 0);
}

static void free_if_done(struct check *check) {
    if (check->is_closed && check->attempt == NULL) {
        free(check->text);
        free(check);
    }
}

static uint64_t timeout_ms(const struct check *check) {
    const struct check_options *options = &check->target.options;
    return options->timeout_ms != 0 ? options->timeout_ms : health_timeout_ms(options->every_ms);
}

static uint64_t pause_ms(const struct check *check) {
    return health_pause_ms(&check->health, check->target.options.every_ms);
}

/* A failure can come so late that the machine or this process must have been paused. */
static enum health_result classify_failure(const struct check *check) {
    uint64_t taken_ms = uv_now(check->checks->host->loop) - check->began_ms;
    return taken_ms > timeout_ms(check) + LATE_MS ? RESULT_LATE : RESULT_FAILED;
}

static void schedule_next_run(struct check *check) {
    uint64_t now_ms = uv_now(check->checks->host->loop), next_ms = check->began_ms + pause_ms(check);
    enter_phase(check, CHECK_WAITING, next_ms > now_ms ? next_ms - now_ms : 0);
}

static void on_run_ended(void *context, enum health_result result, const char *failure) {
    struct check *check = context;
    check->attempt = NULL;
    if (check->checks == NULL) {
        free_if_done(check);
        return;
    }
    if (check->phase == CHECK_OUTDATED) {
        enter_phase(check, CHECK_NEW, 0);
        return;
    }
    if (check->phase == CHECK_RUNNING) {
        record_result(check, result == RESULT_FAILED ? classify_failure(check) : result, failure);
    }
    schedule_next_run(check);
}

static void start_run(struct check *check) {
    const struct checks *checks = check->checks;
    const struct check_host *host = checks->host;
    const char *mistake = target_mistake(&check->target);
    check->began_ms = uv_now(host->loop);
    check->resolved = check->target;
    if (check->target.kind != TARGET_PROGRAM) {
        const struct target_instance instance = host->locate(checks->context);
        target_resolve(&check->resolved, &instance);
        mistake = check->resolved.port == 0 ? "the service has no port: add the tag `port`" : NULL;
    }
    if (mistake != NULL) {
        record_result(check, RESULT_FAILED, mistake);
        schedule_next_run(check);
        return;
    }
    check->attempt =
        check->target.kind == TARGET_PROGRAM
            ? attempt_run(host->loop, check->target.program, host->environment(checks->context), on_run_ended, check)
            : attempt_connect(host->loop, &check->resolved, on_run_ended, check);
    enter_phase(check, CHECK_RUNNING, timeout_ms(check));
}

static void record_timeout(struct check *check, enum health_result result) {
    char failure[60];
    snprintf(failure, sizeof failure, "timed out after %g s", (double)timeout_ms(check) / 1000);
    record_result(check, result, failure);
    enter_phase(check, CHECK_ABORTING, pause_ms(check));
}

static void on_timer(uv_timer_t *timer) {
    struct check *check = timer->data;
    switch (check->phase) {
    case CHECK_NEW:
    case CHECK_WAITING:
        start_run(check);
        break;
    case CHECK_RUNNING:
        if (!attempt_conclude(check->attempt)) {
            record_timeout(check, classify_failure(check));
            attempt_stop(check->attempt);
        }
        break;
    case CHECK_ABORTING: /* a run that cannot be stopped counts as another failure each time that a run is due */
    case CHECK_OUTDATED:
        record_timeout(check, RESULT_FAILED);
        break;
    }
}

static void abort_run(const struct check *check) {
    if (check->phase == CHECK_RUNNING) {
        attempt_stop(check->attempt);
    }
}

void checks_restart(struct checks *checks) {
    LIST_EACH (check, &checks->list, struct check, link) {
        check->health = (struct health){.state = HEALTH_UNKNOWN};
        check->reason[0] = '\0';
        check->starting_ms = uv_now(checks->host->loop);
        abort_run(check);
        if (check->attempt != NULL) {
            enter_phase(check, CHECK_OUTDATED, PROGRAM_GRACE_MS + timeout_ms(check));
        } else {
            enter_phase(check, CHECK_NEW, 0);
        }
    }
}

/* ---- The set of checks ---- */

static void warn_of_program(const struct check *check) {
    const struct checks *checks = check->checks;
    struct invocation invocation = invocation_make(check->target.program, false);
    const char *mistake = target_mistake(&check->target);
    const char *failure = mistake != NULL ? mistake : invocation_check(&invocation);
    char label[INSTANCE_ID_SIZE];
    if (failure != NULL) {
        checks->host->label(checks->context, label);
        log_write(checks->host->log, SELKIE_LOG_ERROR, "the check %s of the service %s will fail: %s", invocation.name,
                  label, failure);
    }
    invocation_free(&invocation);
}

static void read_target(struct check *check, const struct check_options *defaults) {
    struct error ignored; /* the text was validated */
    (void)target_read(&check->target, check->text, &ignored);
    check_options_inherit(&check->target.options, defaults);
}

static struct check *new_check(struct checks *checks, const char *text, const struct check_options *defaults,
                               uint64_t delay_ms) {
    struct check *check = memory_zeroed(1, sizeof *check);
    check->checks = checks;
    check->text = memory_copy(text);
    check->starting_ms = uv_now(checks->host->loop);
    read_target(check, defaults);
    (void)uv_timer_init(checks->host->loop, &check->timer);
    check->timer.data = check;
    enter_phase(check, CHECK_NEW, delay_ms);
    if (check->target.kind == TARGET_PROGRAM) {
        warn_of_program(check);
    }
    return check;
}

/* The interval may have changed. */
static void update_check(struct check *check, const struct check_options *defaults) {
    read_target(check, defaults);
    if (check->phase == CHECK_WAITING) {
        schedule_next_run(check);
    }
}

static struct check *find_check(const struct list *list, const char *text) {
    LIST_EACH (check, list, struct check, link) {
        if (strcmp(check->text, text) == 0) {
            return check;
        }
    }
    return NULL;
}

static void on_closed(uv_handle_t *timer) {
    struct check *check = timer->data;
    check->is_closed = true;
    free_if_done(check);
}

static void close_checks(struct list *list) {
    for (struct check *check; (check = LIST_POP(list, struct check, link)) != NULL;) {
        check->checks = NULL;
        abort_run(check);
        uv_close((uv_handle_t *)&check->timer, on_closed);
    }
}

void checks_use(struct checks *checks, const char *const *targets, const struct check_options *defaults,
                uint64_t delay_ms) {
    struct list before = checks->list;
    SELKIE_ASSERT(defaults->every_ms > 0);
    checks->list = (struct list){0};
    for (; *targets != NULL; targets++) {
        struct check *check = find_check(&before, *targets);
        if (check != NULL) {
            list_remove(&before, &check->link);
            update_check(check, defaults);
        } else {
            check = new_check(checks, *targets, defaults, delay_ms);
        }
        list_append(&checks->list, &check->link);
    }
    close_checks(&before);
}

void checks_stop(struct checks *checks) {
    close_checks(&checks->list);
}
