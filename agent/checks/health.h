/* Derives the health of a service from the results of a check. This module reads no clock. */
#ifndef SELKIE_AGENT_CHECKS_HEALTH_H
#define SELKIE_AGENT_CHECKS_HEALTH_H

#include "agent/instances/check_status.h"

#include <stdbool.h>
#include <stdint.h>

/* The outcome of one run of a check. */
enum health_result {
    RESULT_PASSED,
    RESULT_FAILED,
    RESULT_LATE, /* it failed, but long after its timeout: the machine or this process was paused */
    RESULT_NONE, /* the run says nothing about the service, for example because the agent has no file descriptors */
    RESULT_WARNED,
    RESULT_MISSING /* it failed, because the program or the server does not exist */
};

/* Set `state`, usually to STATUS_STARTING, and zero the other fields. */
struct health {
    enum check_status state;
    unsigned failures, successes; /* consecutive. A warning is a success */
    bool was_late;
    bool is_urgent; /* the last result was not a pass */
};

/* Records a result. It takes `failures` consecutive failures to fail, and `successes` to get into rotation; 0 means the
 * default. Returns true if the state changed. */
bool health_add(struct health *health, enum health_result result, unsigned failures, unsigned successes);

/* Returns the time from the start of the last check to the start of the next. It is shorter after a failure, so that
 * both the failure and the recovery of a service are detected quickly. */
uint64_t health_pause_ms(const struct health *health, uint64_t every_ms);

/* Returns when the run after one at `began_ms` is due, at most `pause_ms` later. The ID chooses among so many
 * places in the interval, which are at least a millisecond apart, so that the runs of checks are spread out. */
uint64_t health_spread_ms(const struct health *health, const char *id, uint64_t began_ms, uint64_t pause_ms,
                          uint64_t places);

/* How often a check has begun to fail, each time within 2 minutes of the last. Start with all fields zero. */
struct health_falls {
    uint64_t latest_ms;
    unsigned count;
};

enum { HEALTH_FLAP_FALLS = 3 }; /* from this count on, the check flaps */

/* Records that the check has begun to fail. Returns the new count. */
unsigned health_add_fall(struct health_falls *falls, uint64_t now_ms);

/* Returns the default timeout of a check. */
uint64_t health_timeout_ms(uint64_t every_ms);

#endif
