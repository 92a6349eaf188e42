#include "agent/checks/checks.h"

#include "agent/checks/attempt.h"
#include "agent/checks/health.h"
#include "agent/programs/invocation.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    LATE_MS = 500,          /* a result this long after the timeout says nothing about the service */
    FIRST_WITHIN_MS = 1000, /* all new checks have started within this time */
    REASON_SIZE = 400
};

struct check {
    struct check *next;
    struct checks *checks; /* NULL: the check was removed, and is closing */
    char *text;            /* the value of --check */
    char *service;
    struct target target; /* points into the text */
    struct health health;
    uv_timer_t timer;        /* until the next run starts, or the current run times out */
    struct attempt *attempt; /* the current run; NULL: there is none */
    uint64_t began_ms;       /* when the last run started; 0: never */
    bool is_decided;         /* the result of the current run is known, although it has not exited yet */
    bool is_closed;          /* the timer */
    char reason[REASON_SIZE];
};

/* ---- Reports ---- */

/* Returns the first check of a service that has this state, or NULL. */
static const struct check *find_check(const struct checks *checks, const char *service, enum health_state state) {
    const struct check *check = checks->first;
    while (check != NULL && (check->health.state != state || !check_is_for(check->text, service))) {
        check = check->next;
    }
    return check;
}

/* A service keeps its state while some of its checks pass and the others have not run yet. */
static void report(const struct checks *checks, const char *service) {
    const struct check *failing = find_check(checks, service, HEALTH_FAILING);
    if (failing != NULL) {
        checks->report(checks->context, service, false, failing->reason);
    } else if (find_check(checks, service, HEALTH_UNKNOWN) == NULL) {
        checks->report(checks->context, service, true, NULL);
    }
}

static void log_change(const struct check *check) {
    const struct checks *checks = check->checks;
    const struct check *failing = find_check(checks, check->service, HEALTH_FAILING);
    if (check->health.state == HEALTH_FAILING) {
        log_write(checks->log, SELKIE_LOG_WARNING, "the service %s is failing: %s", check->service, check->reason);
    } else if (failing != NULL) {
        log_write(checks->log, SELKIE_LOG_WARNING, "the service %s is still failing: %s", check->service,
                  failing->reason);
    }
}

/* Returns the target of the check, without the arguments of a program or the query of a URL. The caller frees it. */
static char *public_name(const struct check *check) {
    const char *text = check_target(check->text);
    if (check->target.kind != TARGET_PROGRAM) {
        return memory_copy_part(text, strcspn(text, "?#")); /* target_read refuses a password */
    }
    struct invocation invocation = invocation_make(text, false);
    char *name = memory_copy(invocation.name);
    invocation_free(&invocation);
    return name;
}

/* "tcp:8080: connection refused". The log, clients over TCP and other members see it. */
static void explain(const struct check *check, const char *failure, char reason[REASON_SIZE]) {
    char *name = public_name(check);
    snprintf(reason, REASON_SIZE, "%.*s: %s", REASON_SIZE / 2, name, failure);
    free(name);
}

static void decide(struct check *check, enum health_result result, const char *failure) {
    struct checks *checks = check->checks;
    char reason[REASON_SIZE] = "";
    check->is_decided = true;
    checks->failed += result != RESULT_PASSED;
    bool has_changed = health_add(&check->health, result);
    if (failure != NULL) {
        explain(check, failure, reason);
    }
    bool is_other_reason = check->health.state == HEALTH_FAILING && strcmp(reason, check->reason) != 0;
    memcpy(check->reason, reason, sizeof reason);
    if (has_changed) {
        log_change(check);
    }
    if (has_changed || is_other_reason) {
        report(checks, check->service);
    }
}

/* ---- Runs ---- */

static void on_time(uv_timer_t *timer);

static void free_if_done(struct check *check) {
    if (check->is_closed && check->attempt == NULL) {
        free(check->text);
        free(check->service);
        free(check);
    }
}

/* Returns true if a failure came so late that the machine or this process must have been paused. */
static bool is_late(const struct check *check) {
    uint64_t taken_ms = uv_now(check->checks->loop) - check->began_ms;
    return taken_ms > health_timeout_ms(check->checks->every_ms) + LATE_MS;
}

static void wait_for_next(struct check *check) {
    uint64_t now_ms = uv_now(check->checks->loop);
    uint64_t next_ms = check->began_ms + health_pause_ms(&check->health, check->checks->every_ms);
    (void)uv_timer_start(&check->timer, on_time, next_ms > now_ms ? next_ms - now_ms : 0, 0);
}

static void on_ended(void *context, const char *failure) {
    struct check *check = context;
    check->attempt = NULL;
    if (check->checks == NULL) {
        free_if_done(check);
        return;
    }
    if (!check->is_decided) {
        decide(check, failure == NULL ? RESULT_PASSED : is_late(check) ? RESULT_LATE : RESULT_FAILED, failure);
    }
    wait_for_next(check);
}

