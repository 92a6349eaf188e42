/* `selkie jobs`: when and where each job last ran. */
#include "cli/table.h"
#include "commands/commands.h"
#include "commands/job_run.h"
#include "commands/member_list.h"

#include <stdlib.h>
#include <string.h>

#define STAND_IN_MARK " (stand-in)"

enum { RESULT_TEXT_SIZE = 40, MEMBER_TEXT_SIZE = JOB_MEMBER_SIZE + sizeof STAND_IN_MARK };

struct jobs_options {
    struct client_options common;
    bool stale;
};

static const struct setting jobs_settings[] = {{"stale", NULL, "forget: do not wait until the agent is synced",
                                                SETTING_FIELD(struct jobs_options, stale, SETTING_SWITCH, 0, 1)},
                                               SETTING_END};

/* ---- The table ---- */

static const char *format_result(const json_t *job, char text[RESULT_TEXT_SIZE]) {
    const json_t *run = json_object_get(job, "last"), *status = json_object_get(run, "exit_status"),
                 *signal = json_object_get(run, "signal");
    if (json_is_integer(signal)) {
        snprintf(text, RESULT_TEXT_SIZE, "signal %" JSON_INTEGER_FORMAT, json_integer_value(signal));
    } else if (json_is_integer(status)) {
        snprintf(text, RESULT_TEXT_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(status));
    } else {
        return "-";
    }
    return text;
}

static const char *format_seconds(const json_t *seconds, char text[HUMAN_TEXT_SIZE]) {
    enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S };
    if (!json_is_number(seconds)) {
        return "-";
    }
    const double value = json_number_value(seconds);
    if (value < 2 * HOUR_S) {
        return human_duration(text, value * 1e6);
    }
    if (value < 2 * DAY_S) {
        snprintf(text, HUMAN_TEXT_SIZE, "%.3g h", value / (double)HOUR_S);
    } else {
        snprintf(text, HUMAN_TEXT_SIZE, "%.3g d", value / (double)DAY_S);
    }
    return text;
}

