/* Scenarios and results from flags in one text, as in `--members 5 --crash 1@2s`. */
#ifndef TESTS_LAB_FLAGS_H
#define TESTS_LAB_FLAGS_H

#include "lab/options.h"

/* Read the options. False: the error says why not. Either way call sim_options_free. */
bool read_flags(struct sim_options *options, const char *flags, struct error *error);

/* Shifts the seeds. The test fails if the flags make no sense. The caller calls sim_options_free, and then free. */
struct sim_options *options_from(const char *flags);

/* The scenario of options_from. The caller frees it. */
struct scenario *scenario_from(const char *flags);

/* Run the scenario. The caller passes the result to free_result. */
struct result *result_of(const char *flags);
void free_result(struct result *result);

#endif
