/* `selkie drain` and `selkie undrain`: take services of this machine out of rotation, and put them back. */
#include "agent/client/maintenance.h"
#include "agent/client/rotation.h"
#include "agent/commands.h"
#include "selkie/schedule.h"

#include <stdlib.h>

enum { SERVICES_AT_ONCE = 100, REASON_SIZE = 1024 /* the agent checks the limit */ };

struct drain_options {
    struct client_options common;
    uint64_t timeout_us;
    bool all;
    char reason[REASON_SIZE];
};

#define FIELD(field, kind, most) SETTING_FIELD(struct drain_options, field, kind, 0, most)
#define TIMEOUT_HELP "how long to wait for the change to take effect on all members (30s)"

static const struct setting drain_settings[] = {
    {"all", NULL, "begin maintenance: take all services, jobs and leadership off this machine",
     FIELD(all, SETTING_SWITCH, 1)},
    {"reason", "TEXT", "the reason for the maintenance, which all members see", FIELD(reason, SETTING_TEXT, 0)},
    {"timeout", "TIME", TIMEOUT_HELP, FIELD(timeout_us, SETTING_DURATION, DURATION_MAX_US)},
    SETTING_END};

static const struct setting undrain_settings[] = {
    {"all", NULL, "end maintenance; services that were drained by name stay drained", FIELD(all, SETTING_SWITCH, 1)},
    {"timeout", "TIME", TIMEOUT_HELP, FIELD(timeout_us, SETTING_DURATION, DURATION_MAX_US)},
    SETTING_END};

static bool check_selection(const struct drain_options *options, const struct arguments *arguments,
                            struct error *error) {
    if (options->all == (arguments->word_count > 0)) {
        return error_set(error, "either SERVICE... or --all is expected");
    }
    return options->all || options->reason[0] == '\0' || error_set(error, "--reason needs --all");
}

static int post_each(const struct drain_options *options, const struct arguments *arguments, const char *target,
                     struct error *error) {
    int code;
    for (size_t i = 0; i < arguments->word_count; i++) {
        json_t *body = json_object();
        json_put(body, "service", json_text(arguments->words[i].text));
        json_t *answer = client_request(&options->common, "POST", target, body, &code, error);
        if (answer == NULL) {
            return code;
        }
        json_decref(answer);
    }
    return EXIT_SUCCESS;
}

static int drain(void *values, const struct arguments *arguments, struct error *error) {
    const struct drain_options *options = values;
    uint64_t deadline_us = selkie_clock_us() + options->timeout_us;
    int code;
    if (!check_selection(options, arguments, error)) {
        return EXIT_USAGE;
    }
    if (options->all) {
        return maintenance_begin(&options->common, options->reason, deadline_us, error);
    }
    json_t *before = rotation_list(&options->common, &code, error);
    if (before == NULL) {
        return code;
    }
    code = post_each(options, arguments, "/v1/drain", error);
    if (code == EXIT_SUCCESS) {
        code = rotation_wait_until_known(&options->common, deadline_us, error);
        rotation_warn_if_not_stored(&options->common, deadline_us);
    }
    rotation_warn_of_last(&options->common, before);
    json_decref(before);
    return code;
}

static int undrain(void *values, const struct arguments *arguments, struct error *error) {
    const struct drain_options *options = values;
    uint64_t deadline_us = selkie_clock_us() + options->timeout_us;
    if (!check_selection(options, arguments, error)) {
        return EXIT_USAGE;
    }
    if (options->all) {
        return maintenance_end(&options->common, deadline_us, error);
    }
    int code = post_each(options, arguments, "/v1/undrain", error);
    if (code == EXIT_SUCCESS) {
        maintenance_warn_if_on(&options->common);
    }
    for (size_t i = 0; i < arguments->word_count && code == EXIT_SUCCESS; i++) {
        code = rotation_wait_until_healthy(&options->common, arguments->words[i].text, deadline_us, error);
    }
    return code == EXIT_SUCCESS ? rotation_wait_until_known(&options->common, deadline_us, error) : code;
}

const struct command drain_command = {
    .name = "drain",
    .summary = "take a service of this machine out of rotation",
    .main = client_main,
    .words = "SERVICE... | --all",
    .description =
        "Takes services of this machine out of rotation, for example before a deployment. SERVICE is a name for all\n"
        "its instances, or NAME:PORT or NAME:ADDRESS:PORT for one. Returns when the change has reached all members,\n"
        "and warns if a service has no passing instance left. On timeout, it exits with status 1, and the drain stays\n"
        "in effect. An instance stays drained until `selkie undrain`, even across a restart if the agent has a\n"
        "snapshot. The drain ends when the instance is removed, and does not apply to instances that are added "
        "later.\n",
    .flags = {.title = "Draining", .settings = drain_settings},
    .most_words = SERVICES_AT_ONCE,
    .options = &(struct drain_options){.timeout_us = 30000000},
    .run = drain};

const struct command undrain_command = {
    .name = "undrain",
    .summary = "put a drained service back into rotation",
    .main = client_main,
    .words = "SERVICE... | --all",
    .description =
        "Puts services that `selkie drain` took out back into rotation. An instance with health checks passes only\n"
        "after a new check. Returns when the instances pass and all members know. On timeout, it prints what is\n"
        "missing and exits with status 1.\n",
    .flags = {.title = "Undraining", .settings = undrain_settings},
    .most_words = SERVICES_AT_ONCE,
    .options = &(struct drain_options){.timeout_us = 30000000},
    .run = undrain};
