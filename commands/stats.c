/* `selkie stats`: the counters of the agent. */
#include "selkie/stats.h"
#include "cli/human.h"
#include "cli/table.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "selkie/node_stats.h"

#include <stdlib.h>

struct stats_options {
    struct client_options common;
    bool all, prometheus;
};

#define SWITCH(field) SETTING_FIELD(struct stats_options, field, SETTING_SWITCH, 0, 1)

static const struct setting stats_settings[] = {
    {"all", NULL, "also print counters that are 0", SWITCH(all)},
    {"prometheus", NULL, "print the Prometheus text format", SWITCH(prometheus)},
    SETTING_END};

struct counter {
    const char *group, *name, *text;
};

static const struct counter counters[] = {
#define SELKIE_X(name, text) {"node", #name, text},
    SELKIE_NODE_COUNTERS(SELKIE_X)
#undef SELKIE_X
#define SELKIE_X(name, text) {"engine", #name, text},
        SELKIE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

static void print_table(const json_t *stats, bool all) {
    struct table table;
    char text[HUMAN_TEXT_SIZE];
    table_begin(&table, 3, 3);
    for (size_t i = 0; i < sizeof counters / sizeof *counters; i++) {
        const struct counter *counter = &counters[i];
        json_int_t value = json_integer_value(json_object_get(json_object_get(stats, counter->group), counter->name));
        if (value != 0 || all) {
            table_add(&table, human_count(text, (uint64_t)value));
            table_add(&table, counter->name);
            table_add(&table, counter->text);
        }
    }
    table_end(&table, stdout);
}

static int print_metrics(const struct client_options *options, struct error *error) {
    int code;
    char *text = client_get_text(options, "/v1/metrics", &code, error);
    if (text == NULL) {
        return code;
    }
    fputs(text, stdout);
    free(text);
    return EXIT_SUCCESS;
}

static int show_stats(void *values, const struct arguments *arguments, struct error *error) {
    const struct stats_options *options = values;
    int code;
    (void)arguments;
    if (options->prometheus) {
        return print_metrics(&options->common, error);
    }
    json_t *answer = client_request(&options->common, "GET", "/v1/stats", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (options->common.json) {
        json_print(stdout, answer);
    } else {
        print_table(answer, options->all);
        json_decref(answer);
    }
    return EXIT_SUCCESS;
}

/* ---- The command ---- */

const struct command stats_command = {
    .name = "stats",
    .summary = "print the counters of the agent",
    .main = client_main,
    .description = "Prints the counters of the local agent, which start at 0 when the agent starts.\n",
    .flags = {.title = "Output", .settings = stats_settings},
    .options = &(struct stats_options){.all = false},
    .run = show_stats};