/* As one writes it after --expect-every. */
static const char *format_interval(const json_t *job, char text[HUMAN_TEXT_SIZE]) {
    static const struct {
        int seconds;
        char name;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    int seconds = (int)json_integer_value(json_object_get(job, "interval_s"));
    size_t i = 0;
    while (seconds % units[i].seconds != 0) {
        i++;
    }
    snprintf(text, HUMAN_TEXT_SIZE, "%d%c", seconds / units[i].seconds, units[i].name);
    return seconds != 0 ? text : "-";
}

/* Without the age, which time_since counts in minutes. */
static const char *format_start(const json_t *run, char text[SINCE_TEXT_SIZE]) {
    char with_age[SINCE_TEXT_SIZE];
    snprintf(text, SINCE_TEXT_SIZE, "%s", time_since(json_text_of(run, "started"), with_age));
    char *comma = strchr(text, ',');
    if (comma != NULL) {
        *comma = '\0';
    }
    return text;
}

static const char *format_member(const json_t *run, char text[MEMBER_TEXT_SIZE]) {
    const char *name = json_text_of(run, "member"), *address = json_text_of(run, "address");
    snprintf(text, MEMBER_TEXT_SIZE, "%s%s", *name != '\0' ? name : address,
             json_flag_of(run, "stand_in") ? STAND_IN_MARK : "");
    return *text != '\0' ? text : "-";
}

/* "failed, overdue". That the last run succeeded would be misleading beside "overdue" or "missed". */
static const char *format_state(const json_t *job, char text[RESULT_TEXT_SIZE]) {
    const char *state = json_text_of(job, "state");
    const bool is_overdue = json_flag_of(job, "overdue");
    if (!is_overdue && !json_flag_of(job, "missed")) {
        return state;
    }
    const char *problem = is_overdue ? "overdue" : "missed";
    snprintf(text, RESULT_TEXT_SIZE, "%s, %s", state, problem);
    return strcmp(state, "succeeded") == 0 ? problem : text;
}

static void add_row(struct table *table, const json_t *job, const json_t *run) {
    char result[RESULT_TEXT_SIZE], since[SINCE_TEXT_SIZE], duration[HUMAN_TEXT_SIZE], member[MEMBER_TEXT_SIZE];
    table_add(table, json_text_of(job, "name"));
    table_add(table, format_state(job, result));
    table_add(table, json_array_size(json_object_get(job, "running")) > 0 ? "-" : format_result(job, result));
    table_add(table, format_member(run, member));
    table_add(table, format_start(run, since));
    table_add(table, format_seconds(json_object_get(run, "duration_s"), duration));
    table_add(table, format_start(json_object_get(job, "last_success"), since));
    table_add(table, format_interval(job, duration));
}

/* A job has a row for each run that is going on, or else one for its last run. */
static void print_table(const json_t *jobs) {
    static const char *const titles[] = {"JOB", "STATE", "EXIT", "MEMBER", "STARTED", "TOOK", "LAST SUCCESS", "EVERY"};
    enum { COLUMNS = sizeof titles / sizeof *titles };
    struct table table;
    const json_t *job, *run;
    size_t i, k;
    table_begin(&table, COLUMNS, COLUMNS);
    for (i = 0; i < COLUMNS; i++) {
        table_add(&table, titles[i]);
    }
    json_array_foreach(jobs, i, job) {
        const json_t *running = json_object_get(job, "running");
        json_array_foreach(running, k, run) {
            add_row(&table, job, run);
        }
        if (json_array_size(running) == 0) {
            add_row(&table, job, json_object_get(job, "last"));
        }
    }
    table_end(&table, stdout);
}

/* ---- The command ---- */

static int list_jobs(const struct client_options *options, struct error *error) {
    int code;
    json_t *answer = client_request(options, "GET", "/v1/jobs", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (options->json) {
        json_print(stdout, answer);
        return EXIT_SUCCESS;
    }
    print_table(json_object_get(answer, "jobs"));
    if (json_is_false(json_object_get(answer, "synced"))) {
        error_set(error, "warning: the agent's store is not synced yet, so this list may be incomplete or outdated");
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

static int forget_job(const struct jobs_options *options, const char *name, struct error *error) {
    int code;
    json_t *body = json_object();
    json_put(body, "name", job_name_describe(name));
    json_put(body, "stale", json_boolean(options->stale));
    json_t *answer = client_request(&options->common, "POST", "/v1/jobs/forget", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    const char *warning = json_string_value(json_object_get(answer, "warning"));
    if (warning != NULL) {
        fprintf(stderr, "selkie jobs: warning: %s\n", warning);
    }
    if (options->common.json) {
        json_print(stdout, answer);
    } else {
        json_decref(answer);
    }
    return EXIT_SUCCESS;
}

static int run(void *values, const struct arguments *arguments, struct error *error) {
    struct jobs_options *options = values;
    if (arguments->word_count == 0) {
        return list_jobs(&options->common, error);
    }
    if (arguments->word_count != 2 || strcmp(arguments->words[0].text, "forget") != 0) {
        error_set(error, "no argument is expected, or `forget JOB`");
        return EXIT_USAGE;
    }
    options->common.takes_long = true; /* the agent waits until its store is synced */
    return forget_job(options, arguments->words[1].text, error);
}

const struct command jobs_command = {
    .name = "jobs",
    .summary = "list when and where each job last ran",
    .main = client_main,
    .words = "[forget JOB]",
    .description =
        "Lists the jobs of `selkie run --one` in the whole cluster, with the last run of each: its member, start and\n"
        "exit status. A run is `lost` if its machine, its agent or `selkie run` died before it had a result.\n"
        "A job is `overdue` if it has not run or succeeded as often as its --expect-every says, and `missed` if\n"
        "machines still call it, but it no longer runs.\n\n"
        "`selkie jobs forget JOB` removes a job that no longer exists, with its metrics and alerts.\n",
    .most_words = 2,
    .flags = {.title = "Forgetting", .settings = jobs_settings},
    .options = &(struct jobs_options){.stale = false},
    .run = run};
