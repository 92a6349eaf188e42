/* The settings of `selkie sim`, and how its arguments are read. */
#include "lab/options.h"

#include "cli/arguments.h"
#include "cli/config_file.h"
#include "cli/memory.h"
#include "lab/scenario/scenario_settings.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- Many runs ---- */

static bool read_seed(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct sim_options *options = values;
    (void)setting;
    sweep_clear_seeds(&options->sweep);
    return parse_count(value, 0, SEED_MAX, &options->scenario.seed, error);
}

static bool read_seeds(void *values, const struct setting *setting, const char *value, struct error *error) {
    (void)setting;
    return sweep_set_seeds(&((struct sim_options *)values)->sweep, value, error);
}

static bool read_sweep(void *values, const struct setting *setting, const char *value, struct error *error) {
    (void)setting;
    return sweep_add_axis(&((struct sim_options *)values)->sweep, value, error);
}

static const struct setting run_settings[] = {
    {"seed", "N", "all random choices follow from it (1)", SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_seed, 0)},
    {"seeds", "LIST", "run with each of these seeds: 1..100, or 1,2,7",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_seeds, 0)},
    {"sweep", "NAME=VALUE,VALUE...",
     "run with each of these values; several sweeps: with each combination. NAME is a setting, a flag about the "
     "cluster or the network, a part of an event (crash.who, pause.for, ...) or a group: group.sick",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_sweep, 0)},
    SETTING_END};

/* ---- Output ---- */

static bool read_html(void *values, const struct setting *setting, const char *value, struct error *error) {
    (void)setting;
    return picture_files_add_page(&((struct sim_options *)values)->pictures, value, error);
}

static bool read_svg(void *values, const struct setting *setting, const char *value, struct error *error) {
    (void)setting;
    return picture_files_add_chart(&((struct sim_options *)values)->pictures, value, error);
}

#define SWITCH(field) SETTING_FIELD(struct sim_options, field, SETTING_SWITCH, 0, 1)

static const struct setting output_settings[] = {
    {"json", NULL, "write the result to standard output as one JSON object, instead of the report", SWITCH(json)},
    {"html", "FILE", "also write a page with charts, which needs no other file",
     SETTING_READ(SETTING_TEXT_FUNCTION, read_html, 0)},
    {"svg", "NAME=FILE", "also write one of the charts. Its name is in the page, behind the # of its link",
     SETTING_READ(SETTING_TEXT_FUNCTION, read_svg, 0)},
    {"jobs", "N", "how many runs at once, with --seeds or --sweep (as many as there are cores)",
     SETTING_FIELD(struct sim_options, jobs, SETTING_COUNT, 1, 4096)},
    {"progress", NULL, "show progress on standard error, even if that is not a terminal", SWITCH(shows_progress)},
    {"quiet", NULL, "show no progress", SWITCH(is_quiet)},
    {"print-scenario", NULL, "run nothing, and write a scenario file with all that was given", SWITCH(prints_scenario)},
    {"help", NULL, "print this help", SWITCH(help)},
    SETTING_END};

/* ---- All settings ---- */

#define SCENARIO offsetof(struct sim_options, scenario)

static const struct setting_group groups[] = {
    {"The cluster", cluster_settings, SCENARIO, false, NULL},
    {"The network", network_settings, SCENARIO, false, NULL},
    {"Events; all of these can be given several times", event_settings, SCENARIO, false, NULL},
    {"Seeds, and many runs on all cores", run_settings, 0, false, NULL},
    {"Output", output_settings, 0, true, NULL},
    {"Settings of the configuration", engine_settings, 0, false, "set"},
};

const struct setting_groups sim_settings = {"sim", groups, sizeof groups / sizeof *groups, NULL};

/* ---- Arguments ---- */

/* A word that is not a file may be a flag without its dashes, or the rest of a value with a space. */
static bool read_file(struct sim_options *options, const struct argument_word *word, struct error *error) {
    const char *path = word->text;
    bool exists = strcmp(path, "-") == 0 || access(path, F_OK) == 0;
    char *name = memory_copy_part(path, strcspn(path, "=:"));
    bool is_setting = setting_groups_find(&sim_settings, name).setting != NULL;
    free(name);
    if (!exists && is_setting) {
        return error_set(error, "there is no file \"%s\": did you mean --%s?", path, path);
    }
    if (!exists && word->value_before != NULL && strpbrk(path, "./") == NULL) {
        return error_set(error, "there is no file \"%s\": a value with spaces needs quotes, as in \"%s %s\"", path,
                         word->value_before, path);
    }
    return config_file_read(path, &sim_settings, options, error);
}

static bool read_arguments(struct sim_options *options, int argc, char **argv, struct error *error) {
    struct arguments arguments;
    bool good = arguments_parse(&arguments, &sim_settings, argc, argv, error);
    for (size_t i = 0; i < arguments.word_count && good; i++) {
        good = read_file(options, &arguments.words[i], error);
    }
    good = good && arguments_read_flags(&arguments, options, error);
    arguments_free(&arguments);
    return good;
}

static bool check_points(const struct sim_options *options, struct error *error) {
    struct scenario *scenario = memory_zeroed(1, sizeof *scenario);
    uint32_t points = sweep_point_count(&options->sweep);
    bool good = points > 0 || error_set(error, "these are more than %u combinations", POINTS_MAX);
    for (uint32_t point = 0; point < points && good; point++) {
        good = sweep_make_scenario(&options->sweep, &options->scenario, point, scenario, error);
    }
    free(scenario);
    return good;
}

bool sim_options_read(struct sim_options *options, int argc, char **argv, struct error *error) {
    memset(options, 0, sizeof *options);
    scenario_init(&options->scenario);
    return read_arguments(options, argc, argv, error) &&
           (options->help ||
            (check_points(options, error) &&
             picture_files_check_names(&options->pictures, sweep_has_many_runs(&options->sweep), error)));
}

void sim_options_free(struct sim_options *options) {
    sweep_free(&options->sweep);
}
