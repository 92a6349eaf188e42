/* Judges each period of many histories, and prints the share of each verdict.
 *
 * SELKIE_SEED=N runs only that seed, with a trace. SELKIE_JOB_SEEDS=N sets the number of seeds. */
#ifndef JOBS_SWEEP_H
#define JOBS_SWEEP_H

#include <stdint.h>

/* Fails the test at the end if a period has broken the promise. */
void sweep_seeds(uint64_t first, uint64_t count);

#endif
