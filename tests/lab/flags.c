/* Splits the text at spaces, and reads it as the program does. */
#include "lab/flags.h"

#include "cli/memory.h"
#include "lab/run/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

enum { WORDS_MAX = 100 };

bool read_flags(struct sim_options *options, const char *flags, struct error *error) {
    char *copy = memory_copy(flags), *words[WORDS_MAX] = {(char[]){"sim"}};
    int count = 1;
    for (char *word = strtok(copy, " "); word != NULL && count < WORDS_MAX - 1; word = strtok(NULL, " ")) {
        words[count++] = word;
    }
    bool good = sim_options_read(options, count, words, error);
    free(copy);
    return good;
}

struct sim_options *options_from(const char *flags) {
    struct sim_options *options = memory_zeroed(1, sizeof *options);
    struct error error = {0};
    if (!read_flags(options, flags, &error)) {
        fail_msg("%s: %s", flags, error.text);
    }
    options->scenario.seed = shifted_seed(options->scenario.seed);
    for (uint32_t i = 0; i < options->sweep.seed_count; i++) {
        options->sweep.seeds[i] = shifted_seed(options->sweep.seeds[i]);
    }
    return options;
}

struct scenario *scenario_from(const char *flags) {
    struct sim_options *options = options_from(flags);
    struct scenario *scenario = memory_zeroed(1, sizeof *scenario);
    *scenario = options->scenario;
    sim_options_free(options);
    free(options);
    return scenario;
}

struct result *result_of(const char *flags) {
    struct scenario *scenario = scenario_from(flags);
    struct result *result = memory_zeroed(1, sizeof *result);
    run_scenario(scenario, result, NULL, NULL);
    free(scenario);
    return result;
}

void free_result(struct result *result) {
    result_free(result);
    free(result);
}
