/* Runs the health checks of services (--check), and reports the results. A service passes if all of its checks pass. */
#ifndef SELKIE_AGENT_CHECKS_CHECKS_H
#define SELKIE_AGENT_CHECKS_CHECKS_H

#include "agent/base/log.h"
#include "agent/checks/check_list.h"
#include "agent/programs/environment.h"

#include <uv.h>

struct check;

struct checks {
    uv_loop_t *loop;
    const struct log *log;
    /* Called when a service starts passing or failing, when the reason for its failure changes, and for every service
     * in checks_use. `reason` may contain output of programs and services; NULL means passing. */
    void (*report)(void *context, const char *service, bool is_passing, const char *reason);
    struct environment (*environment)(void *context, const char *service); /* for a program that checks the service */
    void *context;
    /* The remaining fields are private. */
    struct check *first; /* in the order of the settings */
    uint64_t every_ms;
    uint64_t failed; /* failed runs, for metrics */
};

/* Replaces the set of checks. Checks that already existed keep their state. A service whose last check is removed
 * passes. */
void checks_use(struct checks *checks, const struct check_list *list, uint64_t every_ms);

/* Stops scheduling checks, and aborts those that are running. */
void checks_stop(struct checks *checks);

#endif