static void begin(struct check *check) {
    const struct checks *checks = check->checks;
    check->began_ms = uv_now(checks->loop);
    check->is_decided = false;
    (void)uv_timer_start(&check->timer, on_time, health_timeout_ms(checks->every_ms), 0);
    if (check->target.kind == TARGET_PROGRAM) {
        struct environment environment = checks->environment(checks->context, check->service);
        check->attempt = attempt_run(checks->loop, check->target.program, environment, on_ended, check);
    } else {
        check->attempt = attempt_connect(checks->loop, &check->target, on_ended, check);
    }
}

/* A run that cannot be stopped counts as another failure each time that the next run is due. */
static void on_time(uv_timer_t *timer) {
    struct check *check = timer->data;
    const struct checks *checks = check->checks;
    char failure[60];
    if (check->attempt == NULL) {
        begin(check);
        return;
    }
    bool is_first = !check->is_decided;
    snprintf(failure, sizeof failure, "timed out after %g s", (double)health_timeout_ms(checks->every_ms) / 1000);
    decide(check, is_first && is_late(check) ? RESULT_LATE : RESULT_FAILED, failure);
    (void)uv_timer_start(timer, on_time, health_pause_ms(&check->health, checks->every_ms), 0);
    if (is_first) {
        attempt_stop(check->attempt);
    }
}

/* ---- Settings ---- */

static struct check *new_check(struct checks *checks, const char *text) {
    struct error ignored; /* the settings were checked */
    struct check *check = memory_zeroed(1, sizeof *check);
    check->checks = checks;
    check->text = memory_copy(text);
    check->service = memory_copy_part(text, strcspn(text, "="));
    (void)target_read(&check->target, check_target(check->text), &ignored);
    (void)uv_timer_init(checks->loop, &check->timer);
    check->timer.data = check;
    return check;
}

/* Remove the check with this text from a list. NULL: there is none. */
static struct check *remove_check(struct check **list, const char *text) {
    while (*list != NULL && strcmp((*list)->text, text) != 0) {
        list = &(*list)->next;
    }
    struct check *check = *list;
    if (check != NULL) {
        *list = check->next;
        check->next = NULL;
    }
    return check;
}

static void on_closed(uv_handle_t *timer) {
    struct check *check = timer->data;
    check->is_closed = true;
    free_if_done(check);
}

static void end(struct check *check) {
    check->checks = NULL;
    if (check->attempt != NULL && !check->is_decided) {
        attempt_stop(check->attempt);
    }
    uv_close((uv_handle_t *)&check->timer, on_closed);
}

static void warn_missing_programs(const struct check *check) {
    if (check->target.kind != TARGET_PROGRAM) {
        return;
    }
    struct invocation invocation = invocation_make(check->target.program, false);
    const char *failure = invocation_check(&invocation);
    if (failure != NULL) {
        log_write(check->checks->log, SELKIE_LOG_ERROR, "the check %s of the service %s will fail: %s", invocation.name,
                  check->service, failure);
    }
    invocation_free(&invocation);
}

/* Returns the delay between the starts of new checks, so that they do not all start at once. */
static uint64_t pause_between_new_ms(const struct checks *checks) {
    uint64_t count = 0, within_ms = checks->every_ms < FIRST_WITHIN_MS ? checks->every_ms : FIRST_WITHIN_MS;
    for (const struct check *check = checks->first; check != NULL; check = check->next) {
        count += check->began_ms == 0;
    }
    return count > 0 ? within_ms / count : 0;
}

/* Starts the new checks, and reschedules the others with the new interval. */
static void start_all(struct checks *checks) {
    uint64_t pause_ms = pause_between_new_ms(checks), next_ms = 0;
    for (struct check *check = checks->first; check != NULL; check = check->next) {
        if (check->began_ms == 0) {
            warn_missing_programs(check);
            (void)uv_timer_start(&check->timer, on_time, next_ms, 0);
            next_ms += pause_ms;
        } else if (check->attempt == NULL) {
            wait_for_next(check);
        }
    }
}

void checks_use(struct checks *checks, const struct check_list *list, uint64_t every_ms) {
    struct check *before = checks->first, **last = &checks->first;
    checks->first = NULL;
    checks->every_ms = every_ms;
    for (const char *text = list->texts; *text != '\0'; text += strlen(text) + 1) {
        struct check *check = remove_check(&before, text);
        *last = check != NULL ? check : new_check(checks, text);
        last = &(*last)->next;
    }
    start_all(checks);
    for (struct check *next; before != NULL; before = next) {
        next = before->next;
        report(checks, before->service);
        end(before);
    }
    for (const struct check *check = checks->first; check != NULL; check = check->next) {
        report(checks, check->service);
    }
}

void checks_stop(struct checks *checks) {
    for (struct check *check = checks->first, *next; check != NULL; check = next) {
        next = check->next;
        end(check);
    }
    checks->first = NULL;
}
