/* `selkie drain` and `selkie undrain`: take services of this machine out of rotation, and put them back. */
#include "agent/instances/instance.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "commands/leader.h"
#include "commands/member_list.h"
#include "commands/optional_parameter.h"
#include "commands/rotation.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SERVICES_AT_ONCE = 100, REASON_SIZE = 1024 /* the agent checks the limit */ };

/* Before it responds, the agent may wait 3 s for each of two files, or 5 s for members to confirm records. */
enum { GRACE_SECONDS = 8 };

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

/* ---- Maintenance ----
 *
 * `selkie drain --all` and `selkie undrain --all`. Both return the exit status, and wait until `deadline_us`, a time of
 * selkie_clock_us, for the change to take effect. */

enum { POLL_MS = 100 };

static int request_change(const struct client_options *options, bool is_enabled, const char *reason,
                          struct error *error) {
    int code;
    json_t *body = json_object();
    json_put(body, "enabled", json_boolean(is_enabled));
    json_put(body, "reason", *reason != '\0' ? json_text(reason) : json_null());
    json_t *answer = client_request(options, "POST", "/v1/maintenance", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    if (*json_text_of(answer, "warning") != '\0') {
        fprintf(stderr, "selkie %s: warning: %s\n", is_enabled ? "drain" : "undrain", json_text_of(answer, "warning"));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

static bool check_not_leading(const json_t *elections, struct error *error) {
    const json_t *election;
    size_t i;
    json_array_foreach(elections, i, election) {
        const char *state = json_text_of(election, "state"), *name = json_text_of(election, "name");
        if (strcmp(state, "leader") == 0 || strcmp(state, "stopping") == 0) {
            return error_set(error, "done, but this machine is still stopping its work as the leader%s%s",
                             *name != '\0' ? " of " : "", name);
        }
    }
    return true;
}

static int wait_until_stepped_down(const struct client_options *options, uint64_t deadline_us, struct error *error) {
    do {
        int code;
        json_t *answer = get_without_services(options, "/v1/elections", &code, error);
        if (answer == NULL) {
            return code;
        }
        bool is_done = check_not_leading(json_object_get(answer, "elections"), error);
        json_decref(answer);
        if (is_done) {
            error->text[0] = '\0'; /* from an earlier poll */
            return EXIT_SUCCESS;
        }
    } while (client_pause_before(deadline_us, POLL_MS));
    return EXIT_FAILURE;
}

/* `reason`: "" keeps the reason of a maintenance that is on already. */
static int maintenance_begin(const struct client_options *options, const char *reason, uint64_t deadline_us,
                             struct error *error) {
    int code;
    json_t *before = rotation_passing_services(options, &code, error);
    if (before == NULL) {
        return code;
    }
    json_t *local = rotation_local_members(options);
    rotation_add_services_of_programs(local, before);
    json_t *elections = get_without_services(options, "/v1/elections", &code, error);
    code = elections != NULL ? request_change(options, true, reason, error) : code;
    if (code == EXIT_SUCCESS) {
        rotation_warn_of_undrained_programs(local);
        code = wait_until_stepped_down(options, deadline_us, error);
        code = code == EXIT_SUCCESS && !leader_check_all_stopped(options, elections, error) ? EXIT_FAILURE : code;
        code = code == EXIT_SUCCESS ? rotation_wait_until_known(options, deadline_us, error) : code;
    }
    rotation_warn_of_last(options, before);
    json_decref(before);
    json_decref(local);
    json_decref(elections);
    return code;
}

static int maintenance_end(const struct client_options *options, uint64_t deadline_us, struct error *error) {
    int code = request_change(options, false, "", error);
    if (code == EXIT_SUCCESS) {
        code = rotation_wait_until_healthy(options, NULL, deadline_us, error);
    }
    return code == EXIT_SUCCESS ? rotation_wait_until_known(options, deadline_us, error) : code;
}

/* Warns on standard error that undrained instances stay out of rotation, if this machine is in maintenance. */
static void maintenance_warn_if_on(const struct client_options *options) {
    struct error ignored;
    int code;
    json_t *members = member_list_get(options, &code, &ignored);
    if (json_is_string(json_object_get(json_array_get(members, 0), "maintenance"))) { /* the first is this agent */
        fprintf(stderr, "selkie undrain: warning: this machine is in maintenance, so its services stay out of rotation "
                        "until `selkie undrain --all`\n");
    }
    json_decref(members);
}

/* ---- The commands ---- */

static bool check_selection(const struct drain_options *options, const struct arguments *arguments,
                            struct error *error) {
    if (options->all == (arguments->word_count > 0)) {
        return error_set(error, "either SERVICE... or --all is expected");
    }
    if (!instance_text_is_valid(options->reason)) {
        return error_set(error, "--reason: UTF-8 without control characters is expected");
    }
    return options->all || options->reason[0] == '\0' || error_set(error, "--reason needs --all");
}

/* Sets *with_records to a word that selects instances with records, if there is one. `unstored` gets any warning. */
static int post_each(const struct drain_options *options, const struct arguments *arguments, const char *target,
                     const char **with_records, struct error *unstored, struct error *error) {
    int code = EXIT_SUCCESS;
    for (size_t i = 0; i < arguments->word_count && code == EXIT_SUCCESS; i++) {
        json_t *body = json_object();
        json_put(body, "service", json_text(arguments->words[i].text));
        json_t *answer = client_request(&options->common, "POST", target, body, &code, error);
        code = answer != NULL ? EXIT_SUCCESS : code;
        if (json_flag_of(answer, "records")) {
            *with_records = arguments->words[i].text;
        }
        if (json_object_get(answer, "warning") != NULL) {
            error_set(unstored, "%s", json_text_of(answer, "warning"));
        }
        json_decref(answer);
    }
    return code;
}

/* One confirmation covers all records of the member. */
static int wait_until_known(const struct drain_options *options, const char *with_records, uint64_t deadline_us,
                            struct error *error) {
    const int code = rotation_wait_until_known(&options->common, deadline_us, error);
    return code == EXIT_SUCCESS && with_records != NULL
               ? rotation_wait_for_records(&options->common, with_records, deadline_us, error)
               : code;
}

static int drain(void *values, const struct arguments *arguments, struct error *error) {
    struct drain_options *options = values;
    const uint64_t deadline_us = client_start_timeout(&options->common, options->timeout_us, GRACE_SECONDS);
    int code;
    if (!check_selection(options, arguments, error)) {
        return EXIT_USAGE;
    }
    if (options->all) {
        return maintenance_begin(&options->common, options->reason, deadline_us, error);
    }
    json_t *before = rotation_passing_services(&options->common, &code, error);
    if (before == NULL) {
        return code;
    }
    const char *with_records = NULL;
    struct error unstored = {0};
    code = post_each(options, arguments, "/v1/drain", &with_records, &unstored, error);
    if (code == EXIT_SUCCESS) {
        code = wait_until_known(options, with_records, deadline_us, error);
        rotation_warn_if_not_stored(&options->common, unstored.text, deadline_us);
    }
    rotation_warn_of_last(&options->common, before);
    json_decref(before);
    return code;
}

static int undrain(void *values, const struct arguments *arguments, struct error *error) {
    struct drain_options *options = values;
    const uint64_t deadline_us = client_start_timeout(&options->common, options->timeout_us, GRACE_SECONDS);
    if (!check_selection(options, arguments, error)) {
        return EXIT_USAGE;
    }
    if (options->all) {
        return maintenance_end(&options->common, deadline_us, error);
    }
    const char *with_records = NULL;
    struct error unstored = {0};
    int code = post_each(options, arguments, "/v1/undrain", &with_records, &unstored, error);
    if (code == EXIT_SUCCESS) {
        rotation_warn_if_not_stored(&options->common, unstored.text, deadline_us);
        maintenance_warn_if_on(&options->common);
    }
    for (size_t i = 0; i < arguments->word_count && code == EXIT_SUCCESS; i++) {
        code = rotation_wait_until_healthy(&options->common, arguments->words[i].text, deadline_us, error);
    }
    return code == EXIT_SUCCESS ? wait_until_known(options, with_records, deadline_us, error) : code;
}

const struct command drain_command = {
    .name = "drain",
    .summary = "take a service of this machine out of rotation",
    .main = client_main,
    .words = "SERVICE... | --all",
    .description =
        "Takes services of this machine out of rotation, for example before a deployment. SERVICE is a name for all\n"
        "its instances, or NAME:PORT, NAME:HOST:PORT or id=ID for one. Returns when all members have the change,\n"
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
