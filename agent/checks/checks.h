/* Runs the health checks of one instance. The instance passes if all of its checks pass. */
#ifndef SELKIE_AGENT_CHECKS_CHECKS_H
#define SELKIE_AGENT_CHECKS_CHECKS_H

#include "agent/base/log.h"
#include "agent/checks/health.h"
#include "agent/programs/environment.h"
#include "agent/services/instance.h"
#include "base/list.h"

#include <uv.h>

struct target_instance;

/* What the checks of all instances share. Each callback gets the context of the instance's checks. */
struct check_host {
    uv_loop_t *loop;
    const struct log *log;
    void (*checked)(void *context); /* a check has a new result */
    struct target_instance (*locate)(void *context);
    struct environment (*environment)(void *context);           /* for a program */
    void (*label)(void *context, char label[INSTANCE_ID_SIZE]); /* names the instance in the log */
    uint64_t failed_runs;                                       /* for metrics */
};

struct checks {
    struct check_host *host;
    void *context;
    struct list list; /* in the order of the settings */
};

/* Replaces the set of checks. `targets` are valid for target_read, and end with NULL. Checks that already existed keep
 * their state, and new checks first run after `delay_ms`. `defaults` must have an interval. */
void checks_use(struct checks *checks, const char *const *targets, const struct check_options *defaults,
                uint64_t delay_ms);

/* Forgets all results, including those of runs in progress, and runs the checks again at once. */
void checks_restart(struct checks *checks);

/* Returns FAILING if a check fails, or else UNKNOWN if a check has no verdict yet. Without checks, an instance passes. */
enum health_state checks_state(const struct checks *checks);

/* Returns why the instance does not pass. The text may contain output of programs and services, and is valid until the
 * event loop continues. */
const char *checks_reason(const struct checks *checks);

/* Removes all checks, and aborts those that are running. No callback follows. */
void checks_stop(struct checks *checks);

#endif
