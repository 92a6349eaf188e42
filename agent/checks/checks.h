/* Runs the checks of services, and reports what they found (--check). A service passes if all its checks do. */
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
    /* Called when a service begins to pass or to fail, when it fails for another reason, and for all in checks_use.
     * `reason` may have text from programs and services; NULL: it passes. */
    void (*report)(void *context, const char *service, bool is_passing, const char *reason);
    struct environment (*environment)(void *context, const char *service); /* of a program that checks it */
    void *context;
    /* The rest is their own. */
    struct check *first; /* in the order of the settings */
    uint64_t every_ms;
    uint64_t failed; /* how many runs failed, for metrics */
};

/* Use these checks from now on. Those that were there before go on as they are. A service whose last check is gone
 * passes. */
void checks_use(struct checks *checks, const struct check_list *list, uint64_t every_ms);

/* Start no more, and end those that run. */
void checks_stop(struct checks *checks);

#endif
