/* Steps for scripted tests on the site. SELKIE_TRACE=1 prints what happens. */
#ifndef JOBS_SCENARIO_H
#define JOBS_SCENARIO_H

#include "jobs/calls.h"
#include "jobs/site.h"

#define ONLY(machine) (1U << (machine))
#define ALL_MACHINES ((1U << site.count) - 1)
#define ALL_BUT(machine) (ALL_MACHINES & ~ONLY(machine))

enum { SCENARIO_PERIOD_MS = 60000 };

/* The calls of one period. */
struct round {
    struct call *calls[SITE_MACHINES];
};

struct round_result {
    unsigned runs, failures;
    unsigned runner; /* the machine of one of the runs */
};

/* Starts a site, and returns the owner of the job. */
unsigned scenario_start(unsigned count);

/* Calls the job on these machines, as a bit mask. Its command takes 100 ms. */
struct round scenario_call(unsigned machines);

/* Waits until each call has an outcome. */
struct round_result scenario_await(const struct round *round);

/* Calls, waits, and runs until the next period begins. */
struct round_result scenario_run_period(unsigned machines);

/* Starts a site on which all machines have called the job for two periods, and returns the owner. */
unsigned scenario_start_with_runs(unsigned count);

/* Returns the machine that owns the job while its owner is away. Ask before a fault. */
unsigned scenario_successor(void);

#endif
