/* A site that calls its job for some periods under faults, all drawn from one seed, and the record of what it did. */
#ifndef JOBS_HISTORY_H
#define JOBS_HISTORY_H

#include "jobs/calls.h"
#include "jobs/site.h"

enum { HISTORY_PERIODS = 24, HISTORY_FAULTS = HISTORY_PERIODS * SITE_MACHINES };

enum fault_kind {
    FAULT_CRASH,    /* of a machine, which boots at the end */
    FAULT_SHUTDOWN, /* the same, but its agent leaves */
    FAULT_KILL,     /* of an agent, which starts again at the end */
    FAULT_RESTART,  /* the same, but it leaves. On a mixed site, it changes its version */
    FAULT_FREEZE,
    FAULT_CUT,
    FAULT_NO_LINE /* somebody removes the job from a machine's crontab */
};

struct fault {
    enum fault_kind kind;
    unsigned machines; /* a bit mask. Only a cut has more than one machine, which are one of its sides */
    uint64_t begin_ms, end_ms;
};

struct period {
    uint64_t begin_ms;
    uint64_t due_ms[SITE_MACHINES];
    struct call *calls[SITE_MACHINES]; /* NULL: the machine has not called */
};

struct history {
    uint64_t period_ms;
    uint64_t spread_ms;     /* each call has a random delay of up to this */
    unsigned without_line;  /* the machines that never call the job, as a bit mask */
    bool catches_up;        /* a machine that boots makes up for this period's call, as systemd's Persistent= does */
    bool is_mixed;          /* with version 0.15 */
    bool has_single_faults; /* the site has three periods to recover from each fault */

    unsigned owners[SITE_MACHINES], owner_count; /* the eligible machines, in the order in which they own the job */

    struct period periods[HISTORY_PERIODS];
    struct fault faults[HISTORY_FAULTS];
    unsigned fault_count;
};

/* Initialises the site, and runs it until all calls have ended. The calls are valid until site_free. */
void history_run(struct history *history, uint64_t seed, bool is_traced);

static inline bool fault_hits(const struct fault *fault, unsigned machine) {
    return (fault->machines >> machine & 1) != 0;
}

#endif
