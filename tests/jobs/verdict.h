/* The promise for each period: the job runs once, or it does not run and a call fails. Without a fault nearby, it runs
 * once and no call fails. Any other result must be one of the limits below.
 *
 * The verdict rests only on the test's own record of calls and faults, and never on what an agent believes. */
#ifndef JOBS_VERDICT_H
#define JOBS_VERDICT_H

#include "jobs/history.h"

/* The limits are defined at their predicates in verdict.c. */
enum verdict {
    VERDICT_RAN_ONCE,
    VERDICT_FAILED_LOUDLY,
    VERDICT_NOT_CALLED, /* no call has lived to have an outcome */

    VERDICT_DOUBLE_IN_PAIR,
    VERDICT_DOUBLE_AFTER_LOST_RECORD,
    VERDICT_DOUBLE_WITHOUT_EARLIER_CALL,
    VERDICT_DOUBLE_BY_LATE_CALL,
    VERDICT_DOUBLE_WITH_FILTER,
    VERDICT_DOUBLE_WITH_TWO_MAJORITIES,
    VERDICT_DOUBLE_AFTER_CATCH_UP,
    VERDICT_DOUBLE_WITH_OLD_VERSION,

    VERDICT_MISS_AFTER_ANSWER,
    VERDICT_MISS_AFTER_BOOT,
    VERDICT_MISS_WITHOUT_LINE,
    VERDICT_MISS_WITHOUT_STAND_IN,
    VERDICT_MISS_BY_OTHER_PERIOD,
    VERDICT_MISS_WITH_OLD_VERSION,

    VERDICT_BROKEN,
    VERDICT_COUNT
};

extern const char *const verdict_names[VERDICT_COUNT];

enum verdict verdict_of_period(const struct history *history, unsigned number);

#endif
